package simtest_test

import (
	"context"
	"errors"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/applier"
	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/interleave"
	"github.com/wlmsim/wlmsim/sim/simtest"
	"github.com/wlmsim/wlmsim/wlm"
)

// acquireFunc is a limiter.
type acquireFunc func(wlm.Bucket) (release func(), ok bool)

func (f acquireFunc) Acquire(_ context.Context, b wlm.Bucket, _ int) (func(), bool) { return f(b) }

func grantsAll() acquireFunc { return func(wlm.Bucket) (func(), bool) { return nil, true } }

// neverReleases grants one permit for each bucket.
func neverReleases() acquireFunc {
	var taken sync.Map
	return func(b wlm.Bucket) (func(), bool) {
		_, was := taken.LoadOrStore(b, true)
		return nil, !was
	}
}

func limitedBy(by string, limiter func() acquireFunc) simtest.Options {
	return simtest.Options{
		Scenario: "{users: {alice: [ops], bob: [ops]}, groups: {g: {node_limit: 1, by: " + by + "}}}",
		Plugin:   func(context.Context, string) simtest.Plugin { return simtest.Plugin{Limiter: limiter()} },
	}
}

// sendAs sends one search for each user, each after the one before has got its permit.
func sendAs(search func(simtest.Search) *simtest.PendingSearch, users ...string) {
	var last *simtest.PendingSearch
	for _, user := range users {
		last = search(simtest.Search{Group: "g", User: user, Takes: time.Second})
		last.AwaitRunning()
	}
	last.Wait()
}

var wlmsimLine = regexp.MustCompile(`(simtest/(node|run|plugin|cluster|search)|world/\w+)\.go:\d+`)

func TestFailureBeginsWithTheInvariantInTheTestsNames(t *testing.T) {
	const over = `^invariant permits_bounded failed: .*:\n\t\tsearch `
	for _, row := range []struct {
		name, by, profile string
		limiter           func() acquireFunc
		users             []string
		want              string
	}{
		{"user", "username", "", grantsAll, []string{"bob", "alice", "alice"}, over + `"search-3" \(group g, user "alice", node m1\) .* to 2, although the limit is 1`},
		{"role of two users", "role", "", grantsAll, []string{"alice", "bob"}, over + `"search-2" \(group g, role "ops", node m1\) `},
		{"whole group", "group", "", grantsAll, []string{"alice", "bob"}, over + `"search-2" \(group g, node m1\) `},
		{"odd name", "username", "", grantsAll, []string{`%s "é"`, `%s "é"`}, over + `\S+ \(group g, user "%s \\"é\\"", node`},
		{"name like a hash", "username", "", grantsAll, []string{"d4283c12ab2a8884", "d4283c12ab2a8884"}, over + `\S+ \(group g, user "d4283c12ab2a8884", `},
		{"merged users", "username", "submitted", grantsAll, []string{"a,b", "a,c"}, over + `\S+ \(group g, users ("a,b", "a,c"|"a,c", "a,b"), node`},
		{"lost permit", "username", "", neverReleases, []string{"alice"}, `^invariant permits_return failed: .*\s+after the last search .* for group g, user "alice", `},
	} {
		o := limitedBy(row.by, row.limiter)
		o.Profile = row.profile
		requireReport := func(t *testing.T, text string) {
			require.Regexp(t, row.want, text)
			require.NotContains(t, text, "not checked")
			require.NotRegexp(t, wlmsimLine, text)
		}
		t.Run(row.name+"/Run", func(t *testing.T) {
			r, _ := recorded(o, func(c *simtest.Cluster) { sendAs(c.Search, row.users...) })
			requireReport(t, r.text.String()+r.log.String())
		})
		t.Run(row.name+"/Node", func(t *testing.T) {
			text := interleaved(t, few, o, func(_ testing.TB, n *simtest.SingleNode) { sendAs(n.Search, row.users...) })
			requireReport(t, text)
			require.Regexp(t, `serves search "search-1", sent at\s+simtest/first_line_test.go:\d+\n`, text)
		})
	}
}

