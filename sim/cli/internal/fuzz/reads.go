package fuzz

import (
	"fmt"
	"strings"
	"time"
)

// ruleDelay is how long to wait after the response to a change of a rule, so that the nodes can load the change. It is
// a little above a wlm.rule.sync_refresh_interval_ms of 1000, which ordinary clusters and tours set, and which is the
// least that this setting allows.
const ruleDelay = 1100 * ms

// write sends a request that may change the cluster state, and surrounds it with searches that would show the
// change. id is the ID of the request's step. One node gets the same searches just before the request and after its
// response. The searches before it fill whatever that node caches. The reference model judges the searches after it
// by the new state, and so detects a stale cache. All these searches take 1ns, so that no node records their use of
// resources.
func (w *episodeWriter) write(at time.Duration, step, id, via string) {
	reader := w.anyNode()
	reads, delay := w.readsOf(step)
	read := func(fields string) string {
		return fmt.Sprintf("search: %s, via: %s%s, size: 0, takes: 1ns", w.newID(), reader, fields)
	}
	for _, fields := range reads {
		w.step(max(0, at-20*ms), "%s", read(fields))
	}
	w.step(at, "%s, via: %s", step, via)
	for _, fields := range reads {
		w.printf("  - {after: %s, at: %v, %s}", id, delay, read(fields))
	}
}

// writeStep formats a step, gives it a new id, and passes it to [episodeWriter.write] with a random node.
func (w *episodeWriter) writeStep(at time.Duration, format string, args ...any) {
	id := w.newID()
	w.write(at, fmt.Sprintf(format, args...)+", id: "+id, id, w.anyNode())
}

// readsOf returns the YAML fields of several searches whose outcome the given step can change. For example, the
// deletion of an index affects searches by its name, by an alias and by patterns. delay is how long to wait after the
// step's response for the change to take effect.
func (w *episodeWriter) readsOf(step string) (reads []string, delay time.Duration) {
	action, rest, _ := strings.Cut(step, ": ")
	name, _, _ := strings.Cut(rest, ",")
	byRule := func(index string) string { return fmt.Sprintf(", user: %+q, index: %s", w.users[0], index) }
	switch action {
	case "create_index", "delete_index":
		return []string{", index: " + name, ", index: " + alias, `, index: "` + name[:1] + `*"`, `, index: "*"`}, 0
	case "put_group", "delete_group":
		return []string{w.hotBucket(name) + ", index: other", byRule("logs")}, 0
	case "put_rule", "delete_rule":
		return []string{byRule("logs"), byRule("other"), byRule("zones"), byRule(alias)}, ruleDelay
	case "put_settings":
		return []string{w.hotBucket(w.group) + ", index: logs"}, 0
	}
	return nil, 0 // The step changes nothing.
}
