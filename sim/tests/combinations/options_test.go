package combinations

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

// option is a way to vary a command that must not change what happens in its run.
type option struct {
	name string
	// commands lists the commands to which the option applies, separated by spaces.
	commands string
	// flags lists the flags that the option passes, and excludes those that cannot go with it. Options
	// that pass the same flag are never paired either.
	flags, excludes string
	// An option must leave the whole history unchanged, unless mayChangeHistory is set. Even then,
	// every search must get the same response at the same time.
	mayChangeHistory bool
	apply            func(*trial)
}

const allCommands = "run explore fuzz"

// needWorkers lists the flags that --jobs 0 rejects.
const needWorkers = "--twice --timeout"

// options has a row for each option. A feature that only looks at a run adds its own.
func options() []option {
	return []option{
		flag("run explore fuzz", "--out", outDir),
		flag("run explore fuzz", "--verbose"),
		flag("run explore", "--fail-on-warning"),
		flag("run fuzz", "--twice"),
		flag("run", "--stop-at-first"),
		flag("fuzz", "--stop-at-first=false"),
		flag("fuzz", "--for", "1h"),
		flag(allCommands, "--timeout", "1h"),
		flag(allCommands, "--jobs", "0").without(needWorkers),
		flag(allCommands, "--jobs", "1"),
		flag(allCommands, "--jobs", "3"),
		flag(allCommands, "--shrink", "--shrink-limit", "1ms", "--out", outDir),
		flag(allCommands, "--format", "jsonl"),
		// These formats have no hash of the history, so the result is read from the output directory.
		flag("run explore", "--format", "text", "--out", outDir),
		flag("run explore", "--format", "junit", "--out", outDir),
		flag("run explore", "--format", "github", "--out", outDir),
		{
			name: "second run of a process", commands: "run fuzz",
			flags: "--seeds --jobs", excludes: needWorkers + " --stop-at-first",
			apply: func(t *trial) { t.selectSeeds(t.seed-1, t.seed, "--jobs", "0") },
		},
		{
			name: "shard", commands: "run fuzz", flags: "--seeds --shard",
			apply: func(t *trial) { t.selectSeeds(t.seed-1, t.seed+1, "--shard", "1/3") },
		},
		{name: "set in place of an edit", commands: "run explore", flags: "--set", apply: setInPlaceOfEdit},
		{name: "compared with another value", commands: "run", flags: "--set", excludes: "--format", apply: compareValues},
		{name: "printed and run", commands: "fuzz", flags: "--print", excludes: "--for --stop-at-first", apply: printFirst},
		{
			name: "another about", commands: "run explore",
			apply: func(t *trial) { t.edit().About = "A description that says \"something\" else." },
		},
		{
			name: "another file name", commands: "run explore",
			apply: func(t *trial) { t.path = "a directory/it's renamed.yml" },
		},
		{
			name: "frequent garbage collection", commands: allCommands,
			apply: func(t *trial) { t.env = append(t.env, collectOften+"=1") },
		},
		{name: "added expectations", commands: "run", mayChangeHistory: true, apply: addExpectations},
		{name: "ids of faults", commands: "run", mayChangeHistory: true, apply: nameFaults},
	}
}

// exemptions returns the flags that are meant to change what happens, each with the reason.
func exemptions() map[string]string {
	return map[string]string{
		"run --seed":                     "It selects the run.",
		"run --profile":                  "It selects the behavior of the nodes.",
		"run --live":                     "Real time orders the events.",
		"run --opensearch":               "It adds a run on real nodes, in real time.",
		"explore --profile":              "It selects the behavior of the node.",
		"explore --preemptions":          "It bounds the search.",
		"explore --preemptions-anywhere": "It bounds the search.",
		"explore --schedules":            "It bounds the search.",
		"explore --schedule":             "It selects one schedule.",
		"explore --stop-at-first":        "It ends the search after a failure.",
		"fuzz --seed":                    "It selects the test.",
		"fuzz --profile":                 "It changes the generated test.",
		"fuzz --set":                     "It changes the generated test, which has no file to edit instead.",
	}
}

// flag returns the option that only adds some arguments.
func flag(commands string, args ...string) option {
	text := strings.Join(args, " ")
	return option{
		name:     text,
		commands: commands,
		flags:    strings.Join(regexp.MustCompile(`--[a-z-]+`).FindAllString(text, -1), " "),
		apply:    func(t *trial) { t.args = append(t.args, args...) },
	}
}

