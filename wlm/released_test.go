package wlm_test

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/wlm"
)

// node is a throttle and the state that it has applied.
type node struct {
	t     *testing.T
	th    *wlm.Throttle
	state *cluster.State
	steps []probe.Step
}

func newNode(t *testing.T, switches wlm.Switches, groups ...cluster.Group) *node {
	t.Helper()
	n := &node{t: t, state: written(t, switches, groups...)}
	n.th = throttle(t, wlm.Config{Switches: switches, Probe: probe.New("n1", probe.HookFunc(func(e probe.Event) { n.steps = append(n.steps, e.Step) }))}, n.state)
	n.steps = nil
	return n
}

// search starts a search and returns the outcome: "permit", "no permit" or "429",
// with "+" if it was counted.
func (n *node) search(ctx context.Context, group string, parent *wlm.Permit) (string, *wlm.Permit) {
	n.t.Helper()
	p := new(wlm.Permit)
	err := n.th.Admit(ctx, n.state, group, "search", parent, p)
	outcome := "no permit"
	switch {
	case err != nil:
		require.Equal(n.t, cluster.TooMany, cluster.KindOf(err))
		outcome = "429"
	case p.Held():
		outcome = "permit"
	}
	if p.Counted() {
		outcome += "+"
	}
	return outcome, p
}

func (n *node) expect(want string, ctx context.Context, group string, parent *wlm.Permit) *wlm.Permit {
	n.t.Helper()
	got, p := n.search(ctx, group, parent)
	require.Equal(n.t, want, got)
	return p
}

func (n *node) throttled(group string) (throttled, would uint64) {
	n.t.Helper()
	s := stats(n.t, n.th, group)
	if s.WouldThrottle != nil {
		would = *s.WouldThrottle
	}
	return s.Throttled, would
}

func in(mode cluster.ResiliencyMode, g cluster.Group) cluster.Group {
	g.ResiliencyMode = mode
	return g
}

func free(name string) cluster.Group {
	g := group(name, cluster.ByGroup, 1)
	g.Throttling = nil
	return g
}

var nobody = context.Background()

// Guards against a nested search that is throttled by its own parent.
func TestACountedParentExemptsItsSearches(t *testing.T) {
	n := newNode(t, of(t, wlm.Profile310), group("g", cluster.ByGroup, 1), group("full", cluster.ByUsername, 1))
	parent := n.expect("permit+", nobody, "g", nil)
	child := n.expect("no permit+", nobody, "g", parent)
	n.expect("no permit+", nobody, "g", child) // and the next level
	n.expect("429", nobody, "g", nil)
	n.expect("permit+", user("alice"), "full", nil)
	n.expect("no permit+", user("alice"), "full", parent) // even if its own bucket is full
	n.expect("no permit", nobody, "full", parent)         // without a user it is not even counted
	require.Equal(t, []wlm.GroupPermits{{Group: "full", Buckets: 1, Held: 1}, {Group: "g", Buckets: 1, Held: 1}}, n.th.Permits())
	require.False(t, child.Release())
	require.True(t, parent.Release())
	n.expect("no permit+", nobody, "g", parent) // also after the parent's release
	n.expect("permit+", nobody, "g", nil)
}

// TestAParentThatWasNotCountedExemptsNothing: the parent had no limit, or it was
// rejected.
func TestAParentThatWasNotCountedExemptsNothing(t *testing.T) {
	n := newNode(t, of(t, wlm.Profile310), group("g", cluster.ByGroup, 1), group("u", cluster.ByUsername, 1), free("free"))
	for name, parent := range map[string]*wlm.Permit{
		"no parent":                nil,
		"a search of no group":     n.expect("no permit", nobody, "", nil),
		"a group without a limit":  n.expect("no permit", nobody, "free", nil),
		"a group that is not here": n.expect("no permit", nobody, "gone", nil),
		"nobody, by user":          n.expect("no permit", nobody, "u", nil),
		"an unused permit":         new(wlm.Permit),
	} {
		t.Run(name, func(t *testing.T) {
			p := n.expect("permit+", nobody, "g", parent)
			refused := n.expect("429", nobody, "g", parent)
			n.expect("429", nobody, "g", refused)
			require.True(t, p.Release())
		})
	}
}

