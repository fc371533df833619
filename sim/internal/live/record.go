package live

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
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
	Managers []string `json:"managers"` // names, sorted; empty until the cluster was first ready
	// Roles has the roles of every node that [Up] has started, by name. Until the cluster is first ready, it has
	// the nodes that Up planned to start. Earlier releases did not record it.
	Roles map[string][]cluster.Role `json:"roles,omitempty"`
	// Unpopulated means that [Cluster.Populate] has not completed on this cluster.
	Unpopulated bool `json:"unpopulated,omitempty"`
	// DemoGroups has the IDs of the groups that the live page's demonstrations have created, by name. An ID is ""
	// while its group is being created.
	DemoGroups map[string]string `json:"demo_groups,omitempty"`

	wasReady bool // true if the stored file lists managers, so the cluster has been ready before
}

const recordFile = "cluster.json"

// loadRecord reads the record of a cluster's directory and the identities of its nodes, by name. A
// stored record has no managers if the first start failed or the directory has data format 1. The
// returned record then lists the managers that have run.
func loadRecord(dir string, places []Place) (r record, nodes map[string]identity, err error) {
	path := filepath.Join(dir, recordFile)
	stored := storedNodes(dir)
	if err := checkFormat(path); err != nil {
		return r, nil, err
	}
	for _, name := range stored {
		if err := checkFormat(filepath.Join(dir, name, identityFile)); err != nil {
			return r, nil, err
		}
	}

	text, err := os.ReadFile(path)
	if err == nil {
		if err = json.Unmarshal(text, &r); err != nil {
			err = fmt.Errorf("%w; remove the file to have it rebuilt from the node directories; %s", err, foreignFileAdvice)
		} else if err := recordKeys().check(path, text, r.Format); err != nil {
			return r, nil, err
		}
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return r, nil, fmt.Errorf("cannot read %s: %w", path, err)
	}

	r.wasReady = len(r.Managers) > 0
	names := slices.Clone(r.Managers)
	for _, p := range places {
		// Check only the directories of the nodes to start, since only their node.json will be
		// replaced. A node.json in any other subdirectory may be the user's.
		if err := checkOwnIdentity(filepath.Join(dir, p.Name)); err != nil {
			return r, nil, recovery(filepath.Join(dir, p.Name), err)
		}
		names = append(names, p.Name)
	}
	if !r.wasReady {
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
		// Compare the names, to skip a copy of a node's directory under another name.
		if !r.wasReady && !n.fresh() && n.Name == name {
			r = r.with([]Place{{name, n.Roles}})
		}
	}
	return r, nodes, nil
}

// StoredPlaces returns the nodes of the cluster in a data directory of [Up], including those whose
// own directory is lost: managers, data nodes, then coordinators. If an earlier release wrote
// cluster.json without roles, a node whose directory is lost is only included if it is a manager.
// StoredPlaces returns none if the directory holds no cluster.
func StoredPlaces(dir string) ([]Place, error) {
	if dir == "" {
		return nil, nil
	}
	r, _, err := loadRecord(dir, nil)
	if err != nil || len(r.Managers) == 0 {
		return nil, err
	}

	// Choose the roles of a manager whose directory is lost, in case an earlier release wrote the record without
	// roles. Such a manager gets the roles of another manager, or else these.
	managerRoles := []cluster.Role{cluster.Manager, cluster.Data}
	for _, name := range storedNodes(dir) {
		n, err := loadIdentity(filepath.Join(dir, name))
		if err != nil && n.Name == "" {
			return nil, recovery(filepath.Join(dir, name), err)
		}
		if n.Name != name || len(n.Roles) == 0 {
			continue
		}
		r = r.with([]Place{{name, n.Roles}})
		if slices.Contains(n.Roles, cluster.Manager) {
			managerRoles = n.Roles
		}
	}

	var places []Place
	for name, roles := range r.Roles {
		places = append(places, Place{name, roles})
	}
	for _, name := range r.Managers {
		if r.Roles[name] == nil {
			places = append(places, Place{name, managerRoles})
		}
	}

	rank := func(p Place) int {
		rolesInOrder := []cluster.Role{cluster.Manager, cluster.Data, cluster.CoordinatingOnly}
		return slices.IndexFunc(rolesInOrder, func(r cluster.Role) bool { return slices.Contains(p.Roles, r) })
	}
	slices.SortFunc(places, func(a, b Place) int {
		return cmp.Or(rank(a)-rank(b), len(a.Name)-len(b.Name), strings.Compare(a.Name, b.Name)) // m9 before m10
	})
	return places, nil
}

// storedNodes returns the names of the subdirectories that have a node.json.
func storedNodes(dir string) (names []string) {
	paths, _ := fs.Glob(os.DirFS(dir), "*/"+identityFile) // the pattern is valid
	for _, path := range paths {
		names = append(names, filepath.Dir(path))
	}
	return names
}

// with returns the record with these nodes added.
func (r record) with(places []Place) record {
	r.Roles = maps.Collect(maps.All(r.Roles)) // a copy that is not nil
	for _, p := range places {
		r.Roles[p.Name] = p.Roles
		if slices.Contains(p.Roles, cluster.Manager) && !slices.Contains(r.Managers, p.Name) {
			r.Managers = append(r.Managers, p.Name)
		}
	}
	slices.Sort(r.Managers)
	return r
}

// check returns an error unless a majority of the recorded managers are among the nodes to start,
// and still have their data directories. It returns nil for a new cluster, which has no recorded
// managers.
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
	why := fmt.Sprintf("the cluster in %s has %d managers (%s) and needs the data of a majority",
		dir, len(r.Managers), strings.Join(r.Managers, ", "))
	if len(lost) > 0 {
		why += "; missing directories: " + strings.Join(lost, ", ") +
			"; restore them, or remove " + dir + " to start a new cluster"
	}
	if len(absent) > 0 {
		why += "; not among the nodes to start: " + strings.Join(absent, ", ") + "; omit --nodes to start them"
	}
	return OptionsError{errors.New(why)}
}

// unavailable returns the managers that cannot vote, because their directory is lost or they are not
// among the nodes to start. It maps each name to a text for the error message.
func (r record) unavailable(dir string, nodes map[string]identity, places []Place) map[string]string {
	reasons := map[string]string{}
	for _, name := range r.Managers {
		if nodes[name].fresh() {
			reasons[name] = "restore the missing directory " + filepath.Join(dir, name)
		} else if !slices.ContainsFunc(places, func(p Place) bool { return p.Name == name }) {
			reasons[name] = name + " is not among the nodes to start"
		}
	}
	return reasons
}

func (r record) save(dir string) error {
	r.Format = dataFormat
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	return atomicfile.WriteJSON(filepath.Join(dir, recordFile), r)
}
