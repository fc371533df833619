package main

// liveScenarios has mutants that a live run must catch too, each with its scenario.
var liveScenarios = map[string]string{
	"a-second-release":                 "scenarios/throttle/a-group-shares-one-bucket.yaml",
	"listeners-before-publication":     "scenarios/throttle/a-group-shares-one-bucket.yaml",
	"a-failed-search-keeps-its-permit": "scenarios/throttle/failure-returns-the-permit.yaml",
	"a-failed-search-is-counted-twice": "scenarios/throttle/failure-returns-the-permit.yaml",
}

// withLiveChecks returns the mutants that are in liveScenarios, with their check replaced by the live run.
func withLiveChecks(mutants []mutant) (live []mutant) {
	for _, m := range mutants {
		if file := liveScenarios[m.name]; file != "" {
			m.caughtBy = "run " + file + " --live"
			live = append(live, m)
		}
	}
	return live
}
