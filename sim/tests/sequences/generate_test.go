package sequences_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"
)

// takenUser has a rule of its own, so another for the same user and no index is a duplicate.
const takenUser = "zed"

// sequence is a generated scenario.
type sequence struct {
	random *rand.Rand
	text   strings.Builder
	steps  []step
	faults []string
	end    time.Duration // All steps have started and all faults have ended by then.

	profile           string
	nodes             []string
	hasGroup, hasRule bool // at the start
	pinned            bool // A rule makes every deletion of the group fail.
}

func pick[T any](s *sequence, choices ...T) T { return choices[s.random.IntN(len(choices))] }

func (s *sequence) chance(p float64) bool { return s.random.Float64() < p }

func (s *sequence) line(format string, args ...any) { fmt.Fprintf(&s.text, format+"\n", args...) }

// generate returns the sequence of a seed. Every tenth is a control without faults.
func generate(seed uint64) *sequence {
	s := &sequence{random: rand.New(rand.NewPCG(seed, 0))}
	s.addCluster()
	s.line("steps:")
	victims := slices.Clone(s.nodes)
	s.random.Shuffle(len(victims), func(i, j int) { victims[i], victims[j] = victims[j], victims[i] })
	if seed%10 != 0 {
		s.addFaults(victims[:pick(s, 1, 1, 2)])
	}
	s.line("  - {at: 2s, put_group: b, node_limit: 4}") // Beside a lag, later updates queue behind this one.
	s.addSteps(pick(s, []string{pick(s, s.nodes...)}, s.nodes, append(victims, victims[0], victims[0])))
	return s
}

func (s *sequence) addCluster() {
	s.profile = pick(s, "3.10", "3.10", "submitted", "reviewed")
	managers := pick(s, 1, 1, 3)
	s.nodes = append([]string{"m1", "m2", "m3"}[:managers], "d1", "d2")
	s.hasGroup, s.hasRule = s.chance(0.8), s.chance(0.5)
	s.pinned = s.hasGroup && s.chance(0.15)
	s.line("profile: %q", s.profile)
	s.line("cluster: {managers: %d, data: 2, failure_detection: %s, settings: {cluster.publish.timeout: %s}}",
		managers, pick(s, "fast", "opensearch"), pick(s, "30s", "30s", "3s"))
	s.line("groups:\n  a: {}\n  b: {}")
	limits := []string{"", "node_limit: 90", "node_limit: 90, by: role"}
	if s.profile == "3.10" {
		limits = append(limits, "shared_limit: 90")
	}
	if s.hasGroup {
		s.line("  web: {%s}", pick(s, limits...))
	}
	s.line("rules:\n  taken: {group: a, users: [%s]}", takenUser)
	if s.hasRule {
		s.line("  r: {group: a, users: [u], roles: [o]}")
	}
	if s.pinned {
		s.line("  pin: {group: web, users: [pin]}")
	}
}

func (s *sequence) addFaults(victims []string) {
	for _, node := range victims {
		kind := pick(s, "lag", "lag", "lag", "link", "link", "pause", "crash")
		fault := kind + ": " + node
		switch kind {
		case "lag":
			if len(victims) == 1 && s.chance(0.2) {
				node = "all"
			}
			fault = fmt.Sprintf("delay: applier.%s, node: %s", pick(s, "received", "published"), node)
		case "link":
			fault = fmt.Sprintf("link: [%s, rest], loss: 1", node)
		}
		at, length := pick(s, 1, 1, 5), pick(s, 8, 20, 45)
		s.line("  - {at: %ds, %s, for: %ds}", at, fault, length)
		s.faults = append(s.faults, kind)
		s.end = max(s.end, time.Duration(at+length+3)*time.Second)
	}
}

func (s *sequence) addSteps(vias []string) {
	at := pick[time.Duration](s, 3, 3, 12) * time.Second
	groupKnown, ruleKnown := s.hasGroup, s.hasRule // A file may delete only what it has created.
	for i := range 5 + s.random.IntN(6) {
		var next step
		if s.chance(0.6) {
			next = s.groupStep(i+1, groupKnown)
			groupKnown = !next.deletes
		} else {
			next = s.ruleStep(i+1, ruleKnown)
			ruleKnown = true
		}
		repetitions := 1
		if s.chance(0.12) {
			repetitions = 2
		}
		for range repetitions {
			next.id, next.at, next.via = fmt.Sprint("s", len(s.steps)), at, pick(s, vias...)
			s.steps = append(s.steps, next)
			s.line("  - {at: %v, %s, via: %s, id: %s}", at, next.action(), next.via, next.id)
			if s.chance(0.15) {
				s.line("  - {at: %v, end: %s}", at+pick[time.Duration](s, 400, 2500)*time.Millisecond, next.id)
			}
			gap := pick[time.Duration](s, 0, 1, 1, 2, 4) * time.Second
			if len(s.faults) == 0 { // Even a healthy cluster may reorder simultaneous steps.
				gap = max(gap, time.Second)
			}
			at += gap
		}
	}
	s.end = max(s.end, at+time.Second)
}

func (s *sequence) groupStep(number int, known bool) step {
	if known && s.chance(0.15) {
		return step{deletes: true, doomed: s.pinned}
	}
	by := pick(s, "username", "role", "group")
	keys := []value{
		{nodeLimit: number}, {nodeLimit: number}, {nodeLimit: number, by: by}, {nodeLimit: none},
		{mode: pick(s, "soft", "monitor")},
	}
	if known {
		keys = append(keys, value{by: by})
	}
	if s.profile == "3.10" {
		keys = append(keys, value{sharedLimit: number}, value{sharedLimit: none}, value{sharedLimit: number, nodeLimit: none})
	}
	return step{keys: pick(s, keys...), doomed: s.chance(0.15)}
}

func (s *sequence) ruleStep(number int, known bool) step {
	if known && s.chance(0.2) {
		return step{ofRule: true, deletes: true}
	}
	user, role := fmt.Sprint("u", number), fmt.Sprint("o", number)
	keys := pick(s, []value{
		{user: user}, {user: user}, {role: role}, {role: role}, {user: user, role: role},
		{index: fmt.Sprintf("x%d*", number)}, {user: takenUser},
	}...)
	keys.group = pick(s, "a", "a", "b")
	return step{ofRule: true, keys: keys}
}

// action returns a step as a file has it.
func (s step) action() string {
	subject := "group: web"
	if s.ofRule {
		subject = "rule: r"
	}
	if s.deletes {
		return "delete_" + subject
	}
	text := "put_" + subject
	add := func(format string, v any) {
		if v == none {
			v = "none"
		}
		if v != "" && v != 0 {
			text += ", " + fmt.Sprintf(format, v)
		}
	}
	add("resiliency_mode: %v", s.keys.mode)
	add("by: %v", s.keys.by)
	add("node_limit: %v", s.keys.nodeLimit)
	add("shared_limit: %v", s.keys.sharedLimit)
	add("group: %v", s.keys.group)
	add("users: [%q]", s.keys.user)
	add("roles: [%q]", s.keys.role)
	add("indices: [%q]", s.keys.index)
	if s.doomed {
		text += ", resource_limits: {cpu: 1}"
	}
	return text
}
