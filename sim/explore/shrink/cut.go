package shrink

import (
	"reflect"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/sim/explore"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// cutter lets the shrinker try every simplification of a scenario by counting. A cut is one such simplification: it
// removes a key or some items of a list, or lowers a number. The possible cuts are numbered in the order of a walk
// through the file, and cutter{left: n} makes only cut number n. The result may be an invalid file, which the
// shrinker discards.
type cutter struct {
	// left is the number of possible cuts to skip. It is negative once the cut is made.
	left int
}

// here counts one more possible cut, and reports whether the caller must make that cut now.
func (c *cutter) here() bool {
	c.left--
	return c.left == -1
}

// neverRemoved names the fields that a cut may make smaller but not remove, because their defaults would add
// nodes, or change how the nodes fail.
var neverRemoved = []string{"Cluster", "Node", "Nodes", "Managers", "Data", "FailureDetection"}

// neverChanged names the fields that [cutter.fields] skips. The first four select the run, the throttle under
// test and the schedules to explore. At is left to [cutter.shortenWait]. A shorter Every or Per would make a load
// send more searches, not fewer. AllowNoEffect matters only once the file passes again.
var neverChanged = []string{"Seed", "Profile", "Switches", "Preemptions", "At", "Every", "Per", "AllowNoEffect"}

// minDuration is the least to which a cut lowers a duration, because a load whose searches take no time may never
// end. A cut can still remove an optional duration, or reduce the gap before a step to 0.
const minDuration = int64(time.Millisecond)

// value walks through v and everything within it, and makes the cutter's cut if it comes to it.
func (c *cutter) value(v reflect.Value) {
	switch v.Kind() {
	case reflect.Pointer:
		if !v.IsNil() {
			c.value(v.Elem())
		}
	case reflect.Struct:
		c.fields(v)
	case reflect.Slice:
		c.items(v)
	case reflect.Map:
		keys := v.MapKeys()
		slices.SortFunc(keys, func(a, b reflect.Value) int { return strings.Compare(a.String(), b.String()) })
		for _, key := range keys {
			item := reflect.New(v.Type().Elem()).Elem()
			item.Set(v.MapIndex(key))
			if c.here() {
				item = reflect.Value{} // removes the key
			} else {
				c.value(item)
			}
			v.SetMapIndex(key, item)
		}
	case reflect.Int, reflect.Int64:
		least := int64(1)
		if v.Type() == reflect.TypeFor[scenario.Duration]() {
			least = minDuration
		}
		// A large reduction comes first, since it saves many small ones: 5000 is tried as 20, and then as 2000.
		for _, n := range []int64{roundNumberBelow(v.Int() / 100), roundNumberBelow(v.Int())} {
			if n >= least && c.here() {
				v.SetInt(n)
			}
		}
	case reflect.Float64:
		if n := roundNumberBelow(int64(v.Float())); n > 0 && c.here() {
			v.SetFloat(float64(n))
		}
	}
}

func (c *cutter) fields(v reflect.Value) {
	for i := range v.NumField() {
		field, value := v.Type().Field(i), v.Field(i)
		if !field.IsExported() || value.IsZero() || slices.Contains(neverChanged, field.Name) {
			continue
		}
		if optional(field) && c.here() {
			value.SetZero()
		}
		c.value(value)
	}
}

// optional reports whether a cut may remove the key of a field. It may not remove a required key, a field without a
// YAML key of its own, the action of a step, or a field in [neverRemoved]. Those go only together with the struct
// that contains them.
func optional(f reflect.StructField) bool {
	key, option, _ := strings.Cut(f.Tag.Get("yaml"), ",")
	required := strings.Contains(f.Tag.Get("jsonschema"), "required")
	return key != "" && option != "action" && !required && !slices.Contains(neverRemoved, f.Name)
}

// items walks through the possible cuts of a list. They remove all its items, then each half, and so on down to
// single items. The cuts within each item follow.
func (c *cutter) items(v reflect.Value) {
	for size := v.Len(); size > 0; size /= 2 {
		for from := 0; from < v.Len(); from += size {
			if c.here() {
				v.Set(reflect.AppendSlice(v.Slice(0, from), v.Slice(min(from+size, v.Len()), v.Len())))
				return
			}
		}
	}
	for i := range v.Len() {
		c.value(v.Index(i))
	}
	if steps, ok := v.Interface().([]scenario.Step); ok {
		c.stopRepeating(steps)
		c.shortenWait(steps)
	}
}

// stopRepeating makes a repeated step run only once.
func (c *cutter) stopRepeating(steps []scenario.Step) {
	for i := range steps {
		if s := &steps[i]; s.Times > 0 && c.here() {
			s.Every, s.Times = 0, 0
		}
	}
}

// shortenWait shortens the gap before one step, and makes all later steps earlier by as much. For a step with
// "after", the gap is its own "at", which counts from the step that it waits for. So only that step is changed.
func (c *cutter) shortenWait(steps []scenario.Step) {
	before := scenario.Duration(0)
	for i := range steps {
		at := steps[i].At
		last := i
		wait := at
		if steps[i].After == "" {
			wait = at - before
			before = at
			last = len(steps) - 1
		}
		for _, n := range []scenario.Duration{0, scenario.Duration(roundNumberBelow(int64(wait)))} {
			if n < wait && (n == 0 || int64(n) >= minDuration) && c.here() {
				for k := i; k <= last; k++ {
					if k == i || steps[k].After == "" {
						steps[k].At -= wait - n
					}
				}
				return
			}
		}
	}
}

// roundNumberBelow returns the largest of 1, 2, 5, 10, 20 and so on that is less than n, or 0.
func roundNumberBelow(n int64) int64 {
	for power := int64(1e18); power > 0; power /= 10 {
		for _, digit := range []int64{5, 2, 1} {
			if digit*power < n {
				return digit * power
			}
		}
	}
	return 0
}

// compoundCuts change several places at once, where no single cut would do. For example, a file with fewer data
// nodes is invalid as long as a step names d3.
var compoundCuts = []func(*scenario.File){withoutGeneratedExpectations, oneNode, firstNodes}

// withoutGeneratedExpectations removes what the steps of a generated cluster expect. Those hundreds of conditions
// hold only for the original nodes and faults. Other cuts would make them false, and a replay of the small file
// would then report them instead of the failed invariant.
func withoutGeneratedExpectations(f *scenario.File) {
	if !f.Generated {
		return
	}
	f.Steps = slices.DeleteFunc(f.Steps, func(s scenario.Step) bool { return s.Name() == "expect" })
	for i := range f.Steps {
		f.Steps[i].Expect = nil
	}
}

// oneNode explores a single node in place of a whole cluster.
func oneNode(f *scenario.File) {
	if !explore.Whole(f) {
		return
	}
	e := f.Explore
	disturbs := func(a scenario.Action) bool { return a.Disturbs() }
	for i := range e.Actors {
		e.Actors[i].Actions = slices.DeleteFunc(e.Actors[i].Actions, disturbs)
	}
	e.Actors = slices.DeleteFunc(e.Actors, func(a scenario.Actor) bool { return len(a.Actions) == 0 })
	e.Node, f.Cluster.Managers, f.Cluster.Data = "m1", 0, 0
	f.Cluster.Nodes, f.Cluster.Coordinators = 0, 0
	rename(f, "m1")
}

// firstNodes lets everything happen on m1, d1 and c1: the first manager, data node and coordinating-only node.
func firstNodes(f *scenario.File) {
	if c := &f.Cluster; c.Nodes+c.Managers > 0 {
		c.Nodes, c.Managers, c.Data = min(1, c.Nodes), min(1, c.Managers), min(1, c.Data)
		c.Coordinators = min(1, c.Coordinators)
		rename(f, "${1}1")
	}
}

// nodeName matches a name such as d12, and captures the letter of its role. Package scenario accepts up to four
// digits in such a name.
var nodeName = regexp.MustCompile(`\b([mdc])[1-9][0-9]{0,3}\b`)

// rename replaces every node name in f by the template to, in which ${1} stands for the letter of the node's role.
// It leaves f unchanged if the result is not a valid file.
func rename(f *scenario.File, to string) {
	if g, err := scenario.Parse("renamed", nodeName.ReplaceAll(scenario.Print(f), []byte(to))); err == nil {
		*f = *g
	}
}
