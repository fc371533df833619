package runner

import (
	"crypto/sha256"
	"fmt"
	"net/url"
	"path/filepath"
	"strings"

	"github.com/wlmsim/wlmsim/sim/campaign"
)

// Compared returns for each task the assignments that tell it from the others of its file. They are
// nil unless a --set has listed several values.
func Compared(tasks []campaign.Task) [][]string {
	first, varies := map[string][]string{}, map[string]map[int]bool{} // by path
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

// folderFor returns the directory for the runs with some compared values, within that of --out. They have
// the same files, profiles and seeds as those with other values, so they would overwrite each other.
func folderFor(out string, compared []string) string {
	if out == "" || compared == nil {
		return out
	}
	const longest = 120 // File systems allow 255 bytes.
	name := strings.NewReplacer("%3D", "=", "%2C", ",").Replace(url.QueryEscape(strings.Join(compared, ",")))
	if len(name) > longest {
		name = fmt.Sprintf("%s-%.6x", name[:longest], sha256.Sum256([]byte(name)))
	}
	return filepath.Join(out, name)
}
