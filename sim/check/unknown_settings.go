package check

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// vocabulary lists the throttling settings whose meaning this package implements.
type vocabulary struct {
	keys       []string
	attributes []cluster.Attribute
}

// implemented lists the keys and attributes that the checks know. It is deliberately not derived from the tables
// that the nodes use, so that a new setting makes the checks inconclusive instead of being ignored. Add a key or
// an attribute here once decision.go and the checks in [readsSettings] know what it means.
var implemented = vocabulary{
	keys:       []string{"attribute", "by", "node_limit", "shared_limit"},
	attributes: []cluster.Attribute{cluster.ByGroup, cluster.ByUsername, cluster.ByRole},
}

// readsSettings lists the invariants whose checks use a group's throttling settings to decide what a node must do.
// If a group has a setting that these checks do not know, they could fail a correct node, or pass a wrong one.
var readsSettings = []scenario.Invariant{
	scenario.PermitsBounded, scenario.PermitsRequired, scenario.RejectionJustified, scenario.BucketsDistinct,
	scenario.AdmissionMatches, scenario.GrantsMatch, scenario.StatsMatch,
}

// lacks returns a phrase such as "the key burst" if t has a key or an attribute that v does not list. Otherwise it
// returns "".
func (v vocabulary) lacks(t *cluster.Throttling) string {
	for field, value := range reflect.ValueOf(t).Elem().Fields() {
		key, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		if !value.IsZero() && !slices.Contains(v.keys, key) {
			return "the key " + key
		}
	}
	if by := t.Dimension(); !slices.Contains(v.attributes, by) {
		return "the attribute " + string(by)
	}
	return ""
}

// findUnknownSettingLocked records the first setting that the checks do not know, among the groups that
// a cluster state has added or changed. Invalid groups are skipped, because no limit applies to them.
func (m *model) findUnknownSettingLocked(prev, next *cluster.State) {
	if m.unknownSetting != "" || slices.Equal(prev.Groups(), next.Groups()) {
		return
	}
	for _, g := range next.Groups() {
		if g.Throttling == nil || prev.Group(g.ID) == g {
			continue
		}
		if setting := m.vocabulary.lacks(g.Throttling); setting != "" && m.isValid(g) {
			m.unknownSetting = fmt.Sprintf("%s, by which group %s is throttled", setting, g.Name)
			return
		}
	}
}

// restsOnUnknownLocked reports whether a result is unreliable, because its check reads throttling settings and some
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
