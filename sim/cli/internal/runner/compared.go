package runner

import (
	"crypto/sha256"
	"fmt"
	"net/url"
	"path/filepath"
	"strings"

	"github.com/wlmsim/wlmsim/sim/internal/campaign"
)

// Compared returns, for each task, the --set assignments whose values differ among the tasks of the
// same scenario file. With --set a=1,2 --set b=3, one task gets ["a=1"] and the other ["a=2"]. The
// entries are nil if no --set lists several values.
func Compared(tasks []campaign.Task) [][]string {
	// For each scenario path, first holds the --set assignments of its first task, and varies marks
	// the positions at which another task's assignments differ.
	first, varies := map[string][]string{}, map[string]map[int]bool{}
	for _, t := range tasks {
		if varies[t.Path] == nil {
			first[t.Path], varies[t.Path] = t.Set, map[int]bool{}
		}
		for i := range min(len(t.Set), len(first[t.Path])) {
			varies[t.Path][i] = varies[t.Path][i] || t.Set[i] != first[t.Path][i]
		}
	}
	all := make([][]string, len(tasks))
	for n, t := range tasks {
		for i, assignment := range t.Set {
			if varies[t.Path][i] {
				all[n] = append(all[n], assignment)
			}
		}
	}
	return all
}

// folderFor returns the subdirectory of --out for one combination of --set values, such as out/a=1 for
// the first value of --set a=1,2. Without it, runs that differ only in these values would overwrite
// each other's files. If no values are compared, it returns out itself.
func folderFor(out string, compared []string) string {
	if out == "" || compared == nil {
		return out
	}
	// A name of more than this many bytes is truncated and gets a hash, to stay well below the 255 bytes that file
	// systems allow.
	const longest = 120
	name := strings.NewReplacer("%3D", "=", "%2C", ",").Replace(url.QueryEscape(strings.Join(compared, ",")))
	if len(name) > longest {
		name = fmt.Sprintf("%s-%.6x", name[:longest], sha256.Sum256([]byte(name)))
	}
	return filepath.Join(out, name)
}