// TestTheLimitIsCheckedBeforeTheParent: a search without a limit is not counted,
// even if its parent was. Nor is one of an invalid group, or without a user where the
// limit is by user.
func TestTheLimitIsCheckedBeforeTheParent(t *testing.T) {
	switches := of(t, wlm.Profile310)
	n := newNode(t, switches, group("g", cluster.ByGroup, 1), group("u", cluster.ByUsername, 1), free("free"))
	odd, zero := group("odd", cluster.ByGroup, 1), group("zero", cluster.ByGroup, 0)
	odd.Throttling = &cluster.Throttling{By: cluster.ByGroup, NodeLimit: new(int64(1))} // an explicit group
	zero.Throttling = &cluster.Throttling{NodeLimit: new(int64(0))}
	n.state = apply(t, n.state, &cluster.CreateGroup{Group: odd}, &cluster.CreateGroup{Group: zero})
	require.NoError(t, n.th.ApplySettings(n.state, n.state))
	parent := n.expect("permit+", nobody, "g", nil)

	n.expect("no permit", nobody, "", parent)
	n.expect("no permit", nobody, "gone", parent)
	n.expect("no permit", nobody, "free", parent)
	n.expect("no permit", nobody, "zero", parent)
	n.expect("no permit", nobody, "odd", parent)
	n.expect("no permit", nobody, "u", parent)
	n.expect("no permit", nobody, "odd", nil)

	off := apply(t, n.state, setMode(cluster.MonitorOnly))
	require.NoError(t, n.th.ApplySettings(n.state, off))
	n.expect("no permit", nobody, "g", parent)
}

// TestAStoredFormOfAnotherProfileIsNotThrottled, and the node logs a warning.
func TestAStoredFormOfAnotherProfileIsNotThrottled(t *testing.T) {
	for _, row := range []struct {
		profile string
		stored  cluster.Throttling
		fault   string
	}{
		{wlm.ProfileReviewed, cluster.Throttling{By: cluster.ByUsername, SharedLimit: new(int64(1))}, "Unknown throttle setting: shared_limit"},
		{wlm.Profile310, cluster.Throttling{By: cluster.ByGroup, NodeLimit: new(int64(1))}, "must be one of [username, role]"},
		{wlm.ProfileSubmitted, cluster.Throttling{By: cluster.ByUsername, NodeLimit: new(int64(1))}, "Unknown throttle setting: by"},
		{wlm.ProfileSubmitted, cluster.Throttling{NodeLimit: new(int64(1))}, "throttling.attribute is required"},
	} {
		g := group("g", cluster.ByGroup, 1)
		g.Throttling = &row.stored
		s := inState(t, g)
		logged := &recorder{}
		th := throttle(t, wlm.Config{Switches: of(t, row.profile), Log: slog.New(logged)}, s)
		require.Equal(t, map[string]int{"g": 1}, logged.groups())
		require.Contains(t, logged.text(), row.fault)
		for range 2 {
			got, _ := admit(t, th, user("alice"), s, "g")
			require.Equal(t, "no permit", got)
		}
	}
}

// TestNestedSearchesAreChargedInTheEarlierProfiles: at the limit, a search causes the rejection of
// its own nested search.
func TestNestedSearchesAreChargedInTheEarlierProfiles(t *testing.T) {
	for _, profile := range []string{wlm.ProfileReviewed, wlm.ProfileSubmitted} {
		n := newNode(t, of(t, profile), group("g", cluster.ByGroup, 1))
		parent := n.expect("permit+", nobody, "g", nil)
		n.expect("429", nobody, "g", parent)
		throttled, _ := n.throttled("g")
		require.EqualValues(t, 1, throttled)
		require.True(t, parent.Release())
		require.Empty(t, n.th.Permits())
	}
}