func (o option) without(flags string) option {
	o.excludes = flags
	return o
}

func (o option) appliesTo(command string) bool {
	return slices.Contains(strings.Fields(o.commands), command)
}

// conflictsWith reports whether two options cannot be used in one command. The flag --out is no
// conflict, because all options give it the same value.
func (o option) conflictsWith(other option) bool {
	forbids := func(a, b option) bool {
		return slices.ContainsFunc(strings.Fields(a.flags+" "+a.excludes), func(name string) bool {
			return name != "--out" && slices.Contains(strings.Fields(b.flags), name)
		})
	}
	return forbids(o, other) || forbids(other, o)
}

// setInPlaceOfEdit writes a wrong value into the file, and corrects it with --set.
func setInPlaceOfEdit(t *trial) {
	workers := t.file.Filled().Cluster.Workers
	t.edit().Cluster.Workers = workers + 1
	t.args = append(t.args, "--set", "cluster.workers="+strconv.Itoa(workers))
}

// compareValues runs the file with its own value first, and then with another.
func compareValues(t *trial) {
	workers := t.file.Filled().Cluster.Workers
	t.args = append(t.args, "--set", fmt.Sprintf("cluster.workers=%d,%d", workers, workers+1))
}

func printFirst(t *trial) { t.printFirst = true }

// addExpectations adds expectations at the end, to every request, and as steps of their own: beside
// and after each step, and at times in between. None comes later than the file's last step or load,
// since that would make the run longer.
func addExpectations(t *trial) {
	filled := t.file.Filled()
	readings := []scenario.Expression{"state.m1.version >= 0"}
	end := scenario.Duration(0)
	for _, l := range filled.Load {
		readings = append(readings, scenario.Expression(fmt.Sprintf("load[%q].latency_all.p95 >= 0s", l.Name)))
		end = max(end, l.From+l.For)
	}
	for _, g := range filled.Groups {
		readings = append(readings, scenario.Expression(fmt.Sprintf("permits.m1[%q].peak >= 0", g.Name)))
		readings = append(readings, scenario.Expression(fmt.Sprintf("stats[%q].total_throttled >= 0", g.Name)))
	}

	f := t.edit()
	look := scenario.Action{Expect: readings}
	var steps []scenario.Step
	for _, s := range f.Steps {
		if s.Search != nil {
			s.Expect = append(slices.Clip(s.Expect), "status >= 0")
		}
		steps = append(steps, scenario.Step{After: s.After, At: s.At, Action: look}, s)
		if s.Answered() && s.ID() != "" && s.After == "" && s.At < end {
			steps = append(steps, scenario.Step{After: s.ID(), Action: look})
		}
		if s.After == "" {
			end = max(end, s.At)
		}
	}
	const interval = scenario.Duration(250 * time.Millisecond)
	if times := int(min(end/interval, 100)); times > 1 {
		steps = append(steps, scenario.Step{Every: interval, Times: times, Action: look})
	}
	f.Steps = steps
	for _, reading := range readings {
		f.Expect = append(f.Expect, scenario.Expectation{Always: reading})
	}
}

func nameFaults(t *trial) {
	f := t.edit()
	for i := range f.Steps {
		if l := f.Steps[i].Lasting(); l != nil && l.ID == "" {
			l.ID = fmt.Sprint("named_fault_", i)
		}
	}
}

func TestEveryFlagIsAnOptionOrExempt(t *testing.T) {
	listed := regexp.MustCompile(`(?m)^ {2}(?:-\w, | {4})(--[a-z-]+)`)
	unused := exemptions()
	for command := range strings.FieldsSeq(allCommands) {
		_, help, _ := strings.Cut(string(output(t, wlmsim(t, "", command, "--help"))), "\nFlags:\n")
		matches := listed.FindAllStringSubmatch(help, -1)
		require.NotEmpty(t, matches)
		for _, match := range matches {
			name := match[1]
			varied := slices.ContainsFunc(options(), func(o option) bool {
				return o.appliesTo(command) && slices.Contains(strings.Fields(o.flags), name)
			})
			exempt := unused[command+" "+name] != "" || name == "--help"
			delete(unused, command+" "+name)
			require.NotEqual(t, varied, exempt, "%s %s needs either a row in options or an exemption", command, name)
		}
	}
	require.Empty(t, unused, "these flags do not exist")
}
