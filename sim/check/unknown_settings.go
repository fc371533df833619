package check

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// vocabulary lists the fields and attributes of a workload group whose meaning this package implements.
type vocabulary struct {
	// fields has the path of each field in a group's JSON. An object's own fields must be listed too.
	fields     []string
	attributes []cluster.Attribute
}

// implemented lists the fields and attributes that the checks know. It is deliberately not derived from the tables
// that the nodes use, so that a new field makes the checks inconclusive instead of being ignored. Add a field or
// an attribute here once decision.go and the checks in [readsSettings] know what it means.
var implemented = vocabulary{
	fields: []string{
		"_id", "name", "resiliency_mode", "updated_at",
		"resource_limits", "resource_limits.cpu", "resource_limits.memory", "resource_limits.native_memory",
		"settings", "settings.override_request_values", "settings.search.batched_reduce_size",
		"settings.search.cancel_after_time_interval", "settings.search.default_search_timeout",
		"settings.search.max_buckets", "settings.search.max_concurrent_shard_requests",
		"throttling", "throttling.attribute", "throttling.by", "throttling.node_limit", "throttling.shared_limit",
		"queue", "queue.size_per_bucket",
	},
	attributes: []cluster.Attribute{cluster.ByGroup, cluster.ByUsername, cluster.ByRole},
}

// readsSettings lists the invariants whose checks use a group's settings to decide what a node must do.
// If a group has a setting that these checks do not know, they could fail a correct node, or pass a wrong one.
var readsSettings = []scenario.Invariant{
	scenario.PermitsBounded, scenario.PermitsRequired, scenario.RejectionJustified, scenario.BucketsDistinct,
	scenario.AdmissionMatches, scenario.GrantsMatch, scenario.StatsMatch,
	scenario.QueueBounded, scenario.QueueOrdered, scenario.QueueMoves,
}

// lacks returns a phrase such as "the field throttling.burst" if g has a field or an attribute that v does not list.
// Otherwise it returns "".
func (v vocabulary) lacks(g *cluster.Group) string {
	if path := v.unknownField("", reflect.ValueOf(g)); path != "" {
		return "the field " + path
	}
	if g.Throttling != nil && !slices.Contains(v.attributes, g.Throttling.Dimension()) {
		return "the attribute " + string(g.Throttling.Dimension())
	}
	return ""
}

// unknownField returns the path of the first field of an object, or of an object within it, that v does not list. It
// returns "" if there is none. The paths of the object's own fields begin with prefix.
func (v vocabulary) unknownField(prefix string, object reflect.Value) string {
	fields := presentFields(object)
	for _, key := range slices.Sorted(maps.Keys(fields)) {
		path := prefix + key
		if !slices.Contains(v.fields, path) {
			return path
		}
		if unknown := v.unknownField(path+".", fields[key]); unknown != "" {
			return unknown
		}
	}
	return ""
}

// presentFields returns the entries of a map, or the fields of a struct that are not zero, by their keys in JSON. It
// returns none for other values.
func presentFields(object reflect.Value) map[string]reflect.Value {
	fields := map[string]reflect.Value{}
	switch object = reflect.Indirect(object); object.Kind() {
	case reflect.Map:
		for key, value := range object.Seq2() {
			fields[key.String()] = value
		}
	case reflect.Struct:
		for field, value := range object.Fields() {
			if !value.IsZero() {
				key, _, _ := strings.Cut(field.Tag.Get("json"), ",")
				fields[cmp.Or(key, field.Name)] = value
			}
		}
	}
	return fields
}

// findUnknownSettingLocked records the first setting that the checks do not know, among the groups that
// a cluster state has added or changed. Invalid groups are skipped, because no limit applies to them.
func (m *model) findUnknownSettingLocked(prev, next *cluster.State) {
	if m.unknownSetting != "" || slices.Equal(prev.Groups(), next.Groups()) {
		return
	}
	for _, g := range next.Groups() {
		if prev.Group(g.ID) == g {
			continue
		}
		if setting := m.vocabulary.lacks(g); setting != "" && m.isValid(g) {
			m.unknownSetting = fmt.Sprintf("%s of group %s", setting, g.Name)
			return
		}
	}
}

// restsOnUnknownLocked reports whether a result is unreliable, because its check reads the settings of groups and some
// group has a setting that the checks do not know.
func (m *model) restsOnUnknownLocked(r Result) bool {
	return m.unknownSetting != "" && slices.Contains(readsSettings, scenario.Invariant(r.Name))
}

// unlessUnknown returns r, or an inconclusive result if a setting that the checks do not know makes r unreliable.
func (m *model) unlessUnknown(r Result) Result {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.restsOnUnknownLocked(r) {
		return r
	}
	return Result{
		Name:    r.Name,
		Verdict: Inconclusive,
		Message: "the checks do not know " + m.unknownSetting + ": see sim/check/unknown_settings.go",
	}
}