func TestAMonitorGroupIsObserved(t *testing.T) {
	n := newNode(t, of(t, wlm.Profile310), in(cluster.Monitor, group("g", cluster.ByGroup, 1)))
	parent := n.expect("permit+", nobody, "g", nil)
	n.steps = nil
	over := n.expect("no permit+", nobody, "g", nil)
	require.Equal(t, []probe.Step{probe.AcquireBegin, probe.Observed}, n.steps)
	require.False(t, over.Release())
	n.expect("no permit+", nobody, "g", over)   // a nested search is not counted again
	n.expect("no permit+", nobody, "g", parent) // nor is that of a search with a permit
	n.expect("no permit+", nobody, "g", nil)
	throttled, would := n.throttled("g")
	require.Equal(t, []uint64{0, 2}, []uint64{throttled, would})
	require.Equal(t, []wlm.GroupPermits{{Group: "g", Buckets: 1, Held: 1}}, n.th.Permits())

	// The searches over the limit hold no permits, so they do not count when the
	// group rejects again.
	n.state = apply(t, n.state, &cluster.UpdateGroup{Name: "g", ResiliencyMode: cluster.Enforced, Form: cluster.KeyBy})
	n.expect("429", nobody, "g", nil)
	require.True(t, parent.Release())
	n.expect("permit+", nobody, "g", nil)
	throttled, would = n.throttled("g")
	require.Equal(t, []uint64{1, 2}, []uint64{throttled, would})
}

// TestTheOtherModesReject and leave total_would_throttle at 0.
func TestTheOtherModesReject(t *testing.T) {
	n := newNode(t, of(t, wlm.Profile310), in(cluster.Enforced, group("enforced", cluster.ByGroup, 1)), in(cluster.Soft, group("soft", cluster.ByGroup, 1)))
	for _, id := range []string{"enforced", "soft"} {
		n.expect("permit+", nobody, id, nil)
		n.expect("429", nobody, id, nil)
		throttled, would := n.throttled(id)
		require.Equal(t, []uint64{1, 0}, []uint64{throttled, would}, id)
	}
}

// TestMonitorRejectsInTheEarlierProfiles, whose statistics have no
// total_would_throttle.
func TestMonitorRejectsInTheEarlierProfiles(t *testing.T) {
	for _, profile := range []string{wlm.ProfileReviewed, wlm.ProfileSubmitted} {
		n := newNode(t, of(t, profile), in(cluster.Monitor, group("g", cluster.ByGroup, 1)))
		n.expect("permit+", nobody, "g", nil)
		n.expect("429", nobody, "g", nil)
		require.Nil(t, stats(t, n.th, "g").WouldThrottle)
	}
}

// TestAnObservationThatCannotBeCountedStillAdmits: the group has no counters yet,
// or the statistics sink is broken.
func TestAnObservationThatCannotBeCountedStillAdmits(t *testing.T) {
	switches := of(t, wlm.Profile310)
	switches.Gate = wlm.GateNone // or the search would not get that far
	state := written(t, switches, in(cluster.Monitor, group("late", cluster.ByGroup, 1)))
	broken := false
	th, err := wlm.New(wlm.Config{Switches: switches, CountFault: func(string) error {
		if broken {
			return errors.New("sink is closed")
		}
		return nil
	}})
	require.NoError(t, err)
	require.NoError(t, th.ApplySettings(cluster.Empty(), state))
	require.NoError(t, th.Admit(nobody, state, "late", "", nil, new(wlm.Permit)))
	var over wlm.Permit
	require.NoError(t, th.Admit(nobody, state, "late", "", nil, &over))
	require.True(t, over.Counted())
	require.Zero(t, *stats(t, th, cluster.DefaultGroupID).WouldThrottle)
	require.NoError(t, th.ClusterChanged(cluster.Empty(), state))
	broken = true
	require.NoError(t, th.Admit(nobody, state, "late", "", nil, &over))
	require.Zero(t, *stats(t, th, "late").WouldThrottle)
	broken = false
	require.NoError(t, th.Admit(nobody, state, "late", "", nil, &over))
	require.EqualValues(t, 1, *stats(t, th, "late").WouldThrottle)
}

// TestNextPagesOfAScroll need a permit under 3.10 only.
func TestNextPagesOfAScroll(t *testing.T) {
	for _, row := range []struct {
		profile, want string
	}{
		{wlm.ProfileSubmitted, "no permit"},
		{wlm.ProfileReviewed, "no permit"},
		{wlm.Profile310, "429"},
	} {
		t.Run(row.profile, func(t *testing.T) {
			n := newNode(t, of(t, row.profile), group("g", cluster.ByGroup, 1))
			held := n.expect("permit+", nobody, "g", nil)
			page := func() string {
				p := held // reused after another search
				if held.Held() {
					p = new(wlm.Permit)
				}
				if err := n.th.AdmitPage(nobody, n.state, "g", "page", p); err != nil {
					require.Equal(t, cluster.TooMany, cluster.KindOf(err))
					return "429"
				}
				if p.Held() {
					require.True(t, p.Release())
					return "permit"
				}
				require.False(t, p.Counted())
				return "no permit"
			}
			require.Equal(t, row.want, page())
			require.True(t, held.Release())
			require.Equal(t, strings.Replace(row.want, "429", "permit", 1), page())
			require.Empty(t, n.th.Permits())
		})
	}
}

