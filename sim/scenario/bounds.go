package scenario

import (
	"fmt"
	"io"
	"os"
)

// Bounds that keep the time and memory of reading a file small.
const (
	maxTextBytes = 4 << 20
	maxMarks     = 600_000 // see safeyaml.Parse
	// maxNamed bounds the indices, the groups and the rules. Each copies the list of all.
	maxNamed       = 10_000
	maxShardCopies = 200_000
	// maxChecked is the number of errors after which names and expressions are no longer checked.
	maxChecked = 2 * MaxFaults
)

// readText reads a file, but no more of it than the limit.
func readText(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("read scenario: %w", err)
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, maxTextBytes+1))
	if err != nil {
		return nil, fmt.Errorf("read scenario: %w", err)
	}
	if len(text) <= maxTextBytes {
		return text, nil
	}
	size := fmt.Sprint("over ", maxTextBytes)
	if info, err := f.Stat(); err == nil && info.Size() > maxTextBytes {
		size = fmt.Sprint(info.Size())
	}
	return nil, Faults{{File: path, Line: 1, Col: 1, Message: fmt.Sprintf("the file is %s bytes long: the maximum is %d", size, maxTextBytes)}}
}

// withinBounds reports an error, and false, if the clusters of a file are too large to be built.
func (c *checker) withinBounds() bool {
	f := c.file
	indices, groups, rules, copies := 0, 0, 0, 0
	for _, r := range append([]Remote{{Cluster: f.Cluster, Groups: f.Groups, Rules: f.Rules}}, f.Remotes...) {
		indices += len(r.Cluster.Indices)
		groups += len(r.Groups)
		rules += len(r.Rules)
		for _, x := range r.Cluster.Indices {
			copies += x.Shards * (1 + x.Replicas)
		}
	}
	within := func(path, what string, n, limit int) bool {
		if n > limit {
			c.at(path, "the file has %d %s: the maximum is %d", n, what, limit)
		}
		return n <= limit
	}
	return within("remotes", "remote clusters", len(f.Remotes), maxRemotes) &&
		within("cluster.indices", "indices", indices, maxNamed) && within("groups", "groups", groups, maxNamed) &&
		within("rules", "rules", rules, maxNamed) && within("cluster.indices", "shards, including replicas", copies, maxShardCopies)
}

// hasEnoughErrors ends the checks whose errors are costly to word.
func (d *decoder) hasEnoughErrors() bool { return len(d.faults) >= maxChecked }
