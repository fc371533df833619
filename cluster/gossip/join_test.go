package gossip_test

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"runtime/pprof"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/gossip"
)

// Nobody else tells the seed of the join here, since only the joining node can reach it afterwards.
func TestSeedThatMissedAJoinLearnsOfItAfterThePartition(t *testing.T) {
	bubble(t, func(t *testing.T, f *fabric) {
		// Nobody is declared dead, and a dial can hang for longer than the whole test.
		patient := func(c *gossip.Config) {
			c.Timings = gossip.Timings{ProbeInterval: time.Minute, GossipInterval: time.Minute, Dial: time.Minute}
		}
		m1, m2, m3 := f.trio(t, patient)
		d1 := f.start(t, "d1", "10.0.0.4:7946", func(c *gossip.Config) {
			patient(c)
			dial := c.Network.Dial
			c.Network.Dial = func(ctx context.Context, address string) (net.Conn, error) {
				if _, cut := f.reach(c.Self.Address, address); cut && address == m1.address {
					return nil, errors.New("no route to host")
				}
				return dial(ctx, address)
			}
		})
		defer closeAll(t, m1, m2, m3, d1)

		// The rounds of rejoin hang on this seed, which must not delay the other.
		const blackHole = "10.0.0.9:7946"
		f.partition(func(from, to string) bool { return to == blackHole || to == m1.address })
		joining, stop := context.WithTimeout(t.Context(), 5*time.Second)
		defer stop()
		_, _ = d1.Join(joining, []string{m1.address, m2.address, blackHole})
		require.True(t, d1.Alive("m1"))
		require.False(t, m1.Alive("d1"))

		f.partition(func(from, to string) bool { return to == blackHole || to == m1.address && from != d1.address })
		time.Sleep(gossip.RejoinInterval)
		require.True(t, m1.Alive("d1"))

		dials := f.dialled(m1.address)
		time.Sleep(3 * gossip.RejoinInterval)
		require.LessOrEqual(t, f.dialled(m1.address), dials+1, "only memberlist's own exchange may follow")
	})
}

func TestUnreachedSeedsKeepNoGoroutines(t *testing.T) {
	bubble(t, func(t *testing.T, f *fabric) {
		m1 := f.start(t, "m1", "10.0.0.1:7946", nil)
		defer closeAll(t, m1)
		_, err := m1.Join(t.Context(), []string{"10.0.0.8:7946", "10.0.0.9:7946"})
		require.Error(t, err)
		time.Sleep(gossip.RejoinInterval * 3 / 2)

		var stacks strings.Builder
		require.NoError(t, pprof.Lookup("goroutine").WriteTo(&stacks, 1))
		require.Contains(t, stacks.String(), "(*Gossip).rejoin")
		require.NotContains(t, stacks.String(), "(*Gossip).Join")
	})
}

func TestListedSeedThatHangsHasOneAttemptAtATime(t *testing.T) {
	bubble(t, func(t *testing.T, f *fabric) {
		m1, m2, m3 := f.trio(t, nil)
		var attempts atomic.Int64
		d1 := f.start(t, "d1", "10.0.0.4:7946", func(c *gossip.Config) {
			c.Timings.Dial, c.Timings.Stream = time.Minute, time.Minute
			dial := c.Network.Dial
			c.Network.Dial = func(ctx context.Context, address string) (net.Conn, error) {
				if address != m1.address {
					return dial(ctx, address)
				}
				if attempts.Add(1) > 1 { // Only Join's own attempt fails at once.
					<-ctx.Done()
				}
				return nil, errors.New("no route to host")
			}
		})
		defer closeAll(t, m1, m2, m3, d1)

		_, err := d1.Join(t.Context(), []string{m1.address, m2.address})
		require.NoError(t, err)
		time.Sleep(5 * gossip.RejoinInterval)
		require.EqualValues(t, 2, attempts.Load())
	})
}

// lineCounter counts the lines that are logged to it.
type lineCounter struct{ atomic.Int64 }

func (c *lineCounter) Write(line []byte) (int, error) {
	c.Add(1)
	return len(line), nil
}

