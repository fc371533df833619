package engines

import (
	"strings"

	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// ignoredInRecording returns the warnings for a key that wlmsim size ignores in a file from wlmsim up --record.
// handled is false if the key should get the usual warning instead. Keys that every recording has get no warning,
// since those warnings would bury the warning about a step that matters.
func ignoredInRecording(f *scenario.File, k Key) (_ []result.Warning, handled bool) {
	switch k.Path {
	case "expect", "cluster.failure_detection":
		return nil, true
	case "steps":
		return ignoredActions(f), true
	}
	return nil, false
}

// ignoredActions returns one warning that names the steps with an action, such as a crash. It returns nil if the
// steps only have expectations.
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
