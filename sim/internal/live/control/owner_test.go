package control

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

func TestOwnerIsThatOfTheChargedName(t *testing.T) {
	owners := []string{"d1", "d2", "d3", "d4", "d5"}
	status := &Status{Nodes: []NodeStatus{{Report: &Report{
		Owners: owners,
		Groups: []Group{{ID: "id", Name: "g", By: "username", SharedLimit: 1}},
	}}}}
	for _, test := range []struct {
		join          wlm.PrincipalJoin
		name, charged string
	}{
		{wlm.JoinUnitSeparator, "carol ", "carol"},
		{wlm.JoinUnitSeparator, "smith, ann", "smith, ann"},
		{wlm.JoinComma, "dave  ", "dave"},
		{wlm.JoinComma, "smith, ann", "smith"},
		{wlm.JoinEscaped, "carol ", "carol "},
	} {
		owner, err := status.ownerOf(scenario.SharedBucket{Group: "g", Principal: test.name}, wlm.Switches{PrincipalJoin: test.join})
		require.NoError(t, err)
		require.Equal(t, wlm.OwnerOf("id:username:"+test.charged, owners), owner, "%q under %s", test.name, test.join)
	}
}