func TestUnreachableSeedCostsOneAttemptPerInterval(t *testing.T) {
	const own, seed, period = "10.0.0.4:7946", "10.0.0.9:7946", 10 * time.Minute
	const intervals = int64(period / gossip.RejoinInterval)
	// memberlist exchanges its list with a random member every 30 s, and that can be the seed.
	const periodic = int64(period / (30 * time.Second))
	inOtherCluster := func(c *gossip.Config) {
		c.OnMerge = func([]gossip.Member) error { return errors.New("another cluster") }
	}

	for _, c := range []struct {
		name        string
		prepare     func(t *testing.T, f *fabric, m1 *node) (seed *node)
		seed        string
		noRoute     bool
		stopsAfter  bool
		least, most int64
	}{
		{name: "nothing listens", seed: seed, least: intervals - 1, most: intervals},
		{name: "its own address", seed: own},
		{
			name: "another cluster", seed: seed, least: intervals - 1, most: intervals,
			prepare: func(t *testing.T, f *fabric, _ *node) *node { return f.start(t, "x1", seed, inOtherCluster) },
		},
		{
			name: "a live member", seed: seed, noRoute: true, least: intervals - 1, most: intervals + periodic,
			prepare: startMemberAt(seed),
		},
		{
			name: "a dead member", seed: seed, noRoute: true, stopsAfter: true, least: intervals - 1, most: intervals,
			prepare: startMemberAt(seed),
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			bubble(t, func(t *testing.T, f *fabric) {
				var attempts atomic.Int64
				var lines lineCounter
				m1 := f.start(t, "m1", "10.0.0.1:7946", nil)
				d1 := f.start(t, "d1", own, func(config *gossip.Config) {
					config.Log = slog.New(slog.NewTextHandler(&lines, nil))
					config.OnMerge = func(view []gossip.Member) error {
						if strings.HasPrefix(view[0].Name, "x") {
							return errors.New("another cluster")
						}
						return nil
					}
					dial := config.Network.Dial
					config.Network.Dial = func(ctx context.Context, address string) (net.Conn, error) {
						if address == c.seed {
							attempts.Add(1)
						}
						if address == c.seed && c.noRoute {
							return nil, errors.New("no route to host")
						}
						return dial(ctx, address)
					}
				})
				defer closeAll(t, m1, d1)
				var other *node
				if c.prepare != nil {
					other = c.prepare(t, f, m1)
					defer closeAll(t, other)
				}

				reached, err := d1.Join(t.Context(), []string{m1.address, c.seed})
				require.NoError(t, err)
				require.Equal(t, 1, reached)
				if c.stopsAfter {
					closeAll(t, other)
				}
				time.Sleep(time.Minute + time.Second)
				attempts.Store(0)
				lines.Store(0)

				time.Sleep(period)
				require.GreaterOrEqual(t, attempts.Load(), c.least)
				require.LessOrEqual(t, attempts.Load(), c.most)
				// Only a periodic exchange that fails is logged above debug.
				require.LessOrEqual(t, lines.Load(), max(0, c.most-intervals))
			})
		})
	}
}

func startMemberAt(address string) func(*testing.T, *fabric, *node) *node {
	return func(t *testing.T, f *fabric, m1 *node) *node {
		m2 := f.start(t, "m2", address, nil)
		join(t, m1, m2)
		return m2
	}
}

func TestEndOfANamesakeIsNotTheEndOfAProcessThatHasReturned(t *testing.T) {
	bubble(t, func(t *testing.T, f *fabric) {
		m1, m2, m3 := f.trio(t, nil)
		defer closeAll(t, m1, m2, m3)
		f.partition(func(from, to string) bool { return from == m3.address || to == m3.address })
		m1.DeclareDead("m3")
		m1.awaitChange(func() bool { return !m1.Alive("m3") })

		namesake := f.start(t, "m3", "10.0.0.9:7946", func(c *gossip.Config) { c.Self.Started = 7 })
		_, err := namesake.Join(t.Context(), []string{m1.address})
		require.NoError(t, err)
		require.Equal(t, namesake.address, m1.addressOf("m3"))
		closeAll(t, namesake)
		_, err = m1.Request(t.Context(), "m3", nil)
		require.ErrorIs(t, err, gossip.ErrGone)
		require.EqualValues(t, 7, m1.LastEnded("m3"), "the earlier process is silent")
		earlier, _ := m3.Member("m3")
		require.False(t, m1.HasReturned("m3", earlier.Started))

		f.partition(nil)
		_, err = m3.Request(t.Context(), "m1", nil)
		require.NoError(t, err)
		require.False(t, m1.Alive("m3"))
		require.True(t, m1.HasReturned("m3", earlier.Started))
		require.False(t, m1.HasReturned("m3", 7))
		require.EqualValues(t, 7, m1.LastEnded("m3"), "a message of the earlier process must not hide the later one's end")
	})
}
