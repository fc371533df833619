package timeline

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/result"
)

// applierSuffix ends the name of a node's applier thread in a cluster, as in "d1.applier".
const applierSuffix = ".applier"

// Lane is a column in the picture of a schedule.
type Lane struct {
	ID   string `json:"id"`
	Node bool   `json:"node,omitempty"`
}

// lanes assigns the threads of a schedule to lanes. On a single node, each thread has its own lane. In a cluster,
// a node's threads share one lane, which is followed by a lane for each client of that node.
type lanes struct {
	all        []Lane
	nodes      []string
	singleNode bool
}

func newLanes(steps []result.Step) lanes {
	var l lanes
	for _, step := range steps {
		if step.Kind == history.Message {
			from, to, _ := splitChannel(step.Thread)
			l.nodes = appendNew(appendNew(l.nodes, from), to)
		} else if step.Node != "" {
			l.nodes = appendNew(l.nodes, step.Node)
		}
	}
	slices.Sort(l.nodes)
	l.singleNode = len(l.nodes) < 2

	homes, writes := map[string]string{}, map[string]bool{} // by the lane of a client
	for i := range steps {
		step, lane := &steps[i], l.of(&steps[i])
		if lane == "" || !l.singleNode && slices.Contains(l.nodes, lane) {
			continue
		}
		if step.Kind == history.RequestSent || homes[lane] == "" {
			homes[lane] = step.Node
		}
		writes[lane] = writes[lane] || step.Kind == history.WriteBegin
	}
	l.all = l.arrange(homes, writes)
	return l
}

// arrange returns the lanes from left to right. On a single node, they follow the path of a change: first the
// clients that write, then the applier, then the searches. homes has the node of each client, and writes is true
// for the clients that write.
func (l *lanes) arrange(homes map[string]string, writes map[string]bool) []Lane {
	all := []Lane{}
	clients := slices.Sorted(maps.Keys(homes))
	add := func(wanted func(client string) bool) {
		for _, client := range clients {
			if wanted(client) {
				all = append(all, Lane{ID: client})
			}
		}
	}
	if l.singleNode {
		add(func(client string) bool { return writes[client] })
		add(func(client string) bool { return !writes[client] && client == "applier" })
		add(func(client string) bool { return !writes[client] && client != "applier" })
		return all
	}
	for _, node := range l.nodes {
		all = append(all, Lane{ID: node, Node: true})
		add(func(client string) bool { return homes[client] == node })
	}
	add(func(client string) bool { return homes[client] == "" })
	return all
}

// of returns the lane of a step, or "" if it has none.
func (l *lanes) of(step *result.Step) string {
	switch thread := threadOf(step); {
	case step.Kind == history.Message:
		return ""
	case !l.singleNode && (thread == "leader" || strings.HasSuffix(thread, applierSuffix)):
		return step.Node
	default:
		return thread
	}
}

// threadOf returns who acts in a step. A search that was started before the explored steps has no thread in the
// schedule, so its own name is used.
func threadOf(step *result.Step) string {
	if step.Kind == history.Message {
		return "messages"
	}
	return cmp.Or(step.Thread, step.Search, step.Node)
}

// splitChannel splits the name of a channel, such as "m1>d1.raft".
func splitChannel(channel string) (from, to, purpose string) {
	from, rest, _ := strings.Cut(channel, ">")
	to, purpose, _ = strings.Cut(rest, ".")
	return from, to, purpose
}
