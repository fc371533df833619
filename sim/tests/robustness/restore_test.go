package robustness

import (
	"os"
	"slices"
	"strings"
	"sync"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/rarepath"
)

// restoreFromBackup restores two of the three managers, after the cluster has moved on. Every write
// that is acknowledged afterwards must survive, unless a node stops and says why. If the manual's
// procedure is followed, no node may stop.
func (r *round) restoreFromBackup() {
	c := r.own
	c.heal()
	voters := slices.Clone(c.members[:managers])
	r.random.Shuffle(managers, func(i, j int) { voters[i], voters[j] = voters[j], voters[i] })
	restored := voters[:2]
	survivors := slices.Concat(voters[2:], c.members[managers:])

	r.note("back up %s and %s", restored[0].name, restored[1].name)
	for _, m := range restored {
		m.stop(r.coin())
		require.NoError(r.t, os.CopyFS(m.dir+".backup", os.DirFS(m.dir)))
		if r.coin() { // otherwise both are down at once, and a restore may repeat the next term
			c.heal()
		}
	}
	c.heal()
	inBackup := len(c.acknowledged)
	r.writeSome(c.members)
	if r.coin() {
		r.restartLeader()
		r.writeSome(c.members)
	}

	for _, m := range restored {
		m.stop(true)
		require.NoError(r.t, os.RemoveAll(m.dir))
		require.NoError(r.t, os.Rename(m.dir+".backup", m.dir))
	}
	c.acknowledged = c.acknowledged[:inBackup]
	if r.random.IntN(4) == 0 {
		r.moveAside(survivors, restored)
	} else {
		r.keepSurvivors(survivors, restored)
	}
}

// moveAside completes a restore as the manual says.
func (r *round) moveAside(survivors, restored []*member) {
	r.note("restore, and move the other directories aside")
	for _, m := range survivors {
		m.stop(r.coin())
		require.NoError(r.t, os.Rename(m.dir, m.dir+".aside"))
	}
	for _, m := range restored {
		m.start()
	}
	for _, m := range survivors {
		m.start("--join", restored[0].gossip())
	}
	r.own.heal()
	r.writeSome(r.own.members)
	r.own.verify()
}

// keepSurvivors completes a restore against the manual's advice.
func (r *round) keepSurvivors(survivors, restored []*member) {
	c := r.own
	for _, m := range c.members {
		m.mayDiverge.Store(true)
		m.events.Clear()
	}
	running := r.coin()
	r.note("restore, and keep the other directories; they keep running: %t", running)
	for _, m := range survivors {
		if running {
			m.suspend() // so that the restored nodes get ahead
		} else {
			m.stop(r.coin())
		}
	}
	for _, m := range restored {
		m.start()
	}
	for _, m := range restored {
		await(r.t, m.name+" is ready", func() bool { return m.ready.Load() || c.hasDiverged() })
	}
	if r.coin() {
		r.writeSome(restored)
	}
	if r.coin() {
		r.note("restart the restored nodes")
		for _, m := range restored {
			m.stop(true)
			m.start()
		}
	}
	for _, m := range survivors {
		m.resume()
		m.start()
	}
	r.pause(contactInterval)
	restored[0].stop(true) // so that a write needs the surviving voter
	r.writeSome(restored[1:])
	restored[0].start()
	await(r.t, "the nodes agree, or one has diverged", func() bool { return c.hasDiverged() || c.agrees() })

	if c.hasDiverged() {
		r.note("diverged")
		r.requireStopped()
		return
	}
	// The manual lists this case: a snapshot replaces a node's history without a comparison.
	if survivors[0].reported(rarepath.Elected) && slices.ContainsFunc(restored, (*member).installedSnapshot) {
		r.note("the survivor has sent a snapshot")
		c.acknowledged = nil
	}
	c.verify()
}

// requireStopped requires that a diverged node says so, ends, and does not start again.
func (r *round) requireStopped() {
	m := r.own.members[slices.IndexFunc(r.own.members, func(m *member) bool { return m.reported(rarepath.Diverged) })]
	await(r.t, m.name+" has ended", m.hasEnded)
	m.stop(true)
	m.start()
	await(r.t, m.name+" has ended again", m.hasEnded)
	log, err := os.ReadFile(m.dir + ".log")
	require.NoError(r.t, err)
	require.Regexp(r.t, "an earlier run stopped with .*: the replicas have diverged", string(log))
}

// writeSome sends a few writes concurrently, of which any may fail.
func (r *round) writeSome(through []*member) {
	var writing sync.WaitGroup
	for range 1 + r.random.IntN(12) {
		m := through[r.random.IntN(len(through))]
		writing.Go(func() { r.own.write(r.t.Context(), m) })
	}
	writing.Wait()
}

func (r *round) restartLeader() {
	leader := r.own.leader()
	r.note("restart leader %s", leader.name)
	leader.stop(true)
	r.own.heal()
}

func (m *member) installedSnapshot() bool {
	return m.reported(rarepath.Installed) || m.reported(rarepath.InstalledOverConflict)
}

func (c *liveCluster) hasDiverged() bool {
	return slices.ContainsFunc(c.members, func(m *member) bool { return m.reported(rarepath.Diverged) })
}

// agrees reports whether the cluster acknowledges a write, and all nodes then have the same state.
func (c *liveCluster) agrees() bool {
	index, acknowledged := c.write(c.t.Context(), c.members[0])
	var states []string
	for _, m := range c.members {
		state, _ := m.get("/_cluster/state/version,metadata")
		states = append(states, state)
	}
	return acknowledged && strings.Contains(states[0], `"`+index+`"`) && len(slices.Compact(states)) == 1
}