func TestFailureEscapesControlCharactersInAGroupsName(t *testing.T) {
	const name, quoted = "a\x1b[2J\nb", `"a\x1b[2J\nb"`
	const groups = "groups: {" + quoted + ": {node_limit: 1}}\n"
	o := limitedBy("group", grantsAll)
	o.Scenario = groups
	search := simtest.Search{Group: name, Takes: time.Second}
	requireEscaped := func(text string) {
		require.Contains(t, text, "group "+quoted)
		require.NotContains(t, text, "\x1b")
	}

	r, _ := recorded(o, func(c *simtest.Cluster) {
		c.PutGroup("m1", simtest.Group{Name: name, NodeLimit: 1}).Wait()
		c.Search(search)
		c.Search(search).Wait()
		c.Begin("delete_group: " + quoted)
		c.Begin("delete_group: " + quoted)
	})
	requireEscaped(r.text.String() + r.log.String())

	requireEscaped(interleaved(t, few, o, func(_ testing.TB, n *simtest.SingleNode) {
		n.Search(search)
		n.Search(search)
	}))

	r, _ = exploredBy(simtest.Exploration{Failures: t.TempDir(), FailOnExpectedFailure: true, Preemptions: new(0), Scenario: `
		switches: {principal_join: comma}
		groups: {` + quoted + `: {node_limit: 1, by: username}}
		explore:
		  node: m1
		  actors:
		    one: [{search: a, group: ` + quoted + `, user: "a,b"}, {search: b, group: ` + quoted + `, user: "a,c"}]
		`, Profile: "reviewed"})
	requireEscaped(r.text.String() + r.log.String())
}

func TestExplorationBeginsWithTheInvariantInTheTestsNames(t *testing.T) {
	r, _ := exploredBy(simtest.Exploration{Failures: t.TempDir(), FailOnExpectedFailure: true, Preemptions: new(0), Scenario: `
		profile: reviewed
		switches: {principal_join: comma}
		groups: {g: {node_limit: 1, by: username}}
		explore:
		  node: m1
		  actors:
		    one: [{search: first, group: g, user: "a,b"}, {search: second, group: g, user: "a,c"}]
		`})
	require.Regexp(t, `^invariant buckets_distinct had an expected failure: .*\s+search "second" \(group g, node m1\) has the username "a,c", `+
		`but counted against the limit of "a,b"\n\t\tknown bug: the node splits a name at a comma\n`, r.text.String())
	require.Regexp(t, `\n\tsimtest: the exploration had an expected failure, which fails the test because FailOnExpectedFailure is set\n\texplored: the only schedule`, r.text.String())
}

// The starts of many searches from one line are a loop, of which the table omits the middle.
func TestTableNamesASearchWhoseStartIsOmitted(t *testing.T) {
	o := limitedBy("username", func() acquireFunc {
		return func(b wlm.Bucket) (func(), bool) {
			if b.Principal == "17" {
				time.Sleep(time.Millisecond)
			}
			return nil, false
		}
	})
	text := interleaved(t, interleave.Options{}, o, func(t testing.TB, n *simtest.SingleNode) {
		for i := range 30 {
			n.Search(simtest.Search{Group: "g", User: strconv.Itoa(i + 1)})
		}
		time.Sleep(time.Second)
		t.Fail()
	})
	require.Regexp(t, `wakes from time.Sleep at \S+ \(in Acquire\) \(search-17\)\n`, text)
}

func TestRunThatFailsAnAssertionLogsNoUncheckedInvariants(t *testing.T) {
	r, _ := recorded(withOneSlot(func() {}), func(c *simtest.Cluster) {
		c.Search(slow).Wait()
		c.Expect("1 == 2")
	})
	require.Contains(t, r.text.String(), "expectation failed")
	require.NotContains(t, r.log.String(), "not checked")
}

