package explore_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"time"
)

// race is an exploration in a form that can also be played as a run.
type race struct {
	setup  string // top-level keys of the scenario, other than explore
	node   string // the explored node, or "" for the whole cluster
	actors [][]action
	opener string // the only setup action, which opens a scroll or a point in time; or ""
}

// action is an action of a [race].
type action struct {
	text string // YAML, without the braces
	id   string // ID of the request, or "" if it is none
}

// exploration returns the scenario file that explores the race, and observes each request's status.
func (r *race) exploration() string {
	var text strings.Builder
	text.WriteString(r.setup + "explore:\n")
	if r.node != "" {
		fmt.Fprintf(&text, "  node: %s\n", r.node)
	}

	if r.opener != "" {
		fmt.Fprintf(&text, "  before: [{%s}]\n", r.opener)
	}

	text.WriteString("  actors:\n")
	for i, actions := range r.actors {
		fmt.Fprintf(&text, "    actor%d:\n", i)
		for _, a := range actions {
			fmt.Fprintf(&text, "      - {%s}\n", a.text)
		}
	}

	text.WriteString("  observe:\n")
	for _, id := range r.requestIDs() {
		fmt.Fprintf(&text, "    %s: %s.status\n", id, id)
	}
	return text.String()
}

func (r *race) requestIDs() (ids []string) {
	for _, actions := range r.actors {
		for _, a := range actions {
			if a.id != "" {
				ids = append(ids, a.id)
			}
		}
	}
	return ids
}

func pick[T any](random *rand.Rand, values ...T) T { return values[random.IntN(len(values))] }

// drawDuration returns a duration from a microsecond to longest, with every order of magnitude equally likely.
func drawDuration(random *rand.Rand, longest time.Duration) time.Duration {
	micros := math.Pow(float64(longest/time.Microsecond), random.Float64())
	return time.Duration(micros) * time.Microsecond
}

// raceGenerator generates one [race].
type raceGenerator struct {
	race
	random   *rand.Rand
	nodes    []string
	managers []string
	profile  string
	numIDs   int
	byRule   bool // The searches name no group.
}

// generateRace returns a race of two clients with one or two other actors, such as an administrator.
func generateRace(random *rand.Rand, wholeCluster bool) race {
	for {
		r := generateAnyRace(random, wholeCluster)
		if wholeCluster || len(slices.Concat(r.actors...)) <= maxNodeActions {
			return r
		}
	}
}

// maxNodeActions bounds a race on a single node. With more actions, an outcome can need four
// preemptions, and finding it can take hours.
const maxNodeActions = 4

func generateAnyRace(random *rand.Rand, wholeCluster bool) race {
	g := &raceGenerator{random: random, nodes: []string{"m1"}, managers: []string{"m1"}}
	g.profile = pick(random, "3.10", "3.10", "reviewed", "submitted")
	others := []func() []action{g.update, g.update, g.ruleChange, g.read, g.disconnection}
	size := "nodes: 1"
	if wholeCluster {
		size = g.chooseNodes()
		others = append(others, g.crash, g.crash, g.crash, g.partition, g.transfer)
	} else {
		g.node = "m1"
		others = append(others, g.page)
	}

	g.setup = fmt.Sprintf("seed: %d\nprofile: '%s'\ncluster: {%s, indices: {logs: {shards: %d, replicas: %d}}}\n",
		random.IntN(1000), g.profile, size, 1+random.IntN(2), g.numReplicas())
	g.setup += fmt.Sprintf("groups: {g: {%s: 1}, other: {node_limit: 9}}\n", g.limitKey())

	for range pick(random, 1, 1, 2) {
		g.actors = append(g.actors, pick(random, others...)())
	}
	g.actors = append(g.actors, g.client("first"), g.client("second"))
	return g.race
}

func (g *raceGenerator) chooseNodes() (yaml string) {
	switch g.random.IntN(6) {
	case 0:
		g.nodes, g.managers = []string{"m1", "m2", "m3", "d1"}, []string{"m1", "m2", "m3"}
		return "managers: 3, data: 1"
	case 1:
		g.nodes = []string{"m1", "d1"}
		return "managers: 1, data: 1"
	case 2:
		g.nodes, g.managers = []string{"m1", "m2", "m3"}, []string{"m1", "m2", "m3"}
		return "nodes: 3"
	case 3:
		g.nodes = []string{"m1", "d1", "d2", "c1"}
		return "managers: 1, data: 2, coordinators: 1"
	}
	g.nodes = []string{"m1", "d1", "d2"}
	return "managers: 1, data: 2"
}