// TestTheTextOfARejection: under 3.10 it contains the group, and the user or
// role.
func TestTheTextOfARejection(t *testing.T) {
	analytics := func(by cluster.Attribute, limit int64) cluster.Group {
		g := group("an-id", by, limit)
		g.Name = "analytics"
		return g
	}
	for _, row := range []struct {
		by   cluster.Attribute
		as   context.Context
		want string
	}{
		{cluster.ByGroup, user("alice"), "Request throttled: workload group [analytics] reached its per-node limit of 2 concurrent requests."},
		{cluster.ByUsername, user("alice"), "Request throttled: workload group [analytics] for username [alice] reached its per-node limit of 2 concurrent requests."},
		{cluster.ByRole, roles("readall", "all_access"), "Request throttled: workload group [analytics] for role [all_access] reached its per-node limit of 2 concurrent requests."},
	} {
		n := newNode(t, of(t, wlm.Profile310), analytics(row.by, 2))
		n.expect("permit+", row.as, "an-id", nil)
		n.expect("permit+", row.as, "an-id", nil)
		err := n.th.Admit(row.as, n.state, "an-id", "", nil, new(wlm.Permit))
		require.EqualError(t, err, row.want)
		require.EqualError(t, errors.Unwrap(err), row.want)
	}
	require.EqualError(t, &wlm.Rejection{Limit: 7}, "Node-level workload group throttle limit reached: 7 concurrent in-flight requests")
}

// TestTheSmallestRoleIsCharged, whatever the order of the roles.
func TestTheSmallestRoleIsCharged(t *testing.T) {
	n := newNode(t, of(t, wlm.Profile310), group("r", cluster.ByRole, 1))
	n.expect("permit+", roles("readall", "all_access"), "r", nil)
	n.expect("429", roles("all_access", "readall"), "r", nil)
	n.expect("429", roles("", "all_access", "zebra"), "r", nil)
	n.expect("permit+", roles("readall"), "r", nil)
	n.expect("no permit", user("all_access"), "r", nil)

	// In Java's order a pair of surrogates comes before U+E000 and all above.
	n.expect("permit+", roles("\ue000", "\U0001F40C"), "r", nil)
	n.expect("429", roles("\U0001F40C"), "r", nil)
	n.expect("permit+", roles("\ue000"), "r", nil)
}

// TestTheUnitSeparator: names with commas or a leading blank are safe. Names with
// a trailing blank or a U+001F are not.
func TestTheUnitSeparator(t *testing.T) {
	p := wlm.Principal{User: "a,b", Roles: []string{"x", "y"}}
	require.Equal(t, "username|a,b\x1frole|x\x1frole|y", wlm.Join(wlm.JoinUnitSeparator, p))
	for _, row := range []struct {
		as   wlm.Principal
		by   cluster.Attribute
		want string
	}{
		{p, cluster.ByUsername, "a,b"},
		{p, cluster.ByRole, "x"},
		{wlm.Principal{User: "alice "}, cluster.ByUsername, "alice"},
		{wlm.Principal{User: " alice"}, cluster.ByUsername, " alice"},
		{wlm.Principal{User: "   "}, cluster.ByUsername, ""},
		{wlm.Principal{User: "a\x1fb"}, cluster.ByUsername, "a"},
		{wlm.Principal{User: "b\x1fusername|a"}, cluster.ByUsername, "a"},
		{wlm.Principal{User: "username|a"}, cluster.ByUsername, "username|a"},
		{wlm.Principal{User: "role|x"}, cluster.ByRole, ""},
	} {
		require.Equal(t, row.want, wlm.Value(wlm.JoinUnitSeparator, wlm.RoleSmallest, row.as, row.by), "%q by %s", row.as, row.by)
	}
	refused, seconds := oneBucketEach(t, of(t, wlm.Profile310), cluster.ByUsername, user, separators())
	require.Equal(t, []string{"a "}, refused, "of the names with separators, one shares the bucket of another, a")
	require.Equal(t, len(separators()), seconds)
}

