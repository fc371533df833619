package check_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// look returns the events of a search that looks for a permit in a bucket.
func look(search, user string, roles []string, attribute string, b uint64, more ...func(*history.Event)) []history.Event {
	begin := at(probe.AcquireBegin, search, append(more, bucket(b), detail(attribute))...)
	ask := sent(search)
	ask.Node, ask.Detail = begin.Node, history.PrincipalKey(user, roles)
	end := answered(search, 200)
	end.Node = begin.Node
	return []history.Event{ask, begin, end}
}

// nested returns the events of a search that starts another one, which looks for a
// permit in a bucket.
func nested(outer, inner string, b uint64) []history.Event {
	ask := sent(outer)
	ask.Detail = history.PrincipalKey("bob", nil)
	return []history.Event{ask, at(probe.AcquireBegin, inner, bucket(b), detail("username")), answered(outer, 200)}
}

func TestBucketsDistinct(t *testing.T) {
	const share = "two principals share a bucket: "
	const two = "one principal has two buckets: "
	ab, b := []string{"a", "b"}, []string{"b"}
	noted := sent("s")
	noted.Detail = ""
	testAll(t, scenario.BucketsDistinct, []testCase{
		{name: "one bucket each", events: events(look("s", "bob", nil, "username", 1), look("t", "Bob", nil, "username", 2), look("u", "bob", ab, "username", 1)), want: check.Passed},
		{name: "two principals with one bucket", events: events(look("s", "bob", nil, "username", 1), look("t", "bob,x", nil, "username", 1)), want: check.Failed, message: share},
		{name: "one principal with two buckets", events: events(look("s", "bob", nil, "username", 1), look("t", "bob", ab, "username", 2)), want: check.Failed, message: two},
		{name: "by role, the first one is charged", events: events(look("s", "bob", ab, "role", 1), look("t", "eve", []string{"", "a"}, "role", 1), look("u", "bob", b, "role", 2)), want: check.Passed},
		{name: "by role, shared", events: events(look("s", "bob", ab, "role", 1), look("t", "bob", b, "role", 1)), want: check.Failed, message: share},
		{name: "all of a group share", events: events(look("s", "bob", nil, "group", 1), look("t", "eve", nil, "group", 1), look("u", "", nil, "group", 1)), want: check.Passed},
		{name: "a group with two", events: events(look("s", "bob", nil, "group", 1), look("t", "bob", nil, "group", 2)), want: check.Failed, message: two},
		{name: "groups are apart", events: events(look("s", "bob", nil, "username", 1), look("t", "bob", nil, "username", 2, ofGroup("h"))), want: check.Passed},
		{name: "attributes are apart", events: events(look("s", "bob", nil, "username", 1), look("t", "bob", ab, "role", 2), look("u", "bob", nil, "group", 3)), want: check.Passed},
		{name: "nodes are apart", events: events(look("s", "bob", nil, "username", 1), look("t", "bob", nil, "username", 2, onNode("m2"))), want: check.Passed},
		{name: "incarnations are apart", events: events(look("s", "bob", nil, "username", 1), look("t", "bob", nil, "username", 2, inIncarnation(2))), want: check.Passed},
		{name: "a search without a principal", events: events(look("s", "", ab, "username", 1)), want: check.Failed, message: "a search without a principal was charged to a principal's bucket: "},
		{name: "an unknown principal", events: events(noted, at(probe.AcquireBegin, "s", bucket(1), detail("username"))), want: check.Inconclusive, message: `the principal of search "s" on node m1 is unknown`},
		{name: "a nested search has the outer one's principal", events: events(nested("s", "s/1", 1), look("t", "bob", nil, "username", 1)), want: check.Passed},
		{name: "a nested search of a nested one", events: events(nested("s", "s/1/2", 2), look("t", "bob", nil, "username", 1)), want: check.Failed, message: two},
		{name: "a name that only looks nested", events: events(nested("s", "s/01", 1)), want: check.Inconclusive, message: `the principal of search "s/01" on node m1 is unknown`},
		{name: "an unknown principal of a group that is throttled as a whole", events: events(at(probe.AcquireBegin, "s", bucket(1), detail("group"))), want: check.Passed},
		{name: "an unknown attribute", events: events(look("s", "bob", nil, "tenant", 1)), want: check.Inconclusive, message: `attribute "tenant" of search "s" on node m1 is unknown`},
	})
}

func TestBucketsDistinctIsInconclusiveBeyondMaxPrincipals(t *testing.T) {
	c := check.NewBucketsDistinct(2)
	for i, user := range []string{"a", "b", "a", "c"} {
		for _, e := range look(user, user, nil, "username", uint64(user[0])) {
			e.Seq = uint64(i)
			if e.Kind == history.RequestSent || e.Kind == history.RequestAnswered || e.Kind == string(probe.AcquireBegin) {
				c.Observe(&e)
			}
		}
	}
	r := c.Finish(&check.Facts{})
	require.Equal(t, check.Inconclusive, r.Verdict)
	require.Equal(t, "there are more than 2 per-principal buckets", r.Message)
}
