package cluster_test

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/wlmsim/wlmsim/cluster"
)

// model is a naive implementation of the state with mutable maps.
type model struct {
	groups  map[string]cluster.Group // by name
	rules   map[string]cluster.Rule
	indices map[string]cluster.Index
	nodes   map[string]cluster.Node
	set     [2]map[string]string // persistent, transient
}

func (m *model) setting(key string) string {
	for _, set := range []map[string]string{m.set[1], m.set[0]} {
		if v, ok := set[key]; ok {
			return v
		}
	}
	return cluster.KnownSettings()[key].Default
}

// bound returns the value of a setting, or its default if the value is out of
// bounds.
func (m *model) bound(key string, least, most int) int {
	n, err := strconv.Atoi(m.setting(key))
	if err != nil || n < least || n > most {
		n, _ = strconv.Atoi(cluster.KnownSettings()[key].Default)
	}
	return n
}

func (m *model) sumOver(name string, asked map[string]float64) bool {
	for resource, sum := range asked {
		for _, g := range m.groups {
			if g.Name != name {
				sum += g.ResourceLimits[resource]
			}
		}
		if sum > 1 && resource != "CPU" {
			return true
		}
	}
	return false
}

func (m *model) idTaken(id string) bool {
	for _, g := range m.groups {
		if g.ID == id {
			return true
		}
	}
	return false
}

func (m *model) ruleFits(r cluster.Rule) bool {
	if !m.idTaken(r.WorkloadGroup) {
		return false
	}
	for id, o := range m.rules {
		if id != r.ID && setKey(o.IndexPatterns) == setKey(r.IndexPatterns) && setKey(o.Usernames) == setKey(r.Usernames) && setKey(o.Roles) == setKey(r.Roles) {
			return false
		}
	}
	return true
}

func setKey(values []string) string {
	return fmt.Sprintf("%q", slices.Compact(slices.Sorted(slices.Values(values))))
}

func overwrite[T any](old, given T, is bool) T {
	if is {
		return given
	}
	return old
}

// validThrottling reports whether a merged throttling is valid in a form.
func validThrottling(t *cluster.Throttling, form cluster.DimensionKey) bool {
	if t.NodeLimit == nil || *t.NodeLimit < 1 || *t.NodeLimit > cluster.MaxNodeLimit {
		return false
	}
	if form == cluster.KeyBy {
		return t.Attribute == "" && (t.By == "" || t.By == cluster.ByUsername || t.By == cluster.ByRole)
	}
	return t.By == "" && (t.Attribute == cluster.ByGroup || t.Attribute == cluster.ByUsername || t.Attribute == cluster.ByRole)
}

