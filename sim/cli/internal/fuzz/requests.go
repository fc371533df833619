package fuzz

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/cluster"
)

// request returns a step that changes or reads the cluster state, and the id by which an end step can cancel it. Races
// and clusters both use this function. Many of the requests change the throttle of a group.
func (g *generator) request(group string) (step, id string) {
	id = g.newID()
	switch {
	case g.chance(5):
		return fmt.Sprintf("get_groups: %s, local: %t", id, g.chance(50)), id
	case g.theme == mixed && g.chance(50):
		step = pick(g, g.putSetting, g.changeRule, g.changeIndex, g.changeIndex, g.changeResources)()
	default:
		step = g.changeThrottle(group)
	}
	return step + ", id: " + id, id
}

func (g *generator) changeThrottle(group string) string {
	limits, _ := g.limits()
	changes := []string{
		"put_group: " + group + ", " + limits,
		"put_group: " + group + ", " + limits,
		fmt.Sprintf("put_group: %s, node_limit: %s", group, pick(g, "1", "1", "2", "3", "none")),
		"put_group: " + group + ", resiliency_mode: " + pick(g, "monitor", "soft", "enforced"),
		"put_group: " + pick(g, "b", "c") + ", " + limits, // No test declares group c, so this can create it.
		"delete_group: " + group,
		"delete_group: " + pick(g, group, "b"),
		g.setMode(pick(g, "monitor_only", "disabled")),
		"get_stats: " + group,
	}
	if g.shared {
		changes = append(changes, "put_group: "+group+", shared_limit: "+pick(g, "1", "2", "none"))
	}
	if g.hasQueues {
		changes = append(changes, fmt.Sprintf("put_group: %s, node_limit: %d, queue: %s", group, 1+g.IntN(3), pick(g, "1", "3", "none")))
	}
	if g.hasRules {
		changes = append(changes, g.changeRule())
	}
	return pick(g, changes...)
}

func (g *generator) setMode(mode string) string {
	return fmt.Sprintf("put_settings: {%s: %s}, transient: %t", cluster.SettingMode, mode, g.transient)
}

// putSetting sets any dynamic setting to any sample value that it accepts, so that a new setting needs no new code
// here. No sample value is a timeout so short that the final searches of [episodeWriter.writeProbes] could exceed
// it.
func (g *generator) putSetting() string {
	keys := slices.Sorted(maps.Keys(cluster.KnownSettings()))
	for {
		key := pick(g, keys...)
		value := pick(g, "2", "4", "50", "2000", "0.5", "0.85", "true", "false", "400ms", "5s", "-1")
		change := cluster.SettingsChange{Persistent: map[string]*string{key: &value}}
		if change.Validate(true) == nil {
			return fmt.Sprintf("put_settings: {%s: %q}, transient: %t", key, value, g.chance(30))
		}
	}
}

// changeRule creates, replaces or deletes a rule.
func (g *generator) changeRule() string {
	if g.hasRules && g.chance(40) {
		return "delete_rule: " + pick(g, "first", "second")
	}
	return fmt.Sprintf("put_rule: %s, group: %s, %s",
		pick(g, "first", "second", "third"), pick(g, "a", "b"), g.conditions()[0])
}

// conditions returns, in random order, what different rules can require of a search.
func (g *generator) conditions() []string {
	all := []string{
		"indices: [logs]", `indices: ["lo*"]`, `indices: ["l*", zones]`, "indices: [other]",
		fmt.Sprintf("users: [%+q]", pick(g, g.users...)), "roles: [analyst]", `roles: [ops], indices: ["o*"]`,
	}
	g.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all
}

// changeIndex deletes or creates the first index by name, the last, or the one that most searches use.
func (g *generator) changeIndex() string {
	name := pick(g, "audit", "zones", "zones", "logs")
	return pick(g, "delete_index: "+name, fmt.Sprintf("create_index: %s, shards: %d", name, 1+g.IntN(3)))
}

// changeResources updates the parts of a group other than its throttle.
func (g *generator) changeResources() string {
	group := pick(g, "a", "b")
	change := pick(g, g.resourceLimits(), "settings: {search.cancel_after_time_interval: 400ms}")
	return "put_group: " + group + ", " + change
}

func (g *generator) resourceLimits() string {
	return fmt.Sprintf("resource_limits: {%s: %v}", pick(g, "cpu", "memory"), pick(g, 0.01, 0.1, 0.3))
}

// undo returns a request that reverses step, if step would leave nothing to test, for example by deleting the group
// or disabling WLM. Otherwise it returns "".
func (g *generator) undo(step, group string) string {
	switch {
	case strings.Contains(step, cluster.SettingMode):
		return g.setMode("enabled")
	case strings.HasPrefix(step, "delete_group: "+group), strings.Contains(step, "_limit: none"):
		return "put_group: " + group + ", " + g.initial
	case strings.HasPrefix(step, "delete_index: logs"):
		return "create_index: logs"
	}
	return ""
}
