package timeline

import (
	"sort"

	"github.com/wlmsim/wlmsim/sim/result"
)

// limitChanges knows which groups' limits change in each version of the cluster state. The row in which a node
// publishes that version shows those groups in its panel.
type limitChanges struct {
	result   *result.Result
	byRemote map[string][]result.LimitChange // in the order of their versions
}

func newLimitChanges(r *result.Result) limitChanges {
	l := limitChanges{r, map[string][]result.LimitChange{}}
	if r.Timeline != nil {
		for _, c := range r.Timeline.Limits {
			remote := r.RemoteOf(c.Group)
			l.byRemote[remote] = append(l.byRemote[remote], c)
		}
	}
	return l
}

func (l limitChanges) changedGroups(node string, before, after uint64) (groups []string) {
	changes := l.byRemote[l.result.RemoteOf(node)]
	from := sort.Search(len(changes), func(i int) bool { return changes[i].Version > before })
	for _, c := range changes[from:] {
		if c.Version > after {
			break
		}
		groups = append(groups, c.Group)
	}
	return groups
}
