package engines

import (
	"strings"

	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// ignoredInRecording returns the warnings for a key of a recording that size ignores. Keys that every recording
// has get no warning, since those warnings would hide the one about a step that matters.
func ignoredInRecording(f *scenario.File, k Key) (_ []result.Warning, handled bool) {
	switch k.Path {
	case "expect":
		return nil, true
	case "cluster.failure_detection":
		return nil, k.Value.String() == "fast"
	case "steps":
		return ignoredActions(f), true
	}
	return nil, false
}

// ignoredActions returns one warning that names the steps which do more than expect, or none without such steps.
func ignoredActions(f *scenario.File) []result.Warning {
	var actions []string
	seen := map[string]bool{}
	for i := range f.Steps {
		if s := &f.Steps[i]; len(s.Names()) > 0 && !seen[s.Action.String()] {
			seen[s.Action.String()] = true
			actions = append(actions, s.Action.String())
		}
	}
	if len(actions) == 0 {
		return nil
	}
	message := "wlmsim size ignores these steps of the file: " + strings.Join(actions, "; ")
	return []result.Warning{{Line: f.Line("steps"), Message: message}}
}
