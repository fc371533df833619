package cli

import (
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/wlmsim/wlmsim/sim/internal/report"
	"github.com/wlmsim/wlmsim/sim/result"
)

// describeShard sets f.Shard, the part of the JSON output that says which seeds, inputs and binary
// this command used. `wlmsim merge` reads it to detect missing or mismatched shards. The caller must
// have validated --seeds and --shard.
func (f *runFlags) describeShard(c *cobra.Command, paths []string, files []scenarioFile) error {
	if f.seeds == "" || f.Format != "json" {
		return nil
	}
	self, err := runningBinary()
	if err != nil {
		return err
	}
	// The binary is identified by its hash, since two builds of one commit may have different local
	// changes.
	binary, err := fileDigest(self)
	if err != nil {
		return err
	}
	command := append([]string{c.Name()}, paths...)
	if f.Live {
		command = append(command, "--live")
	}
	all, _ := parseSeeds(f.seeds, "")
	f.Shard = &report.Shard{
		Command: result.Command(append(command, "--seeds", f.seeds)...), Inputs: f.inputsDigest(files),
		Seeds: all.Count, Count: 1, Build: c.Root().Version + ", sha256 " + binary,
	}
	if index, count, sharded := strings.Cut(f.shard, "/"); sharded {
		f.Shard.Index, _ = strconv.ParseUint(index, 10, 64)
		f.Shard.Count, _ = strconv.ParseUint(count, 10, 64)
	}
	return nil
}

// inputsDigest hashes the scenario files and traces as they were read, and the flags that affect results, so
// that `wlmsim merge` can tell which shards belong together. File paths are left out, because they differ
// between machines.
func (f *runFlags) inputsDigest(files []scenarioFile) string {
	var contents []string
	for _, file := range files {
		snapshot := f.Snapshots[file.path]
		contents = append(contents, snapshot.Digest()+snapshot.TracesDigest(file.parsed))
	}
	slices.Sort(contents)
	if f.Live {
		contents = append(contents, "live")
	}
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %q %q %t", contents, f.seeds, f.profiles, f.set, f.Twice))
	return fmt.Sprintf("%.6x", sum)
}

func fileDigest(path string) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	hash := sha256.New()
	if _, err := io.Copy(hash, f); err != nil {
		return "", err
	}
	return fmt.Sprintf("%.6x", hash.Sum(nil)), nil
}
