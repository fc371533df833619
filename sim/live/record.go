package live

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/atomicfile"
)

// record is the content of cluster.json in a cluster's folder. It shows that a
// cluster exists, even if the folder of its first node is lost: that node must
// then join it instead of starting a new one.
type record struct {
	Format   int      `json:"format"`   // see dataFormat
	Managers []string `json:"managers"` // names, sorted; empty before the first start
}

const recordFile = "cluster.json"

// loadRecord reads the record of a cluster's folder and the identities of its
// nodes, by name. If there is no record, because the first start failed or release
// e61ace6 made the cluster, it lists the managers that have run.
func loadRecord(dir string, places []Place) (r record, nodes map[string]identity, err error) {
	path := filepath.Join(dir, recordFile)
	stored := storedNodes(dir)
	err = checkFormat(path)
	for _, name := range stored {
		err = cmp.Or(err, checkFormat(filepath.Join(dir, name, identityFile)))
	}
	if err != nil {
		return r, nil, err
	}
	text, err := os.ReadFile(path)
	if err == nil {
		err = json.Unmarshal(text, &r)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return r, nil, fmt.Errorf("cannot read %s: %w; remove the file to have it rebuilt from the node directories", path, err)
	}
	names := slices.Clone(r.Managers)
	for _, p := range places {
		names = append(names, p.Name)
	}
	if text == nil {
		names = append(names, stored...)
	}
	slices.Sort(names)
	nodes = map[string]identity{}
	for _, name := range slices.Compact(names) {
		if nodes[name], err = loadIdentity(filepath.Join(dir, name)); err != nil {
			return r, nil, recovery(filepath.Join(dir, name), err)
		}
	}
	for name, n := range nodes {
		if text == nil && !n.fresh() && n.Name == name { // not a copy under another name
			r = r.with([]Place{{name, n.Roles}})
		}
	}
	return r, nodes, nil
}

// storedNodes returns the names of the subdirectories that belong to nodes.
func storedNodes(dir string) (names []string) {
	paths, _ := fs.Glob(os.DirFS(dir), "*/"+identityFile) // the pattern is valid
	for _, path := range paths {
		names = append(names, filepath.Dir(path))
	}
	return names
}

// with returns the record with the managers among places added.
func (r record) with(places []Place) record {
	for _, p := range places {
		if slices.Contains(p.Roles, cluster.Manager) && !slices.Contains(r.Managers, p.Name) {
			r.Managers = append(r.Managers, p.Name)
		}
	}
	slices.Sort(r.Managers)
	return r
}

// check returns an error unless a majority of the managers starts with its data.
func (r record) check(dir string, nodes map[string]identity, places []Place) error {
	var lost, absent []string
	for _, name := range r.Managers {
		switch {
		case nodes[name].fresh():
			lost = append(lost, filepath.Join(dir, name))
		case !slices.ContainsFunc(places, func(p Place) bool { return p.Name == name }):
			absent = append(absent, name)
		}
	}
	if len(r.Managers) == 0 || 2*(len(lost)+len(absent)) < len(r.Managers) {
		return nil
	}
	why := fmt.Sprintf("the cluster in %s has %d managers (%s) and needs the data of a majority", dir, len(r.Managers), strings.Join(r.Managers, ", "))
	if len(lost) > 0 {
		why += "; missing directories: " + strings.Join(lost, ", ") + "; restore them, or remove " + dir + " to start a new cluster"
	}
	if len(absent) > 0 {
		why += "; not among the nodes to start: " + strings.Join(absent, ", ")
	}
	return OptionsError{errors.New(why)}
}

func (r record) save(dir string) error {
	r.Format = dataFormat
	return atomicfile.WriteJSON(filepath.Join(dir, recordFile), r)
}
