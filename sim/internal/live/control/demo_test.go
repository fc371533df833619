package control_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/live/control"
)

func TestOnlyANotedGroupIsADemonstrations(t *testing.T) {
	var stored map[string]string
	withScripted(t, func(t *testing.T, c *scripted) {
		isDemo := func(id string) bool {
			c.publish(setGroups(control.Group{ID: id, Name: "g"}), allNodes...)
			return c.status().DemoGroups() != nil
		}
		require.False(t, isDemo("users"))

		require.NoError(t, c.ClaimDemoGroup("g"))
		require.Equal(t, map[string]string{"g": ""}, stored)
		require.True(t, isDemo("first"))
		require.NoError(t, c.DropDemoClaim("g", false))
		require.NoError(t, c.IdentifyDemoGroup("g", "users"))
		require.False(t, isDemo("users"), "a failed creation leaves no claim")

		require.NoError(t, c.ClaimDemoGroup("g"))
		require.NoError(t, c.IdentifyDemoGroup("g", "second"))
		require.NoError(t, c.DropDemoClaim("g", false))
		require.Equal(t, map[string]string{"g": "second"}, stored)
		require.True(t, isDemo("second"), "the group was created, although the response was lost")
		require.False(t, isDemo("copy"))
		require.NoError(t, c.DropDemoClaim("g", true))
		require.False(t, isDemo("second"), "the creation was refused, so the group was somebody else's")
	}, func(c *control.Controller) {
		c.KeepDemoGroups(nil, func(ids map[string]string) error {
			stored = ids
			return nil
		})
	})
}
