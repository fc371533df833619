package combinations

import (
	"bytes"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/scenarios"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/campaign"
	"github.com/wlmsim/wlmsim/sim/result"
)

// subject is a command whose options are varied.
type subject struct {
	name    string
	command string   // The command is run, explore or fuzz.
	text    []byte   // This is the scenario, or nil for fuzz.
	seed    uint64   // It is positive, so that options can run the seed before it too. Explorations ignore it.
	flags   []string // Every trial has these flags.
}

// sampledExamples are the examples that CI runs. Together they have every profile, both kinds of
// failure detection and of storage, a remote cluster, and both kinds of exploration.
func sampledExamples() []string {
	return []string{
		"3.10/a-paused-owner-throttles-until-it-is-removed.yaml",
		"clusters/two-updates-through-two-nodes.yaml",
		"crash/everybody-restarts.yaml",
		"explore/two-updates-of-one-group.yaml",
		"regression/a-rejection-on-the-default-group.yaml",
		"remote/a-silent-remote-holds-local-permits.yaml",
	}
}

func subjects(t *testing.T) (all []subject) {
	addFile := func(name string, text []byte, flags ...string) {
		s := subject{name: name, command: "run", text: text, seed: uint64(len(all) + 1), flags: flags}
		if bytes.Contains(text, []byte("\nexplore:")) {
			s.command = "explore"
			s.flags = append(s.flags, "--schedules", "10")
		}
		all = append(all, s)
	}
	addFiles := func(tree fs.FS, names ...string) {
		for _, name := range names {
			text, err := fs.ReadFile(tree, name)
			require.NoError(t, err)
			addFile(name, text)
		}
	}
	addFiles(os.DirFS("testdata"), "a-failing-run.yaml", "simultaneous-events.yaml")

	examples, generated := sampledExamples(), uint64(2)
	if testenv.Soak() {
		var err error
		examples, err = fs.Glob(scenarios.FS(), "*/*.yaml")
		require.NoError(t, err)
		generated = 40
	}
	addFiles(scenarios.FS(), examples...)
	profiles := []string{"submitted", "reviewed", "3.10"}
	for i := range generated {
		// Even seeds generate clusters, and odd ones races. The first ones are no tours, which can exceed
		// the timeout of fuzz under frequent garbage collection on a busy machine.
		even := strconv.FormatUint(6*i+2, 10)
		profile := profiles[int(i)%len(profiles)]
		addFile("generated-"+even, output(t, wlmsim(t, "", "fuzz", "--print", "--seed", even, "--profile", profile)))
		all = append(all, subject{name: fmt.Sprint("fuzz-", 81+i), command: "fuzz", seed: 81 + i})
	}
	return all
}

// pairs divides the options into pairs, as a round-robin tournament does with its players, so that
// len(options) consecutive rounds have every pair. Options that conflict, and one that is left over,
// stay alone.
func pairs(options []option, round int) (all [][]option) {
	n := len(options)
	for i, o := range options {
		j := (round%n + n - i) % n
		switch {
		case i == j, o.conflictsWith(options[j]):
			all = append(all, []option{o})
		case i < j:
			all = append(all, []option{o, options[j]})
		}
	}
	return all
}

func TestOptionsDoNotChangeARun(t *testing.T) {
	binary(t)
	rounds := map[string]int{}
	for _, s := range subjects(t) {
		usable := slices.DeleteFunc(options(), func(o option) bool {
			isRace := s.command == "fuzz" && s.seed%2 == 1
			// A printed race lacks the fuzzer's bound on schedules.
			return !o.appliesTo(s.command) || isRace && o.flags == "--print"
		})
		chosen := pairs(usable, rounds[s.command])
		// The first two subjects of a command get every option. Except in a soak, the others take turns.
		if round := rounds[s.command]; round >= 2 && !testenv.Soak() {
			third := round % 3
			chosen = chosen[third*len(chosen)/3 : (third+1)*len(chosen)/3]
		}
		rounds[s.command]++
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			b := newBaseline(t, s)
			for _, pair := range chosen {
				t.Run(nameOf(pair), func(t *testing.T) { b.compare(t, pair) })
			}
		})
	}
}

func nameOf(pair []option) string {
	var names []string
	for _, o := range pair {
		names = append(names, o.name)
	}
	return strings.Join(names, " and ")
}

// baseline is what a subject does without any option.
type baseline struct {
	subject
	result    *result.Result
	responses []string
	// repeated has the printed commands that have been checked, each with the text of its file.
	repeated map[string]bool
}

func newBaseline(t *testing.T, s subject) *baseline {
	b := &baseline{subject: s, result: newTrial(t, s).run(t), repeated: map[string]bool{}}
	if s.command == "run" {
		saved := newTrial(t, s)
		saved.args = append(saved.args, "--out", outDir)
		saved.run(t)
		b.responses = saved.responses(t)
	}
	return b
}

// compare runs the subject with some options, and then the command that this run prints.
func (b *baseline) compare(t *testing.T, pair []option) {
	tr := newTrial(t, b.subject)
	for _, o := range pair {
		o.apply(tr)
	}
	mayChangeHistory := slices.ContainsFunc(pair, func(o option) bool { return o.mayChangeHistory })
	if mayChangeHistory {
		tr.args = append(tr.args, "--out", outDir)
	}

	r := tr.run(t)
	if mayChangeHistory {
		require.Equal(t, b.responses, tr.responses(t))
	} else {
		require.Equal(t, fingerprint(t, b.result), fingerprint(t, r), "%v", tr.args)
		require.Equal(t, b.result.Verdict, r.Verdict)
	}
	for _, c := range r.Checks {
		if c.Name == campaign.TwiceCheck {
			require.Equal(t, check.Passed, c.Verdict, c.Message)
		}
	}

	if key := r.Repeat + "\n" + string(tr.text); !b.repeated[key] {
		b.repeated[key] = true
		again := tr.repeat(t, r)
		require.Equal(t, fingerprint(t, r), fingerprint(t, again), r.Repeat)
		require.Equal(t, r.Verdict, again.Verdict, r.Repeat)
	}
}

func TestConsecutiveRoundsHaveEveryPair(t *testing.T) {
	all := options()
	seen := map[string]bool{}
	for round := range all {
		count := 0
		for _, pair := range pairs(all, round) {
			seen[nameOf(pair)] = true
			count += len(pair)
		}
		require.Equal(t, len(all), count, "each option is in each round once")
	}
	for i, first := range all {
		for _, second := range all[i+1:] {
			name := nameOf([]option{first, second})
			require.Equal(t, !first.conflictsWith(second), seen[name], name)
		}
	}
}