func (g *raceGenerator) numReplicas() int {
	if slices.Contains(g.nodes, "d2") {
		return g.random.IntN(2)
	}
	return 0
}

func (g *raceGenerator) limitKey() string {
	if g.profile != "3.10" {
		return "node_limit"
	}
	return pick(g.random, "node_limit", "shared_limit")
}

func (g *raceGenerator) newID() string {
	g.numIDs++
	return fmt.Sprint("r", g.numIDs)
}

// request returns a request through a random node. In format, ID stands for a new ID.
func (g *raceGenerator) request(format string) action {
	id := g.newID()
	return action{strings.ReplaceAll(format, "ID", id) + ", via: " + pick(g.random, g.nodes...), id}
}

// client returns an actor whose last action is the search with the given ID.
func (g *raceGenerator) client(id string) (actions []action) {
	if g.random.IntN(5) == 0 {
		actions = append(actions, g.search(g.newID(), false))
	}
	return append(actions, g.search(id, g.random.IntN(3) == 0))
}

func (g *raceGenerator) search(id string, hold bool) action {
	via := pick(g.random, g.nodes[len(g.nodes)-1], pick(g.random, g.nodes...)) // Searches mostly meet on one node.
	text := fmt.Sprintf("search: %s, index: logs, via: %s", id, via)
	if !g.byRule {
		text += ", group: g"
	}

	switch {
	case hold:
		text += ", hold: true"
	case g.random.IntN(8) == 0:
		text += fmt.Sprintf(", timeout: 1s, allow_partial: false, takes: %v", drawDuration(g.random, time.Minute))
	default:
		text += fmt.Sprintf(", takes: %v", drawDuration(g.random, time.Minute))
	}
	return action{text, id}
}

func (g *raceGenerator) update() []action {
	update := g.request(pick(g.random,
		"put_group: g, "+g.limitKey()+": 2, id: ID",
		"put_group: late, node_limit: 1, id: ID",
		"delete_group: g, id: ID",
		"put_settings: {wlm.workload_group.mode: disabled}, id: ID",
		"create_index: more, id: ID",
		"delete_index: logs, id: ID"))
	if g.random.IntN(4) == 0 {
		return []action{update, g.search(g.newID(), false)}
	}
	return []action{update}
}

func (g *raceGenerator) ruleChange() []action {
	if g.byRule {
		return g.read()
	}
	g.byRule = true
	if g.random.IntN(2) == 0 {
		return []action{g.request("put_rule: new, group: g, indices: [logs], id: ID")}
	}
	g.setup += "rules: {old: {group: g, indices: [logs]}}\n"
	return []action{g.request("delete_rule: old, id: ID")}
}

func (g *raceGenerator) read() []action {
	reads := []string{"get_groups: ID", "get_stats: other, id: ID"}
	if g.node != "" {
		reads = append(reads, "open_pit: ID, keep_alive: 1m")
	}
	return []action{g.request(pick(g.random, reads...))}
}

// page returns a search of a scroll or a point in time, which the setup opens.
func (g *raceGenerator) page() []action {
	if g.opener != "" {
		return g.read()
	}
	if g.random.IntN(2) == 0 {
		g.opener = "open_pit: opened, keep_alive: 5s"
		return []action{g.request("search: ID, pit: opened, group: g")}
	}
	g.opener = "search: opened, scroll: 5s, group: g"
	return []action{g.request("search: ID, page_of: opened")}
}

func (g *raceGenerator) disconnection() []action { return []action{{text: "end: first"}} }

func (g *raceGenerator) crash() []action {
	return g.fault("crash: " + pick(g.random, pick(g.random, g.nodes...), pick(g.random, g.nodes...), "leader"))
}

func (g *raceGenerator) partition() []action {
	return g.fault(fmt.Sprintf("link: [%s, rest], loss: 1", pick(g.random, g.nodes...)))
}

// fault returns the actions that inject a fault, and in half of the cases end it.
func (g *raceGenerator) fault(text string) []action {
	if g.random.IntN(2) == 0 {
		return []action{{text: text}}
	}
	id := g.newID()
	return []action{{text: text + ", id: " + id}, {text: "end: " + id}}
}

func (g *raceGenerator) transfer() []action {
	if len(g.managers) == 1 {
		return g.crash()
	}
	return []action{{text: "lead: m2"}}
}
