package sequences_test

import (
	"cmp"
	"slices"
	"time"
)

// value is the group or the rule in one cluster state. The zero value means that it does not exist.
type value struct {
	copies int // more than 1 if a rule was created twice

	mode, by               string
	nodeLimit, sharedLimit int

	group, user, role, index string
}

func (v value) hasLimit() bool { return v.nodeLimit > 0 || v.sharedLimit > 0 }

// none stands for a limit of "none".
const none = -1

// step is a write of the group or the rule.
type step struct {
	id      string
	at      time.Duration
	via     string
	ofRule  bool
	deletes bool
	keys    value // Keys that the step does not name are zero.
	doomed  bool  // It asks for too much CPU, or deletes a group that has a rule.
}

// apply returns the result of a step that runs alone, or false if the step gets an error.
func (s step) apply(old value) (value, bool) {
	switch {
	case s.doomed:
		return old, false
	case s.deletes:
		return value{}, s.ofRule || old.copies > 0
	case s.ofRule:
		v := value{
			copies: 1,
			group:  s.keys.group,
			user:   cmp.Or(s.keys.user, old.user),
			role:   cmp.Or(s.keys.role, old.role),
			index:  cmp.Or(s.keys.index, old.index),
		}
		return v, v.user != takenUser || v.index != ""
	}
	v := value{copies: 1, mode: cmp.Or(s.keys.mode, old.mode, "enforced")}
	if s.keys.nodeLimit == none && s.keys.sharedLimit == 0 {
		return v, true
	}
	v.nodeLimit = max(0, cmp.Or(s.keys.nodeLimit, old.nodeLimit))
	v.sharedLimit = max(0, cmp.Or(s.keys.sharedLimit, old.sharedLimit))
	if v.nodeLimit+v.sharedLimit == 0 {
		return v, old.by == "" || old.by == "group" // The API rejects a "by" that is left without a limit.
	}
	v.by = cmp.Or(s.keys.by, old.by, "group")
	return v, true
}

type outcome int

const (
	acknowledged outcome = iota
	invalid
	unknown // The step may take effect at any later time, or never.
)

// operation is a step with its response.
type operation struct {
	step
	outcome  outcome
	returned time.Duration
	// awaitedLimit is set if the step names no limit itself, and follows a write of a limit whose outcome is unknown.
	// On a group without a limit, it then fails, since it could otherwise get 200 and lose its "by".
	awaitedLimit bool
}

// explainsInOrder reports whether the operations, in their order, lead through exactly the given versions.
func explainsInOrder(operations []operation, versions []value) bool {
	if len(operations) == 0 {
		return len(versions) == 1
	}
	o, later := operations[0], operations[1:]
	if o.outcome == unknown && explainsInOrder(later, versions) {
		return true
	}
	rest, ok := o.advance(versions)
	return ok && explainsInOrder(later, rest)
}

// explainsInAnyOrder is like [explainsInOrder], but an operation may act at any time before its response.
func explainsInAnyOrder(operations []operation, versions []value) bool {
	type position struct{ done, versions int }
	tried := map[position]bool{}
	var search func(done int, versions []value) bool
	search = func(done int, versions []value) bool {
		if tried[position{done, len(versions)}] {
			return false
		}
		tried[position{done, len(versions)}] = true
		var deadlines []time.Duration
		for i, o := range operations {
			if done&(1<<i) == 0 && o.outcome != unknown {
				deadlines = append(deadlines, o.returned)
			}
		}
		for i, o := range operations {
			tooEarly := len(deadlines) > 0 && slices.Min(deadlines) < o.at
			if done&(1<<i) != 0 || tooEarly {
				continue
			}
			if rest, ok := o.advance(versions); ok && search(done|1<<i, rest) {
				return true
			}
		}
		return len(deadlines) == 0 && len(versions) == 1
	}
	return search(0, versions)
}

// advance lets o act on the first of the versions, and returns those from its result on. It returns false if
// that contradicts the versions or o's response.
func (o operation) advance(versions []value) ([]value, bool) {
	next, valid := o.apply(versions[0])
	switch {
	case o.outcome == invalid && o.awaitedLimit && !versions[0].hasLimit():
		return versions, true
	case o.outcome == invalid: // The deletion of a missing rule gets 200, or 405 if it never had an ID.
		return versions, !valid || (o.deletes && versions[0].copies == 0)
	case len(versions) > 1 && next == versions[1]:
		return versions[1:], valid
	}
	return versions, valid && next == versions[0]
}
