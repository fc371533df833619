package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
)

// workload is a fixed amount of work for a binary.
type workload struct {
	name    string
	items   int // the count for the "per second" column: nodes, searches, steps, users, seeds or explorations
	measure func(binary string) (cost, error)
}

// workloads returns all workloads. Those with many nodes, steps or users come in several sizes, which reveals code
// that is worse than linear: its rate per second falls as the size grows.
func workloads() []workload {
	return append([]workload{
		idleCluster(15), idleCluster(50), idleCluster(150),
		{"load: 15 nodes, 12 shards, 100 searches/s for 1m", 6000, onScenario("run", busyCluster)},
		{fmt.Sprintf("live: 3 nodes, 6 shards, %d searches", liveSearches), liveSearches, measureLive},
		{"live ceiling: bare net/http, the same bytes", liveSearches, measureCeiling},
		manySteps(200), manySteps(2000),
		manyUsers(5000), manyUsers(50_000),
		{"lost releases: a partition beside 2,000 shared permits", 15_000, onScenario("run", lostReleases, "--jobs", "0")},
		{"seeds: 200 of a limit during the lag", 200, onScenario("run", limitDuringLag, "--seeds", "1..200")},
		{"explore: the lag race of three nodes", 1, onScenario("explore", lagRace)},
	}, largeInputs()...)
}

const busyCluster = `
cluster: {managers: 3, data: 12, indices: {logs: {shards: 12}}}
load: {l: {user: u, rate: 100/s, for: 1m}}
expect: [load.l.served > 5700]
`

// lostReleases is a scenario in which a partition drops many of the messages that release shared permits. It
// becomes slow if any code visits all permits of the bucket's owner for each dropped message. With OpenSearch's failure
// detection, the releases would arrive once the partition ends.
const lostReleases = `
cluster:
  {managers: 1, data: 2, coordinators: 1, workers: 3000, failure_detection: fast, indices: {logs: {shards: 1, replicas: 1}}}
groups: {g: {shared_limit: 3000}}
load: {web: {group: g, via: c1, rate: 500/s, takes: 4s, for: 30s}}
steps:
  - {at: 6s, link: [c1, owner of g], loss: 1, for: 20s}
  - {at: 40s, expect: permits.d1.g.shared + permits.d2.g.shared > 500}
`

// limitDuringLag is scenarios/lag/a-new-limit-holds-at-any-moment-of-the-lag.yaml of 0.8.0, and lagRace is
// scenarios/clusters/the-lag-race-of-three-nodes.yaml of the same release. They are copies, so that a change to an
// example neither changes the measurements nor uses a key that the baseline binary lacks.
const (
	limitDuringLag = `
cluster: {managers: 1, data: 2}
groups: {other: {node_limit: 1}}
steps:
  - {at: 1s, delay: applier.published, node: d1, for: 200ms..800ms}
  - {at: 1s, put_group: new, node_limit: 1}
  - {at: 1100ms, search: first, group: new, via: d1, takes: 3s, expect: 200}
  - {at: 1150ms..2s, search: second, group: new, via: d1, expect: 429}
expect:
  - stats.d1.DEFAULT_WORKLOAD_GROUP.total_throttled == 0
`
	lagRace = `
cluster: {managers: 1, data: 2}
explore:
  actors:
    update: [{put_group: late, node_limit: 1, via: d1, expect: 200}]
    first: [{get_groups: read1, via: d1}, {search: first, via: d2, group: late, hold: true}]
    second: [{get_groups: read2, via: d1}, {search: second, via: d2, group: late}]
  observe:
    second: second.status
    group: stats.d2.late.total_throttled
    default: stats.DEFAULT_WORKLOAD_GROUP.total_throttled
expect:
  - default == 0
  - sometimes: second == 429
  - sometimes: second == 200
`
)

func idleCluster(nodes int) workload {
	text := fmt.Sprintf(`
cluster: {managers: 3, data: %d, failure_detection: opensearch}
steps: [{at: 30s, search: a, expect: 200}]
expect: [state.d1.members == %d]`, nodes-3, nodes)
	return workload{fmt.Sprintf("idle: %d nodes for 30s", nodes), nodes, onScenario("run", text)}
}

func manySteps(n int) workload {
	text := []byte("steps:\n")
	for i := range n {
		text = fmt.Appendf(text, "- {at: %dms, search: s%d, expect: 200}\n", 5*i, i)
	}
	return workload{fmt.Sprintf("%d steps with expect", n), n, onScenario("run", string(text))}
}

func manyUsers(n int) workload {
	text := []byte("steps: [{at: 1s, search: a}]\nusers:\n")
	for i := range n {
		text = fmt.Appendf(text, "  u%d: [r]\n", i)
	}
	return workload{fmt.Sprintf("validate: %d users", n), n, onScenario("validate", string(text))}
}

// onScenario measures a subcommand on a scenario file, from its start to its exit.
func onScenario(subcommand, text string, flags ...string) func(binary string) (cost, error) {
	return onFile("bench.yaml", text, command{args: append([]string{subcommand, "bench.yaml"}, flags...)})
}

// command is one call of a binary.
type command struct {
	args []string
	// want is a regular expression that must match the output, or the file named wantIn. It shows that the command
	// has done the work that is being measured. It is "" if the exit code shows that, as for a file with expectations.
	want, wantIn string
}

// onFile runs commands in a directory that has one file, and measures the last command.
func onFile(name, text string, commands ...command) func(binary string) (cost, error) {
	return func(binary string) (last cost, err error) {
		dir, err := os.MkdirTemp("", "wlmsim-bench")
		if err != nil {
			return cost{}, err
		}
		defer os.RemoveAll(dir)
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			return cost{}, err
		}
		for _, c := range commands {
			last, err = c.measure(binary, dir)
			if err != nil {
				return cost{}, err
			}
		}
		return last, nil
	}
}

func (c command) measure(binary, dir string) (cost, error) {
	if strings.ContainsRune(binary, filepath.Separator) {
		absolute, err := filepath.Abs(binary)
		if err != nil {
			return cost{}, err
		}
		binary = absolute
	}
	process := untunedCommand(binary, c.args...)
	process.Dir = dir
	start := time.Now()
	output, err := process.CombinedOutput()
	if err != nil {
		return cost{}, fmt.Errorf("%w\n%s", err, output)
	}
	took := costOf(process, time.Since(start))

	if c.wantIn != "" {
		output, err = os.ReadFile(filepath.Join(dir, c.wantIn))
		if err != nil {
			return cost{}, err
		}
	}
	if !regexp.MustCompile(c.want).Match(output) {
		return cost{}, fmt.Errorf("the output of %s does not match %q:\n%.2000s", c.args[0], c.want, output)
	}
	return took, nil
}

// untunedCommand returns a command without the variables that configure Go or wlmsim.
func untunedCommand(binary string, args ...string) *exec.Cmd {
	c := exec.Command(binary, args...)
	c.Env = slices.DeleteFunc(os.Environ(), func(v string) bool {
		return strings.HasPrefix(v, "GO") || strings.HasPrefix(v, "WLMSIM_")
	})
	return c
}

func costOf(ended *exec.Cmd, wall time.Duration) cost {
	state := ended.ProcessState
	return cost{wall.Seconds(), (state.UserTime() + state.SystemTime()).Seconds(), peakMB(state)}
}
