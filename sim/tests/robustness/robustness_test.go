package robustness

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/rarepath"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/cli"
)

var (
	first       = flag.Uint64("first", 1, "seed of the first round")
	rounds      = flag.Uint64("rounds", 2, "number of rounds")
	binary      = flag.String("binary", os.Args[0], "absolute path of the wlmsim binary to test")
	upgradeFrom = flag.String("upgrade-from", "", "absolute path of an earlier release, which creates the cluster in rounds with an even seed")
)

// asNode is the environment variable that makes the test binary run as wlmsim.
const asNode = "WLMSIM_ROBUSTNESS_NODE"

func TestMain(m *testing.M) {
	if os.Getenv(asNode) != "" {
		os.Exit(cli.Main(""))
	}
	testenv.UnsetFlagVariables()
	m.Run()
}

// longRun is the number of rounds from which every rare path must be taken.
const longRun = 60

func TestNothingIsLost(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	paths := &pathCounts{counts: rarepath.Counts{}}
	var started atomic.Uint64 // rounds that were not skipped
	t.Cleanup(func() {
		sum := paths.sum()
		if started.Load() >= longRun {
			fmt.Printf("rare paths in %d rounds: %v\n", started.Load(), sum)
			require.Empty(t, sum.Missed(), "no round took these paths")
		}
	})
	for seed := *first; seed < *first+*rounds; seed++ {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			t.Parallel()
			r := newRound(t, seed)
			started.Add(1)
			r.flags = []string{"--verbose", "--raft-timings", drawTimings(r.random)}
			if !r.coin() {
				r.flags = append(r.flags, "--failure-detection", "fast")
			}
			r.paths, r.counter = paths, paths.newCounter()
			t.Cleanup(func() {
				t.Logf("failed: %t, flags: %s, steps: %q", t.Failed(), r.flags, r.steps)
				if t.Failed() {
					t.Logf("repeat with: go test ./sim/tests/robustness -first %d -rounds 1", seed)
				}
			})
			r.run()
		})
	}
}

// round is one cluster under faults, and the foreign clusters that it meets.
type round struct {
	t         *testing.T
	seed      uint64
	random    *rand.Rand
	dir, host string
	lastPort  int
	own       *liveCluster
	foreign   []*liveCluster
	moved     bool // a member has changed its address
	steps     []string
	flags     []string // of its nodes
	paths     *pathCounts
	counter   *rarepath.Counter
}

func newRound(t *testing.T, seed uint64) *round {
	host, ok := testenv.OwnLoopback()
	if !ok {
		t.Skip("needs the addresses of 127.0.0.0/8")
	}
	return &round{t: t, seed: seed, random: rand.New(rand.NewPCG(seed, 0)), dir: t.TempDir(), host: host, lastPort: 28000, own: &liveCluster{t: t, name: "own"}}
}

func (r *round) newPort() int {
	r.lastPort += 2
	return r.lastPort
}

func (r *round) note(format string, args ...any) {
	r.steps = append(r.steps, fmt.Sprintf(format, args...))
}

func (r *round) coin() bool { return r.random.IntN(2) == 0 }

// pause lets the nodes run for a random time, so that the next fault finds them in any phase.
func (r *round) pause(most time.Duration) {
	fraction := r.random.Float64()
	time.Sleep(time.Duration(fraction * fraction * float64(most)))
}

func (r *round) shuffled() []*member {
	members := slices.Clone(r.own.members)
	r.random.Shuffle(len(members), func(i, j int) { members[i], members[j] = members[j], members[i] })
	return members
}

const (
	managers     = 3
	managerRoles = "cluster_manager,data"
)

func (r *round) run() {
	r.found()
	r.own.startWriting(r.seed)
	faults := []func(){r.stopOne, r.stopOne, r.startOne, r.suspendOne, r.suspendOne, r.restartAlone, r.loseDisk, r.meetForeignCluster, r.strandLeader, r.strandLeader}
	r.random.Shuffle(len(faults), func(i, j int) { faults[i], faults[j] = faults[j], faults[i] })
	for _, fault := range append(faults[:4], faults[r.random.IntN(len(faults))]) {
		fault()
		r.pause(time.Second)
	}
	r.note("verify")
	clusters := append([]*liveCluster{r.own}, r.foreign...)
	for _, c := range clusters {
		c.heal()
	}
	ids := []string{"_na_"}
	for _, c := range clusters {
		ids = append(ids, c.verify())
	}
	require.Len(r.t, slices.Compact(slices.Sorted(slices.Values(ids))), len(ids), "each cluster has its own ID: %v", ids[1:])
	switch r.random.IntN(4) {
	case 0:
		r.loseMajority()
	case 1, 2:
		r.restoreFromBackup()
	}
}

