package check_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

func TestMessageNamesWhoHasRequestedAWronglySharedBucket(t *testing.T) {
	ofUsers := func(users ...string) (all []history.Event) {
		for _, user := range users {
			all = append(all, look("of-"+user, user, nil, "username", 7)...)
		}
		return all
	}
	const hash = `[^ ,]+`
	for _, row := range []struct {
		name     string
		requests []history.Event
		want     string
	}{
		{"three users", ofUsers("a", "b", "c", "b"), "group g, users " + hash + ", " + hash + ", " + hash},
		{"five users", ofUsers("a", "b", "c", "d", "e"), "group g, users " + hash + ", " + hash + ", " + hash + " and others"},
		{"a user and a role", events(ofUsers("a"), look("s", "b", []string{"a"}, "role", 7)),
			"group g, role " + hash + " and group g, user " + hash},
	} {
		set := check.NewSet(wlm.Switches{}, scenario.PermitsBounded, scenario.BucketsDistinct)
		observeAll(set, events(row.requests, acquired("over", 2, 1)))
		require.Regexp(t, `search "over" \(`+row.want+`, node m1\) `, set.Finish(&check.Facts{})[0].Message, row.name)
	}
}
