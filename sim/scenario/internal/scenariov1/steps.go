package scenariov1

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/goccy/go-yaml/ast"
)

// releaseKey has the named step of a release until [translator.connect] finds its hold.
const releaseKey = "release"

// Hold is the place of a hold, by which a release names it.
type Hold struct{ Node, Step string }

// Step translates an action that follows a number of earlier steps. holds has the ids of
// their holds.
func Step(root ast.Node, earlier int, holds map[Hold]string) *Translation {
	t := &Translation{translator: newTranslator()}
	step := fromAST(root)
	t.convert(step, form{keys: actionKeys}, "the step")
	if len(t.Errors) == 0 {
		t.connect([]*node{step}, earlier, holds)
		t.Scenario = step.toAST()
	}
	return t
}

// connect gives an id to each translated step that now needs one, and turns each release
// into the end of its hold. The steps are in the order in which they start.
func (t *translator) connect(steps []*node, earlier int, holds map[Hold]string) {
	open := map[Hold]string{}
	maps.Copy(open, holds)
	for i, step := range steps {
		// No id of version 1 has a hyphen, and no search of a load has two.
		id := fmt.Sprintf("unnamed-step-%d", earlier+i+1)
		switch {
		case step.get("search") != nil:
			step.setDefault("search", id)
		case step.get("get_groups") != nil:
			step.setDefault("get_groups", id)
		case step.get("delay") != nil && step.get("id") != nil:
			t.hold(step, fmt.Sprintf("hold-%d", earlier+i+1), open)
		case step.get(releaseKey) != nil:
			t.release(step, open)
		}
	}
}

func (t *translator) hold(step *node, id string, open map[Hold]string) {
	place := Hold{step.get("node").text(), step.get("delay").text()}
	if open[place] != "" {
		t.errorf(step.get("delay").at, "%s on %s is already held: release it first", place.Step, place.Node)
	}
	step.setDefault("id", id)
	open[place] = id
}

func (t *translator) release(step *node, open map[Hold]string) {
	released := step.remove(releaseKey)
	place := Hold{step.remove("node").text(), released.text()}
	if open[place] == "" {
		t.errorf(released.at, "no earlier step holds %s on %s", place.Step, place.Node)
	}
	step.add(released.deriveText("end", open[place]))
	delete(open, place)
}

// byTime returns steps in the order in which they start.
func byTime(steps []*node) []*node {
	start := func(step *node) time.Duration {
		at, _ := time.ParseDuration(step.get("at").text()) // package scenario reports an invalid time
		return at
	}
	return slices.SortedStableFunc(slices.Values(steps), func(a, b *node) int { return cmp.Compare(start(a), start(b)) })
}

// dropEarlyCancels removes each cancel that comes before its search. It did nothing in
// version 1 and is an error now.
func dropEarlyCancels(steps *node) {
	later, early := map[string]bool{}, map[*node]bool{}
	for _, step := range slices.Backward(byTime(steps.children)) {
		if search := step.get("search"); search != nil {
			later[search.text()] = true
		}
		early[step] = step.get("end") != nil && later[step.get("end").text()]
	}
	steps.children = slices.DeleteFunc(steps.children, func(step *node) bool { return early[step] })
}
