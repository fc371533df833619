package report

import "fmt"

// Shard describes one part of a campaign, which is a set of scenarios run with many seeds. The flag
// --shard I/N splits the seeds among N commands, and these records let a merge of their results detect
// a missing part.
type Shard struct {
	Command  string `json:"command"`  // Command lists the scenario paths and seeds, for use in messages.
	Inputs   string `json:"inputs"`   // Inputs is a digest of the scenarios and flags; all shards must agree on it.
	Seeds    uint64 `json:"seeds"`    // Seeds is the number of seeds in all shards together.
	Index    uint64 `json:"index"`    // Index is the I of --shard I/N.
	Count    uint64 `json:"count"`    // Count is the N of --shard I/N, or 1 without that flag.
	Planned  int    `json:"planned"`  // Planned is the number of runs that this shard was to make.
	Finished int    `json:"finished"` // Finished is less than Planned if the command stopped early.
	Build    string `json:"build"`    // Build identifies the wlmsim binary by its version and digest.

	// Incomplete counts the runs that a timeout or a signal stopped. They have results, but are not finished.
	Incomplete int `json:"incomplete,omitempty"`
}

// maxShardCount is the largest N that --shard I/N accepts.
const maxShardCount = 100_000

func (s Shard) validate() error {
	if s.Index >= s.Count || s.Count > maxShardCount {
		return fmt.Errorf("shard %d/%d: want I/N with N from 1 to %d, and I from 0 to N-1",
			s.Index, s.Count, maxShardCount)
	}
	return nil
}
