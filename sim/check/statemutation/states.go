package statemutation

import (
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/wlmsim/wlmsim/cluster"
)

// window is how many later states must be added before a state may be forgotten.
const window = 64

// rereadsPerState is how many entries may be reread for each added state, on average. So states of up to 1,024
// entries are reread whole whenever some are forgotten, and larger ones less often.
const rereadsPerState = 16

// States watches the latest states of one node. The zero value is ready, and is not safe for
// concurrent use.
type States struct {
	watched []watchedState
	passes  int    // the number of checks so far
	added   int    // the number of states that were added since the last call of Change
	change  string // describes the first change that was found, or is ""
}

// watchedState is a state and a record of its contents from when it was added.
type watchedState struct {
	state   *cluster.State
	version uint64
	// fields has the parts of each field of the state: the entries of a list, or else the field itself.
	fields [][]*part
}

// part records one value in a state. Successive states share nearly all entries of their lists, and so
// they share the records too.
type part struct {
	value reflect.Value // Comparing it with == compares addresses, not contents.
	text  string
	// intactIn is the number of the last check that need not read the value any more. A part that several
	// states share is thus read only once per check.
	intactIn int
}

// Add starts watching a state. To bound memory, it checks and forgets old states.
func (s *States) Add(state *cluster.State) {
	if len(s.watched) == 2*window {
		s.forgetOlderHalf()
	}
	s.added++

	contents := reflect.ValueOf(state).Elem()
	fields := make([][]*part, contents.NumField())
	previousContents := contents
	if len(s.watched) > 0 {
		previous := s.watched[len(s.watched)-1]
		previousContents = reflect.ValueOf(previous.state).Elem()
		copy(fields, previous.fields)
	}
	for i, previous := range fields {
		fields[i] = record(contents.Field(i), previousContents.Field(i), previous)
	}
	s.watched = append(s.watched, watchedState{state, state.Version(), fields})
}

// forgetOlderHalf checks the older half of the watched states, and stops watching them.
//
// Rereading every entry each time would be slow while thousands of indices are created one by one. So it may skip the
// entries that the oldest remaining state shares. They are still watched, and a later check reads them.
func (s *States) forgetOlderHalf() {
	shared := slices.Concat(s.watched[window].fields...)
	if len(shared) <= s.added*rereadsPerState {
		s.Change()
	} else {
		s.passes++
		for _, p := range shared {
			p.intactIn = s.passes
		}
		s.check(s.watched[:window])
	}
	s.watched = slices.Delete(s.watched, 0, window)
}

// record returns a [part] for each entry of a state's field that is a list, or one part for any other field.
// previousField is that field of the previous state, and previous has its parts. A command changes only some entries
// of a list, so the parts of the unchanged entries at the start and the end are reused.
//
// It compares the two lists themselves, which is several times as fast as visiting the parts. If the previous list
// has been overwritten, wrong parts may be reused, but the previous state is then reported first.
func record(field, previousField reflect.Value, previous []*part) []*part {
	n, m := countParts(field), min(countParts(previousField), len(previous))
	shorter := min(n, m)
	head, tail := 0, 0
	for head < shorter && partAt(previousField, head) == partAt(field, head) {
		head++
	}
	if head == n {
		return previous[:n]
	}
	for head+tail < shorter && partAt(previousField, m-1-tail) == partAt(field, n-1-tail) {
		tail++
	}
	var middle []*part
	for i := head; i < n-tail; i++ {
		v := partAt(field, i)
		middle = append(middle, &part{value: v, text: textOf(v)})
	}
	return slices.Concat(previous[:head], middle, previous[m-tail:m])
}

func countParts(field reflect.Value) int {
	if field.Kind() != reflect.Slice {
		return 1
	}
	return field.Len()
}

func partAt(field reflect.Value, i int) reflect.Value {
	if field.Kind() != reflect.Slice {
		return field
	}
	return reflect.Indirect(field.Index(i))
}

// Change describes the oldest watched state that has changed since it was added, or returns "". Once a change has
// been found, every later call describes that same change.
func (s *States) Change() string {
	s.passes++ // This outdates every part's intactIn, so that all parts are read again.
	s.added = 0
	s.check(s.watched)
	return s.change
}

// check sets s.change to the first change in some states, unless it is already set.
func (s *States) check(states []watchedState) {
	for i := 0; i < len(states) && s.change == ""; i++ {
		old := states[i]
		contents := reflect.ValueOf(old.state).Elem()
		for k, parts := range old.fields {
			if was, now := s.firstDifference(parts, contents.Field(k)); was != now {
				s.change = fmt.Sprintf("version %d, field %s: it was %s, and is now %s",
					old.version, contents.Type().Field(k).Name, excerpt(was, now), excerpt(now, was))
				break
			}
		}
	}
}

// firstDifference returns the recorded and the current text of the first part of a field that has changed.
// Both are "" if none has.
func (s *States) firstDifference(parts []*part, field reflect.Value) (was, now string) {
	if n := countParts(field); n != len(parts) {
		return "of length " + strconv.Itoa(len(parts)), "of length " + strconv.Itoa(n)
	}
	for i, p := range parts {
		v := partAt(field, i)
		if v == p.value && p.intactIn == s.passes {
			continue
		}
		if text := textOf(v); text != p.text {
			return p.text, text
		}
		if v == p.value {
			p.intactIn = s.passes
		}
	}
	return "", ""
}

// excerpt returns the piece of text around the first place where it differs from other.
func excerpt(text, other string) string {
	const context = 60
	at := 0
	for at < min(len(text), len(other)) && text[at] == other[at] {
		at++
	}
	if end := at + context; end < len(text) {
		text = text[:end] + "..."
	}
	if start := at - context; start > 0 {
		text = "..." + text[start:]
	}
	return strings.ToValidUTF8(text, "")
}

// textOf formats a value like the verb %+v, but follows pointers and omits zero fields.
func textOf(v reflect.Value) string {
	var texts []string
	switch v.Kind() {
	case reflect.String:
		return v.String()
	case reflect.Pointer, reflect.Interface:
		return textOf(v.Elem())
	case reflect.Struct:
		for i := range v.NumField() {
			if !v.Field(i).IsZero() {
				texts = append(texts, v.Type().Field(i).Name+":"+textOf(v.Field(i)))
			}
		}
	case reflect.Slice, reflect.Array:
		for i := range v.Len() {
			texts = append(texts, textOf(v.Index(i)))
		}
	case reflect.Map:
		for key, value := range v.Seq2() {
			texts = append(texts, textOf(key)+":"+textOf(value))
		}
		slices.Sort(texts)
	case reflect.Invalid:
		return "nil"
	default:
		return fmt.Sprint(v)
	}
	return "{" + strings.Join(texts, " ") + "}"
}