func TestNodeReportShowsOnlyTheUsersLines(t *testing.T) {
	failingListener := simtest.Options{Plugin: func(context.Context, string) simtest.Plugin {
		change := func(_, next *cluster.State) error {
			if len(next.Groups()) > 0 {
				return errors.New("no room")
			}
			return nil
		}
		return simtest.Plugin{Listeners: []applier.Listener{{Name: "mine", Change: change}}}
	}}
	panics := func() acquireFunc { return func(wlm.Bucket) (func(), bool) { panic("broken") } }
	panicsInRelease := func() acquireFunc {
		return func(wlm.Bucket) (func(), bool) { return func() { panic("broken") }, true }
	}
	const here = ` at simtest/first_line_test.go:\d+`

	for _, row := range []struct {
		name string
		o    simtest.Options
		body func(testing.TB, *simtest.SingleNode)
		want string
	}{
		{"assertion", limitedBy("group", grantsAll), func(t testing.TB, n *simtest.SingleNode) {
			sendAs(n.Search, "alice", "bob")
			t.Error("mine")
		}, `^failed assertion: in the test body,` + here + `: mine\n`},
		{"invalid call", simtest.Options{}, func(_ testing.TB, n *simtest.SingleNode) {
			n.Search(simtest.Search{Via: "nobody"})
		}, `^failed assertion: in the test body,` + here + `: simtest: `},
		{"listener", failingListener, func(_ testing.TB, n *simtest.SingleNode) {
			n.Ask("put_group: late")
		}, `^listener mine failed: .*no room\n`},
		{"listener and Fatal", failingListener, func(t testing.TB, n *simtest.SingleNode) {
			n.Ask("put_group: late")
			t.Fatal("mine")
		}, `(?s)^failed assertion: in the test body,` + here + `: mine\n.*in the test body: simtest: listener mine failed`},
		{"panic", limitedBy("group", panics), func(_ testing.TB, n *simtest.SingleNode) {
			n.Ask("search: mine, group: g")
		}, `(?s)^invariant no_panic failed: .*serves search "mine", sent` + here + `.*g\d+ \(mine\): simtest: invariant no_panic`},
		{"several invariants", limitedBy("group", panicsInRelease), twoSearches,
			`(?s)^invariant no_panic failed: .*\n\tinvariant permits_bounded failed: .*\n\tinvariant permits_return failed: `},
	} {
		t.Run(row.name, func(t *testing.T) {
			text := interleaved(t, few, row.o, row.body)
			require.Regexp(t, row.want, text)
			require.NotContains(t, text, "not checked")
			require.NotRegexp(t, wlmsimLine, text)
		})
	}
}

// The cleanups of these bodies run after the node's. The first lets a deadlocked schedule end.
func TestNodeReportOfAFailureAfterTheBody(t *testing.T) {
	needOverlay(t)
	for _, row := range []struct {
		name    string
		options func(testing.TB) simtest.Options
		want    string
	}{
		{"deadlock", func(t testing.TB) simtest.Options {
			ended := make(chan struct{})
			t.Cleanup(func() { close(ended) })
			return withOneSlot(func() { <-ended })
		}, `(?s)^deadlock: .*body is blocked in the cleanup of simtest.Node\n.*g\d+ \(search-1\), g\d+ \(search-2\) are blocked in channel receive`},
		{"assertion", func(t testing.TB) simtest.Options {
			t.Cleanup(func() { t.Error("late") })
			return withOneSlot(func() {})
		}, `^failed assertion: in the test body, at simtest/first_line_test.go:\d+: late\n`},
	} {
		t.Run(row.name, func(t *testing.T) {
			f := &fatal{TB: t}
			var test sync.WaitGroup
			test.Go(func() {
				interleave.Test(f, few, func(t testing.TB) { twoSearches(t, simtest.Node(t, row.options(t))) })
			})
			test.Wait()
			require.Regexp(t, row.want, f.text)
			require.NotContains(t, f.text, "not checked")
			require.NotRegexp(t, wlmsimLine, f.text)
		})
	}
}

// The limiter takes another lock for alice than for bob, so the table shows whether a goroutine has the right name.
func TestTableNamesTheSearchOfEachGoroutine(t *testing.T) {
	o := limitedBy("username", func() acquireFunc {
		var mu sync.RWMutex
		return func(b wlm.Bucket) (func(), bool) {
			if b.Principal == "alice" {
				mu.RLock()
				defer mu.RUnlock()
			} else {
				mu.Lock()
				defer mu.Unlock()
			}
			return nil, true
		}
	})
	text := interleaved(t, interleave.Options{}, o, func(_ testing.TB, n *simtest.SingleNode) {
		var clients sync.WaitGroup
		for _, user := range []string{"alice", "bob"} {
			clients.Go(func() { n.Search(simtest.Search{Group: "g", User: user, ID: "of-" + user}).Wait() })
		}
		clients.Wait()
	})
	lane := func(operation string) int {
		row := regexp.MustCompile(`.*●.*` + operation).FindString(text)
		require.NotEmpty(t, row, "%s in:\n%s", operation, text)
		return strings.Index(row, "●")
	}
	require.Equal(t, lane("RWMutex.RLock"), lane(`serves search "of-alice"`), text)
	require.Equal(t, lane("RWMutex.Lock"), lane(`serves search "of-bob"`), text)
	require.NotEqual(t, lane(`serves search "of-alice"`), lane(`serves search "of-bob"`), text)
}
