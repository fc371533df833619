package fuzz_test

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/cli/internal/fuzz"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// timedStep is a step of a generated test. It is read from the text, since parsing hundreds of tests takes minutes.
type timedStep struct {
	at, length time.Duration
	action     string
	// kind is the action with what makes it another kind of fault or request, as in "crash disk" or "search pit".
	kind string
}

var (
	stepLine = regexp.MustCompile(`(?m)^  - \{at: ([^,]+), (\w+): ([^,}]+)(.*)\}`)
	option   = regexp.MustCompile(`, (\w+): ([^,}]+)`)
)

func timedSteps(t *testing.T, test fuzz.Test) (steps []timedStep) {
	duration := func(text string) time.Duration {
		d, err := time.ParseDuration(text)
		require.NoError(t, err)
		return d
	}
	forms := []string{"scroll", "page_of", "pit", "searches", "lookups"}
	for _, line := range stepLine.FindAllStringSubmatch(string(test.Text), -1) {
		s := timedStep{at: duration(line[1]), action: line[2], kind: line[2]}
		if s.action == "delay" || s.action == "fail" {
			s.kind += " " + line[3]
		}
		for _, o := range option.FindAllStringSubmatch(line[4], -1) {
			switch key := o[1]; {
			case key == "for":
				s.length = duration(o[2])
			case s.action == "link", s.action == "crash", s.action == "search" && slices.Contains(forms, key):
				s.kind += " " + key
			}
		}
		steps = append(steps, s)
	}
	return steps
}

func isTour(test fuzz.Test) bool { return strings.Contains(string(test.Text), "# Round 1\n") }

// kindsToPair returns the faults and requests of the catalog, and the forms of them that other clusters have.
func kindsToPair(t *testing.T) (faults, requests map[string]bool) {
	faults, requests = map[string]bool{}, map[string]bool{}
	kindsOf := map[string]map[string]bool{}
	for _, item := range scenario.Catalog() {
		switch {
		case item.Kind == scenario.NodeStep && !probe.Step(item.Name).NeedsQueue(): // The default profiles have no queue.
			faults["delay "+item.Name] = true
		case item.Kind == scenario.Requests, item.Name == "end": // It disconnects a client.
			kindsOf[item.Name] = requests
		case item.Kind == scenario.FaultKind:
			kindsOf[item.Name] = faults
		}
	}
	unseen := maps.Clone(kindsOf)
	for seed := uint64(0); seed < 300; seed += 2 {
		test := fuzz.Generate(seed, nil)
		if isTour(test) {
			continue
		}
		for _, s := range timedSteps(t, test) {
			if kinds := kindsOf[s.action]; kinds != nil {
				kinds[s.kind] = true
				delete(unseen, s.action)
			}
		}
	}
	for action, kinds := range unseen {
		kinds[action] = true
	}
	return faults, requests
}

// pairsIn returns each fault of a tour with each request that is sent while it is in force.
func pairsIn(t *testing.T, test fuzz.Test, faults map[string]bool) map[[2]string]bool {
	pairs := map[[2]string]bool{}
	steps := timedSteps(t, test)
	previousEnd := time.Duration(0)
	for _, fault := range steps {
		if !faults[fault.kind] {
			continue
		}
		require.Greater(t, fault.at, previousEnd, "%s has two faults at once", test.Name)
		previousEnd = fault.at + fault.length
		end := fault.at + cmp.Or(fault.length, time.Second) // Some faults take no time, such as a join.
		for _, request := range steps {
			if fault.at < request.at && request.at < end {
				pairs[[2]string{fault.kind, request.kind}] = true
			}
		}
	}
	return pairs
}

func TestEachFaultMeetsEachRequestInAny300Seeds(t *testing.T) {
	if testing.Short() {
		t.Skip("slow and sequential")
	}
	faults, requests := kindsToPair(t)
	const first, window, seeds = 912_208_916, 300, 1500 // That is more than a cycle through the lists.
	lastMet := map[[2]string]uint64{}
	for seed := uint64(first); seed < first+seeds; seed += 2 {
		if test := fuzz.Generate(seed, nil); isTour(test) {
			for pair := range pairsIn(t, test, faults) {
				lastMet[pair] = seed
			}
		}
		// The next seed is a race, so the window that ends with it has the fewest tours.
		if from := seed + 2 - window; from >= first {
			for fault := range faults {
				for request := range requests {
					if lastMet[[2]string{fault, request}] < from {
						t.Fatalf("no tour of the %d seeds from %d sends %q during %q: add it to requestKinds or faultKinds, or raise tourFaults",
							window, from, request, fault)
					}
				}
			}
		}
	}
}

func TestToursAreValidUnderEveryProfile(t *testing.T) {
	if testing.Short() {
		t.Skip("slow and sequential")
	}
	for seed, profile := range map[uint64]string{4: "3.10", 22: "submitted", 44: "reviewed"} {
		test := fuzz.Generate(seed, []string{profile})
		require.True(t, isTour(test))
		_, err := scenario.Parse(test.Name, test.Text)
		require.NoError(t, err)
	}
}

func TestToursExcuseOnlyWhatAPauseOfItsLengthCanCause(t *testing.T) {
	if testing.Short() {
		t.Skip("slow and sequential")
	}
	watch := regexp.MustCompile(`(?m)^  - \{at: \S+ every: .* # pause: (\w+), from \S+ for (\S+)$`)
	seen := map[[2]bool]bool{}
	for seed := uint64(0); seed < 2000; seed += 2 {
		if seed%40 != 4 && seed%40 != 22 {
			continue
		}
		text := string(fuzz.Generate(seed, nil).Text)
		openSearchDetection := strings.Contains(text, "failure_detection: opensearch")
		removal := 5 * time.Second
		if openSearchDetection {
			removal = 30 * time.Second
		}
		for _, m := range watch.FindAllStringSubmatch(text, -1) {
			length, err := time.ParseDuration(m[2])
			require.NoError(t, err)
			mustStay := strings.Contains(m[0], "state."+m[1]+".members >=")
			require.Equal(t, length < removal, mustStay, "seed %d: %s", seed, m[0])
			seen[[2]bool{openSearchDetection, mustStay}] = true
		}
	}
	require.Len(t, seen, 4)
}
