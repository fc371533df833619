package simtest_test

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/simtest"
)

// patient is a typical client: it retries after a 429, with exponential backoff up to
// five seconds and jitter.
type patient struct {
	client *http.Client
	draw   *rand.Rand
	user   string

	completed, refused int
}

func (p *patient) search(url, body string) error {
	for wait := 100 * time.Millisecond; ; wait = min(2*wait, 5*time.Second) {
		request, err := http.NewRequest("POST", url+"/logs/_search", strings.NewReader(body))
		if err != nil {
			return err
		}
		request.Header.Set("Content-Type", "application/json")
		request.SetBasicAuth(p.user, "any")
		response, err := p.client.Do(request)
		if err != nil {
			return err
		}
		response.Body.Close()
		switch response.StatusCode {
		case http.StatusOK:
			p.completed++
			return nil
		case http.StatusTooManyRequests:
			p.refused++
			time.Sleep(wait/2 + time.Duration(p.draw.Int64N(int64(wait/2))))
		default:
			return fmt.Errorf("status %d", response.StatusCode)
		}
	}
}

// Six clients of a user with a limit of two searches use a cluster for ten minutes. They
// back off after a 429, and none gives up.
func ExampleRun() {
	simtest.Run(simtest.Example("ExampleRun"), simtest.Options{Scenario: `
cluster: {managers: 1, data: 2}
groups: {nightly: {node_limit: 2, by: username}}
rules: {etl: {group: nightly, users: [etl]}}
`}, func(c *simtest.Cluster) {
		programs := make([]patient, 6)
		var running sync.WaitGroup
		for i := range programs {
			p := &programs[i]
			*p = patient{client: c.Client(), draw: rand.New(rand.NewPCG(1, uint64(i))), user: "etl"}
			running.Go(func() {
				for c.Now() < 10*time.Minute {
					if err := p.search(c.URL("m1"), `{"ext": {"wlmsim": {"service_time": "2s"}}}`); err != nil {
						fmt.Println(err)
						return
					}
				}
			})
		}
		running.Wait()

		completed, refused := 0, 0
		for i := range programs {
			completed += programs[i].completed
			refused += programs[i].refused
		}
		fmt.Println("ten minutes passed:", c.Now() > 10*time.Minute)
		fmt.Println("two searches of two seconds at a time, or nearly so:", completed > 540 && completed <= 610)
		fmt.Println("429s:", refused > 100, "all counted:", refused == c.Stats("m1", "nightly").TotalThrottled)
	})
	// Output:
	// ten minutes passed: true
	// two searches of two seconds at a time, or nearly so: true
	// 429s: true all counted: true
}

// Node d1 is held at the moment when it enforces a new group but has no counters for it,
// while a client sends a search.
func ExampleCluster_Hold() {
	const other = "groups: {other: {node_limit: 1}}" // the first limit of a cluster is late itself
	simtest.Run(simtest.Example("ExampleCluster_Hold"), simtest.Options{Scenario: other}, func(c *simtest.Cluster) {
		c.Hold("d1", probe.ApplierPublished, probe.Filter{})
		update := c.PutGroup("m1", simtest.Group{Name: "late", NodeLimit: 1})
		c.AwaitHeld("d1", probe.ApplierPublished, 1)

		first := c.Search(simtest.Search{Group: "late", Via: "d1", Takes: 5 * time.Second})
		first.AwaitRunning()
		second := c.Search(simtest.Search{Group: "late", Via: "d1"}).Wait()
		fmt.Println(second.Status, second.ErrorType)
		c.Expect("stats.d1.DEFAULT_WORKLOAD_GROUP.total_throttled == 0", "permits.d1.late.held == 1")

		c.Release("d1", probe.ApplierPublished)
		fmt.Println(update.Wait().Status, first.Wait().Status, first.Wait().Permit)
	})
	// Output:
	// 429 rejected_execution_exception
	// 200 200 true
}

// All orders of an update and two searches with up to one preemption are executed. A new group
// can throttle before its counters exist, and no rejection is counted on the default group.
func ExampleExplore() {
	result := simtest.Explore(simtest.Example("ExampleExplore"), simtest.Exploration{Scenario: `
groups: {other: {node_limit: 1}} # the first limit of a cluster is late itself
explore:
  node: m1
  preemptions: 1
  actors:
    update: [{put_group: late, node_limit: 1}]
    first:  [{search: first, group: late, hold: true}]
    second: [{search: second, group: late}]
  observe:
    second: second.status
    counted: stats.late.total_throttled
    default: stats.DEFAULT_WORKLOAD_GROUP.total_throttled
expect:
  - never: default > 0
  - sometimes: second == 429
`})

	fmt.Println("every order:", result.Exploration.Complete)
	for _, outcome := range result.Exploration.Outcomes {
		var seen []string
		for _, v := range outcome.Observed {
			seen = append(seen, fmt.Sprint(v.Name, " ", v.Value))
		}
		fmt.Println(strings.Join(seen, ", "))
	}
	// Unordered output:
	// every order: true
	// second 200, counted 0, default 0
	// second 200, counted 1, default 0
	// second 429, counted 0, default 0
	// second 429, counted 1, default 0
}
