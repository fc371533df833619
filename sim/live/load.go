package live

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/coordinator/rest"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/sim/world"
)

// MaxInFlight is how many searches of open loads a [Driver] sends at the same
// time. Further searches wait.
const MaxInFlight = 4096

// minRound is the minimum time between two starts of the loads.
const minRound = time.Second

// DriverConfig configures the load on a live cluster.
type DriverConfig struct {
	File     *scenario.File    // filled
	URLs     map[string]string // of the HTTP APIs of all nodes in the loads, by node name
	Groups   map[string]string // ids of the file's groups, by name
	Seed     uint64            // for the first round of the loads; incremented for each further round
	Client   *http.Client      // should keep enough idle connections
	Password string            // of all users, if the nodes ask for one
}

// Admin sends the searches without a user if the nodes ask for a password.
const Admin = "admin"

// Driver sends the loads of a scenario file over HTTP, in real time. When all
// have ended, they start again.
type Driver struct {
	config  DriverConfig
	slots   chan struct{} // contains a value for each running search of an open load
	running sync.WaitGroup
	loads   []*driven
	mu      sync.Mutex // guards the counts of the loads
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
}

// driven is a load with its counts.
type driven struct {
	spec   *scenario.Load
	counts LoadCounts
}

// Drive starts the loads. They run until ctx ends.
func Drive(ctx context.Context, c DriverConfig) *Driver {
	d := &Driver{config: c, slots: make(chan struct{}, MaxInFlight)}
	began := time.Now()
	for i := range c.File.Load {
		l := &driven{spec: &c.File.Load[i], counts: LoadCounts{Name: c.File.Load[i].Name}}
		d.loads = append(d.loads, l)
		d.running.Go(func() { d.rounds(ctx, l, began) })
	}
	return d
}

// Wait waits until all loads have ended.
func (d *Driver) Wait() { d.running.Wait() }

// Counts returns the counts of every load, in the order of the file.
func (d *Driver) Counts() []LoadCounts {
	d.mu.Lock()
	defer d.mu.Unlock()
	var all []LoadCounts
	for _, l := range d.loads {
		all = append(all, l.counts)
	}
	return all
}

func (d *Driver) count(n *uint64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	*n++
}

// round returns the time between two starts of the loads.
func (d *Driver) round() time.Duration {
	longest := minRound
	for _, l := range d.loads {
		end := time.Duration(l.spec.From + l.spec.For)
		if rows := d.config.File.Trace(l.spec.Name); len(rows) > 0 {
			end = time.Duration(l.spec.From) + rows[len(rows)-1].At
		}
		longest = max(longest, end)
	}
	return longest
}

// rounds repeats a load until ctx ends.
func (d *Driver) rounds(ctx context.Context, l *driven, began time.Time) {
	every := d.round()
	for n := 0; ctx.Err() == nil; n++ {
		start := began.Add(time.Duration(n)*every + time.Duration(l.spec.From))
		plan := world.NewPlan(d.config.File, l.spec, d.config.Seed+uint64(n))
		if !sleepUntil(ctx, start) {
			return
		}
		if l.spec.Clients > 0 {
			d.closed(ctx, l, plan, start)
		} else {
			d.open(ctx, l, plan, start)
		}
	}
}

// open sends searches at their planned times, without waiting for earlier answers.
func (d *Driver) open(ctx context.Context, l *driven, plan *world.Plan, start time.Time) {
	for s, more := plan.Next(); more; s, more = plan.Next() {
		if !sleepUntil(ctx, start.Add(s.At)) {
			return
		}
		select {
		case d.slots <- struct{}{}:
		case <-ctx.Done():
			return
		}
		d.running.Go(func() {
			d.request(ctx, l, plan, s)
			<-d.slots
		})
	}
}

// closed runs clients that each wait for an answer before they send the next search.
func (d *Driver) closed(ctx context.Context, l *driven, plan *world.Plan, start time.Time) {
	end := start.Add(time.Duration(l.spec.For))
	var clients sync.WaitGroup
	for client := range uint64(l.spec.Clients) {
		clients.Go(func() {
			for n := uint64(0); time.Now().Before(end) && ctx.Err() == nil; n++ {
				d.request(ctx, l, plan, plan.OfClient(client, n))
				sleepUntil(ctx, time.Now().Add(time.Duration(l.spec.Think)))
			}
		})
	}
	clients.Wait()
}

