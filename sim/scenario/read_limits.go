package scenario

import (
	"fmt"
	"io"
	"os"
)

// These limits bound the time and memory needed to read a scenario file.
const (
	maxTextBytes = 4 << 20
	// maxMarks limits the characters that can end a YAML token, and thus the number of tokens. Each
	// token costs the parser hundreds of bytes.
	maxMarks = 600_000
	// maxNamed is the maximum number of indices, of groups and of rules. Adding one to the
	// immutable cluster state copies all the others, so the cost is quadratic.
	maxNamed       = 10_000
	maxShardCopies = 200_000
	// maxChecked is the number of errors after which [checker] stops looking for more. Explaining one error can
	// take a pass over the whole file, as a spelling suggestion does.
	maxChecked = 2 * MaxShownErrors
)

// readText returns the contents of a file, or an error if the file is longer than maxTextBytes.
func readText(open func(string) (io.ReadCloser, error), path string) ([]byte, error) {
	f, err := open(path)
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
	if info, err := os.Stat(path); err == nil && info.Size() > maxTextBytes {
		size = fmt.Sprint(info.Size())
	}
	return nil, ValidationErrors{{
		File:    path,
		Line:    1,
		Col:     1,
		Message: fmt.Sprintf("the file is %s bytes long: the maximum is %d", size, maxTextBytes),
	}}
}

// withinBounds reports whether the file's clusters are small enough to be built. If not, it also
// records a validation error.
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
			c.errorAt(path, "the file has %d %s: the maximum is %d", n, what, limit)
		}
		return n <= limit
	}
	return within("remotes", "remote clusters", len(f.Remotes), maxRemotes) &&
		within("cluster.indices", "indices", indices, maxNamed) && within("groups", "groups", groups, maxNamed) &&
		within("rules", "rules", rules, maxNamed) &&
		within("cluster.indices", "shards, including replicas", copies, maxShardCopies)
}

// hasEnoughErrors reports whether so many errors have been found that expensive checks, such as
// looking for spelling suggestions, should be skipped.
func (d *decoder) hasEnoughErrors() bool { return len(d.errs) >= maxChecked }