// apply applies a command and reports whether it succeeded.
func (m *model) apply(c cluster.Command) bool {
	switch c := c.(type) {
	case *cluster.CreateGroup:
		_, named := m.groups[c.Group.Name]
		full := len(m.groups) == m.bound(cluster.SettingMaxGroups, 1, 100)
		if full || named || m.idTaken(c.Group.ID) {
			return false
		}
		if m.sumOver(c.Group.Name, c.Group.ResourceLimits) {
			return false
		}
		m.groups[c.Group.Name] = c.Group
	case *cluster.UpdateGroup:
		g, named := m.groups[c.Name]
		if !named {
			return false
		}

		g.ResiliencyMode = overwrite(g.ResiliencyMode, c.ResiliencyMode, c.ResiliencyMode != "")
		merged := maps.Clone(g.ResourceLimits)
		if merged == nil && len(c.ResourceLimits) > 0 {
			merged = map[string]float64{}
		}
		maps.Copy(merged, c.ResourceLimits)
		g.ResourceLimits, g.UpdatedAt = merged, c.UpdatedAt
		g.Settings = patched(g.Settings, c.Settings.Set, c.Settings.Clear)

		merge := cluster.Throttling{}
		if g.Throttling != nil && !c.Throttling.Clear {
			merge = *g.Throttling
		}
		if by, attribute := c.Throttling.By, c.Throttling.Attribute; (by.Given || attribute.Given) && !c.Throttling.Clear {
			merge.By, merge.Attribute = "", "" // either replaces the other
			if by.Value != nil {
				merge.By = *by.Value
			}
			if attribute.Value != nil {
				merge.Attribute = *attribute.Value
			}
		}
		if l := c.Throttling.NodeLimit; l.Given && !c.Throttling.Clear {
			merge.NodeLimit = l.Value
		}
		g.Throttling = nil
		if merge != (cluster.Throttling{}) {
			g.Throttling = &merge
			if !validThrottling(&merge, c.Form) {
				return false
			}
		}

		if m.sumOver(c.Name, c.ResourceLimits) {
			return false
		}
		m.groups[c.Name] = g
	case *cluster.DeleteGroup:
		for _, r := range m.rules {
			if g, there := m.groups[c.Name]; there && g.ID == r.WorkloadGroup {
				return false
			}
		}
		return remove(m.groups, c.Name)
	case *cluster.PutSettings:
		old := m.set
		m.set = [2]map[string]string{patched(old[0], c.Persistent, false), patched(old[1], c.Transient, false)}
		cancellation, errC := strconv.ParseFloat(m.setting(cluster.SettingCPUCancellation), 64)
		if errC == nil && cancellation < 0.8 {
			m.set = old
			return false
		}
	case *cluster.CreateRule:
		if _, there := m.rules[c.Rule.ID]; there || len(m.rules) >= m.bound(cluster.SettingMaxRules, 10, 1<<30) || !m.ruleFits(c.Rule) {
			return false
		}
		m.rules[c.Rule.ID] = c.Rule
	case *cluster.UpdateRule:
		r, there := m.rules[c.ID]
		r.UpdatedAt = c.UpdatedAt
		r.Description = overwrite(r.Description, c.Description, c.Description != "")
		r.WorkloadGroup = overwrite(r.WorkloadGroup, c.WorkloadGroup, c.WorkloadGroup != "")
		r.IndexPatterns = overwrite(r.IndexPatterns, c.IndexPatterns, c.IndexPatterns != nil)
		r.Usernames = overwrite(r.Usernames, c.Usernames, c.Usernames != nil)
		r.Roles = overwrite(r.Roles, c.Roles, c.Roles != nil)
		if !there || !m.ruleFits(r) {
			return false
		}
		m.rules[c.ID] = r
	case *cluster.DeleteRule:
		return remove(m.rules, c.ID)
	case *cluster.CreateIndex:
		var holders []string
		for _, name := range slices.Sorted(maps.Keys(m.nodes)) {
			if slices.Contains(m.nodes[name].Roles, cluster.Data) {
				holders = append(holders, name)
			}
		}
		if _, there := m.indices[c.Name]; there || c.Shards < 1 || len(holders) == 0 {
			return false
		}

		x := cluster.Index{Name: c.Name, UUID: c.UUID, ServiceTime: c.ServiceTime, CreatedAt: c.CreatedAt}
		for shard := range c.Shards {
			x.ShardNodes = append(x.ShardNodes, holders[shard%len(holders)])
		}
		m.indices[c.Name] = x
	case *cluster.DeleteIndex:
		return remove(m.indices, c.Name)
	case *cluster.PutNode:
		m.nodes[c.Node.Name] = c.Node
	case *cluster.RemoveNode:
		return remove(m.nodes, c.Name)
	}
	return true
}

func remove[T any](from map[string]T, key string) bool {
	_, there := from[key]
	delete(from, key)
	return there
}

func patched(old map[string]string, set map[string]*string, clear bool) map[string]string {
	merged := map[string]string{}
	if clear {
		return nil
	}
	maps.Copy(merged, old)
	for k, v := range set {
		delete(merged, k)
		if v != nil {
			merged[k] = *v
		}
	}
	if len(merged) == 0 {
		return nil
	}
	return merged
}

func sorted[T any](entries map[string]T, key func(T) string) []T {
	var all []T
	for _, e := range entries {
		all = append(all, e)
	}
	slices.SortFunc(all, func(a, b T) int { return cmp.Compare(key(a), key(b)) })
	return all
}

func (m *model) contents() stateContents {
	return stateContents{
		cluster.Settings{Persistent: m.set[0], Transient: m.set[1]},
		sorted(m.groups, func(g cluster.Group) string { return g.ID }), sorted(m.rules, func(r cluster.Rule) string { return r.ID }),
		sorted(m.indices, func(x cluster.Index) string { return x.Name }), sorted(m.nodes, func(n cluster.Node) string { return n.Name }),
	}
}

func TestApplyAgreesWithANaiveModel(t *testing.T) {
	accepted, refused := 0, 0
	rapid.Check(t, func(t *rapid.T) {
		s := cluster.Empty()
		m := &model{map[string]cluster.Group{}, map[string]cluster.Rule{}, map[string]cluster.Index{}, map[string]cluster.Node{}, [2]map[string]string{}}

		for _, c := range rapid.SliceOfN(modeledCommand(), 1, 40).Draw(t, "commands") {
			next, err := cluster.Apply(s, c)
			require.Equal(t, m.apply(c), err == nil, "%s %+v: %v", cluster.KindName(c), c, err)
			if err == nil {
				s = next
				accepted++
			} else {
				refused++
			}
			require.Equal(t, m.contents(), contents(s))
		}
	})

	require.Greater(t, accepted, 10, "the random commands must cover both cases")
	require.Greater(t, refused, 10)
}