// request sends a search, with its retries, and counts the outcome.
func (d *Driver) request(ctx context.Context, l *driven, plan *world.Plan, s world.Planned) {
	d.count(&l.counts.Sent)
	if l.spec.CancelAfter > 0 {
		var stop context.CancelFunc
		ctx, stop = context.WithTimeout(ctx, time.Duration(l.spec.CancelAfter))
		defer stop()
	}
	for attempt := 1; ; attempt++ {
		d.count(&l.counts.Attempts)
		status, throttled := d.attempt(ctx, l.spec, s, plan.Node(s.Number, attempt))
		if ctx.Err() == nil && plan.Again(status, attempt) && sleepUntil(ctx, time.Now().Add(plan.Wait(s.Number, attempt))) {
			continue
		}
		switch {
		case ctx.Err() != nil:
			d.count(&l.counts.Gone)
		case status == http.StatusOK:
			d.count(&l.counts.Completed)
		case throttled:
			d.count(&l.counts.Throttled)
		default:
			d.count(&l.counts.Failed)
		}
		return
	}
}

// attempt sends a search to a node. It returns the status (0 without an answer)
// and whether the limit of the search's group rejected it.
func (d *Driver) attempt(ctx context.Context, spec *scenario.Load, s world.Planned, node string) (status int, throttled bool) {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, d.config.URLs[node]+searchPath(spec, s.Index), strings.NewReader(searchText(&s)))
	if err != nil {
		return 0, false
	}
	request.Header.Set("Content-Type", "application/json")
	if d.config.Password != "" {
		request.SetBasicAuth(Admin, d.config.Password)
	}
	if s.User != "" {
		request.Header.Set(rest.HeaderUser, url.PathEscape(s.User))
	}
	for _, role := range s.Roles {
		request.Header.Add(rest.HeaderRole, url.PathEscape(role))
	}
	if spec.Group != "" {
		request.Header.Set(rest.HeaderGroup, d.config.Groups[spec.Group])
	}
	answer, err := d.config.Client.Do(request)
	if err != nil {
		return 0, false
	}
	defer answer.Body.Close()
	var body struct{ Error struct{ Type cluster.Kind } }
	if answer.StatusCode == http.StatusTooManyRequests { // a data node with a full queue has this status too, but another type
		err = json.NewDecoder(answer.Body).Decode(&body)
	}
	if _, rest := io.Copy(io.Discard, answer.Body); err != nil || rest != nil {
		return 0, false
	}
	return answer.StatusCode, body.Error.Type == cluster.TooMany
}

func searchPath(spec *scenario.Load, index string) string {
	path := "/_search"
	if index != "" {
		path = "/" + url.PathEscape(index) + path
	}
	query := url.Values{}
	if spec.Timeout > 0 {
		query.Set("timeout", strconv.FormatInt(max(1, time.Duration(spec.Timeout).Milliseconds()), 10)+"ms")
	}
	if spec.AllowPartial != nil {
		query.Set("allow_partial_search_results", strconv.FormatBool(*spec.AllowPartial))
	}
	if len(query) > 0 {
		path += "?" + query.Encode()
	}
	return path
}

// searchText returns the body of a search. It contains the service time if the
// load defines one.
func searchText(s *world.Planned) string {
	text, t := "", s.Service
	switch {
	case s.ServiceTime >= 0:
		text = strconv.Quote(s.ServiceTime.String())
	case t.Distribution == cluster.Exponential:
		text = fmt.Sprintf(`{"exponential":{"mean":"%v"}}`, t.Mean)
	case t.Distribution == cluster.LogNormal:
		text = fmt.Sprintf(`{"lognormal":{"p50":"%v","p99":"%v"}}`, t.P50, t.P99)
	case t.Distribution == cluster.Pareto:
		text = fmt.Sprintf(`{"pareto":{"min":"%v","alpha":%v}}`, t.Min, t.Alpha)
	default:
		return "{}"
	}
	return `{"ext":{"wlmsim":{"service_time":` + text + `}}}`
}

// sleepUntil waits until a time, and returns false if ctx ends first.
func sleepUntil(ctx context.Context, at time.Time) bool {
	d := time.Until(at)
	if d <= 0 {
		return ctx.Err() == nil
	}
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
		return true
	case <-ctx.Done():
		return false
	}
}
