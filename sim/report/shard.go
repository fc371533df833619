package report

import "fmt"

// Shard records which part of a campaign one command ran.
type Shard struct {
	Command  string `json:"command"`  // the campaign's paths and seeds, for messages
	Inputs   string `json:"inputs"`   // digest of the scenarios and flags; equal within a campaign
	Seeds    uint64 `json:"seeds"`    // number of seeds in the whole campaign
	Index    uint64 `json:"index"`    // I of --shard I/N
	Count    uint64 `json:"count"`    // N of --shard I/N; 1 without that flag
	Planned  int    `json:"planned"`  // number of runs
	Finished int    `json:"finished"` // less than Planned if the command stopped early
	Build    string `json:"build"`    // version and digest of the binary
}

// maxShardCount is the bound of --shard.
const maxShardCount = 100_000

func (s Shard) validate() error {
	if s.Index >= s.Count || s.Count > maxShardCount {
		return fmt.Errorf("shard %d/%d: want I/N with N from 1 to %d, and I from 0 to N-1", s.Index, s.Count, maxShardCount)
	}
	return nil
}