// TestWithoutAUsablePrincipalASearchIsAdmitted and not counted, so its nested
// searches are not exempt.
func TestWithoutAUsablePrincipalASearchIsAdmitted(t *testing.T) {
	for _, row := range []struct {
		name  string
		ctx   context.Context
		group string
	}{
		{"no principal, by user", nobody, "u"},
		{"no principal, by role", nobody, "r"},
		{"an empty principal", user(""), "u"},
		{"an empty role", roles(""), "r"},
		{"a role, by user", roles("ops"), "u"},
		{"a user, by role", user("alice"), "r"},
		{"blanks alone", user(" \t"), "u"},
	} {
		t.Run(row.name, func(t *testing.T) {
			n := newNode(t, of(t, wlm.Profile310), group("u", cluster.ByUsername, 1), group("r", cluster.ByRole, 1))
			for range 2 {
				got, _ := n.search(row.ctx, row.group, nil)
				require.Equal(t, "no permit", got)
			}
			require.Empty(t, n.th.Permits())
		})
	}
}

func TestTheHeaderOfAGroupSetTwice(t *testing.T) {
	for _, row := range []struct {
		profile, want string
	}{
		{wlm.ProfileSubmitted, ""},
		{wlm.ProfileReviewed, ""},
		{wlm.Profile310, "outer"},
	} {
		t.Run(row.profile, func(t *testing.T) {
			th, err := wlm.New(wlm.Config{Switches: of(t, row.profile)})
			require.NoError(t, err)
			for _, pair := range [][2]string{{"", ""}, {"outer", ""}, {"", "inner"}} {
				got, err := th.Tag(pair[0], pair[1])
				require.NoError(t, err)
				require.Equal(t, pair[0]+pair[1], got)
			}
			for _, inner := range []string{"inner", "outer"} {
				got, err := th.Tag("outer", inner)
				require.Equal(t, row.want, got)
				if row.want != "" {
					require.NoError(t, err)
					continue
				}
				require.EqualError(t, err, "value for key [workloadGroupId] already present")
				require.Equal(t, cluster.IllegalArgument, cluster.KindOf(err))
			}
		})
	}
}

func TestChangesWhileSearchesRun(t *testing.T) {
	for _, profile := range []string{wlm.ProfileReviewed, wlm.Profile310} {
		t.Run(profile, func(t *testing.T) {
			switches := of(t, profile)
			n := newNode(t, switches, group("g", cluster.ByGroup, 1))
			change := func(p cluster.ThrottlingPatch) {
				before := n.state
				n.state = apply(t, n.state, switches.DimensionKey.Update(cluster.UpdateGroup{Name: "g", Throttling: p}))
				require.NoError(t, n.th.ApplySettings(before, n.state))
				require.NoError(t, n.th.ClusterChanged(before, n.state))
			}
			old := n.expect("permit+", user("alice"), "g", nil)
			change(cluster.ThrottlingPatch{Attribute: cluster.Give(cluster.ByUsername)})
			fresh := n.expect("permit+", user("alice"), "g", nil) // new keys start from 0
			n.expect("429", user("alice"), "g", nil)
			require.Equal(t, []wlm.GroupPermits{{Group: "g", Buckets: 2, Held: 2}}, n.th.Permits())
			change(cluster.ThrottlingPatch{Clear: true})
			n.expect("no permit", user("alice"), "g", nil)
			change(cluster.ThrottlingPatch{Attribute: cluster.Give(cluster.ByUsername), NodeLimit: cluster.Give(int64(1))})
			n.expect("429", user("alice"), "g", nil) // permits of the same key still count
			require.True(t, fresh.Release())
			n.expect("permit+", user("alice"), "g", nil).Release()

			before := n.state
			n.state = apply(t, n.state, setMode(cluster.Disabled))
			require.NoError(t, n.th.ApplySettings(before, n.state))
			n.expect("no permit", user("alice"), "g", nil)
			before, n.state = n.state, apply(t, n.state, setMode(cluster.Enabled), &cluster.DeleteGroup{Name: "g"})
			require.NoError(t, n.th.ApplySettings(before, n.state))
			n.expect("no permit", user("alice"), "g", nil)
			require.True(t, old.Release(), "releases still work when the group is gone")
			require.Empty(t, n.th.Permits())
		})
	}
}