func (r *round) found() {
	path := *binary
	if *upgradeFrom != "" && r.seed%2 == 0 {
		path = *upgradeFrom
	}
	founder := r.own.add(r, "m1", managerRoles, r.newPort())
	founder.startBinary(path, "--new-cluster")
	for i := 2; i <= managers; i++ {
		r.own.add(r, fmt.Sprint("m", i), managerRoles, r.newPort()).startBinary(path, "--join", founder.gossip())
	}
	if r.random.IntN(4) == 0 {
		r.own.add(r, "d1", "data", r.newPort()).startBinary(path, "--join", founder.gossip())
	}
	r.own.heal()
	if path != *binary {
		r.note("upgrade")
		r.own.write(r.t.Context(), founder)
		for _, m := range r.own.members {
			m.stop(false)
		}
	}
}

func (r *round) stopOne() {
	m, kill := r.shuffled()[0], r.coin()
	r.note("stop %s, kill: %t", m.name, kill)
	m.stop(kill)
}

// startOne starts a node that is down, or else kills and restarts one.
func (r *round) startOne() {
	members := r.shuffled()
	m := members[max(0, slices.IndexFunc(members, func(m *member) bool { return m.process == nil }))]
	r.note("start %s", m.name)
	m.stop(true)
	m.start()
}

// suspendOne stops the process of a node, often the leader, for a while. Sometimes that outlasts
// OpenSearch's checks.
func (r *round) suspendOne() {
	r.own.heal()
	m, length := r.shuffled()[0], time.Duration(r.random.Int64N(int64(6*time.Second)))
	if r.coin() {
		m = r.own.leader()
	}
	if r.random.IntN(4) == 0 {
		length += 35 * time.Second
	}
	r.note("suspend %s for %v", m.name, length.Round(time.Millisecond))
	m.suspend()
	time.Sleep(length)
	m.resume()
}

func (r *round) restartAlone() {
	r.note("restart each node alone")
	for _, m := range r.shuffled() {
		m.stop(r.coin())
	}
	for _, m := range r.shuffled() {
		m.start()
		r.pause(time.Second)
		m.stop(r.coin())
	}
	for _, m := range r.shuffled()[r.random.IntN(2):] {
		m.start()
	}
}

// loseDisk replaces one node's directory in a healthy cluster, and lets the node catch up.
func (r *round) loseDisk() {
	members := r.shuffled()
	m, seed := members[0], members[1]
	r.note("lose the disk of %s", m.name)
	r.own.heal()
	m.stop(true)
	require.NoError(r.t, os.RemoveAll(m.dir))
	if r.coin() { // the first attempt to join is cut short
		m.start("--join", seed.gossip())
		r.pause(200 * time.Millisecond)
		m.stop(true)
	}
	m.start("--join", seed.gossip())
	r.own.heal()
}

// contactInterval is longer than the interval at which a node contacts the addresses of absent members.
const contactInterval = 3500 * time.Millisecond

// meetForeignCluster starts a new cluster on the addresses, and with the names, of one or two
// stopped members. Then either of the two clusters moves away.
func (r *round) meetForeignCluster() {
	members := r.shuffled()
	displaced, witness := members[:1+r.random.IntN(2)], members[2]
	r.note("start a foreign cluster of %d on the address of %s", len(displaced), displaced[0].name)
	c := &liveCluster{t: r.t, name: fmt.Sprint("foreign", len(r.foreign))}
	r.foreign = append(r.foreign, c)
	for _, m := range displaced {
		m.stop(r.coin())
		c.add(r, m.name, managerRoles, m.port)
	}
	witness.start()
	founder := c.members[0]
	for _, m := range c.members[1:] { // it is empty and waits, while the old cluster contacts its address
		m.start("--join", founder.gossip())
		r.pause(contactInterval)
	}
	founder.start("--new-cluster")
	c.startWriting(r.seed + 1)
	c.heal()
	c.write(r.t.Context(), founder)
	if r.coin() {
		r.note("%s joins it by mistake", witness.name)
		witness.stop(r.coin())
		witness.start("--join", founder.gossip())
	}
	time.Sleep(contactInterval)
	view, _ := founder.get("/_wlmsim/state") // verify does not depend on this early check
	require.NotContains(r.t, view, `"`+witness.gossip()+`"`, "the two clusters have merged")
	if r.coin() && !r.moved { // only once, so that some member is still where the others remember it
		r.note("the displaced members move")
		r.moved = true
		for _, m := range displaced {
			m.port = r.newPort()
		}
		r.own.heal()
		return
	}
	r.note("the foreign cluster moves")
	for _, m := range c.members {
		m.stop(r.coin())
		m.port = r.newPort()
		m.start("--join", founder.gossip())
	}
}

// loseMajority requires that a cluster stays unavailable after two of three voters lost their disks.
func (r *round) loseMajority() {
	r.note("lose a majority of the disks")
	survivor := r.own.members[0]
	survivor.start()
	for _, m := range r.own.members[1:managers] {
		require.NoError(r.t, os.RemoveAll(m.dir))
		m.start("--join", survivor.gossip())
	}
	for _, m := range r.own.members[:2] { // each waits longer than an election takes
		_, acknowledged := r.own.write(r.t.Context(), m)
		require.False(r.t, acknowledged || m.ready.Load(), "%s is available without a majority of the disks", m.name)
	}
}
