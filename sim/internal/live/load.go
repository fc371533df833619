package live

import (
	"cmp"
	"context"
	"net/http"
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/internal/throttleby"
	"github.com/wlmsim/wlmsim/sim/internal/player/load"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// MaxInFlight is how many concurrent requests a [Driver] sends for its open loads, which are those that send at a
// rate without waiting for responses. Further requests wait.
const MaxInFlight = 4096

// minRound is the minimum length of a round. A [Driver] plays all loads of its file once per round.
const minRound = time.Second

// maxLateness is how far an open load may fall behind its schedule. Beyond that, it skips the searches that are
// overdue, unless it is late because its requests had to wait for the limit [MaxInFlight].
const maxLateness = time.Second

// DriverConfig configures the load on a live cluster.
type DriverConfig struct {
	File     *scenario.File    // the scenario, with its defaults filled in
	URLs     map[string]string // HTTP URL of each node that the loads use, by node name
	Groups   map[string]string // IDs of the file's groups, by name
	Seed     uint64            // seed for the first time that the loads are played; incremented for each repetition
	Client   *http.Client      // the client for all searches; it should keep enough idle connections
	Password string            // the password that all users share, or an admin's, if the nodes require one
	User     string            // login name; default: [Admin]
}

// Admin is the default user name for searches that name no user, if the nodes require a password.
const Admin = "admin"

// Driver sends the loads of a scenario file over HTTP, in real time. When all loads have ended,
// they start again.
type Driver struct {
	file    *scenario.File
	running sync.WaitGroup
	loads   []*load.Runner // in file order
	slots   chan struct{}  // one item for each request in flight that counts against [MaxInFlight]
}

// LoadCounts counts the searches of a load, and how they ended for the client. A
// search that is retried has several attempts.
type LoadCounts struct {
	Name      string
	Sent      uint64
	Attempts  uint64
	Completed uint64
	Throttled uint64 // rejected by the limit of their group
	Failed    uint64
	Gone      uint64 // canceled by the client
	Skipped   uint64 // requests that were never sent, because the load had fallen over a second behind its schedule
}

// Drive starts the loads. They run until ctx ends.
func Drive(ctx context.Context, c DriverConfig) *Driver {
	d := &Driver{file: c.File, slots: make(chan struct{}, MaxInFlight)}
	client := &load.Client{HTTP: c.Client, URLs: c.URLs, User: cmp.Or(c.User, Admin), Password: c.Password}
	began := time.Now()
	round := max(minRound, load.End(c.File))
	planner := load.NewPlanner(c.File)
	for i := range c.File.Load {
		sender := load.Sender{Context: ctx, Attempt: func(ctx context.Context, r *load.Request) load.Response {
			return client.Do(ctx, r.Node(), r.Encode(c.Groups[r.Group])).Response()
		}}
		runner := &load.Runner{
			NewSender:   func(throttleby.Principal) load.Sender { return sender },
			RealTime:    true,
			Slots:       d.slots,
			MaxLateness: maxLateness,
		}
		runner.Tally.CountOnly = true
		d.loads = append(d.loads, runner)
		d.running.Go(func() {
			defer runner.Wait()
			for n := 0; ctx.Err() == nil; n++ {
				start := time.Duration(n) * round
				runner.Run(ctx, planner.Plan(i, c.Seed+uint64(n), start), began.Add(start))
			}
		})
	}
	return d
}

// Wait waits until all loads have ended.
func (d *Driver) Wait() { d.running.Wait() }

// Counts returns the counts of every load, in the order of the file.
func (d *Driver) Counts() []LoadCounts {
	var all []LoadCounts
	for i, l := range d.loads {
		m := l.Tally.Metrics()
		all = append(all, LoadCounts{
			Name: d.file.Load[i].Name, Sent: uint64(m.Sent), Attempts: uint64(m.Attempts),
			Completed: uint64(m.Served), Throttled: uint64(m.Refused), Failed: uint64(m.Failed), Gone: uint64(m.GaveUp),
			Skipped: l.Skipped.Load(),
		})
	}
	return all
}