// TestUserInfoIsReadByTheRulesOfThePlugin: only '|' is unescaped,
// commas always separate roles.
func TestUserInfoIsReadByTheRulesOfThePlugin(t *testing.T) {
	for _, row := range []struct {
		info string
		want wlm.Principal
		err  string
	}{
		{"alice", wlm.Principal{User: "alice"}, ""},
		{"alice|backend1,backend2|role1,role2|tenant", wlm.Principal{User: "alice", Roles: []string{"role1", "role2"}}, ""},
		{"alice||role1", wlm.Principal{User: "alice", Roles: []string{"role1"}}, ""},
		{"alice|||", wlm.Principal{User: "alice"}, ""},
		{`a\|b||x\|y,z`, wlm.Principal{User: "a|b", Roles: []string{"x|y", "z"}}, ""},
		{`a\\|b|c`, wlm.Principal{User: `a\|b`}, ""},
		{`CORP\\bob`, wlm.Principal{User: `CORP\\bob`}, ""},
		{`a\b\`, wlm.Principal{User: `a\b\`}, ""},
		{"a b, c ||r", wlm.Principal{User: "a b, c ", Roles: []string{"r"}}, ""},
		{"", wlm.Principal{}, "user info has no name"},
		{"||role1", wlm.Principal{}, "user info has no name"},
		{"a|||||||h", wlm.Principal{User: "a"}, ""},
		{"a||||||||i", wlm.Principal{}, "user info has 9 fields: the maximum is 8"},
	} {
		got, err := wlm.ExtractPrincipal(row.info)
		if row.err != "" {
			require.EqualError(t, err, row.err, row.info)
		} else {
			require.NoError(t, err, row.info)
		}
		require.Equal(t, row.want, got, row.info)
	}
}

// userInfo writes a principal as the plugin does.
func userInfo(p wlm.Principal) string {
	escape := strings.NewReplacer(`|`, `\|`)
	return escape.Replace(p.User) + "||" + escape.Replace(strings.Join(p.Roles, ","))
}

// FuzzUserInfoPrintsAsItParses: pipes and backslashes survive in names and roles,
// commas only in names. A backslash at the end of a name escapes the separator.
func FuzzUserInfoPrintsAsItParses(f *testing.F) {
	for _, name := range append(separators(), lookalikes()...) {
		f.Add(name, "x", name)
	}
	f.Fuzz(func(t *testing.T, name, first, second string) {
		if name == "" || first == "" || strings.Contains(first+second, ",") || strings.HasSuffix(name, `\`) {
			return
		}
		want := wlm.Principal{User: name, Roles: []string{first, second}}
		got, err := wlm.ExtractPrincipal(userInfo(want))
		require.NoError(t, err)
		require.Equal(t, want, got)
	})
}

// Guards against errors on untagged requests. A search, a scroll page and a nested search, without
// a group and a user.
func TestSearchesThatSkipTaggingAreCountedOnTheDefault(t *testing.T) {
	const each = 1_000
	for _, profile := range wlm.Profiles() {
		switches := of(t, profile)
		s := written(t, switches, group("g", cluster.ByGroup, 1), group("u", cluster.ByUsername, 1))
		logged := &recorder{}
		th := throttle(t, wlm.Config{Switches: switches, Log: slog.New(logged)}, s)
		var parent wlm.Permit
		for _, admit := range []func(id string, p *wlm.Permit) error{
			func(id string, p *wlm.Permit) error { return th.Admit(nobody, s, id, "search", nil, p) },
			func(id string, p *wlm.Permit) error { return th.AdmitPage(nobody, s, id, "page", p) },
			func(id string, p *wlm.Permit) error { return th.Admit(nobody, s, id, "inner", &parent, p) },
		} {
			for _, id := range []string{"", cluster.DefaultGroupID} {
				for range each {
					var p wlm.Permit
					require.NoError(t, admit(id, &p))
					require.False(t, p.Release())
					th.Completed(id)
				}
			}
			require.NoError(t, admit("u", new(wlm.Permit))) // a group by user, and nobody
		}
		all, err := th.Stats(nil)
		require.NoError(t, err)
		require.Len(t, all, 3)
		require.EqualValues(t, 6*each, all[0].Completions)
		require.Empty(t, logged.text(), profile)
		require.Empty(t, th.Permits())
	}
}
