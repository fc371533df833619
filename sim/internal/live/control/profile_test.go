package control

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/wlm"
)

func TestStatusNamesTheProfileAndChangedSwitches(t *testing.T) {
	const prefix = "the nodes imitate OpenSearch's throttling as in profile "
	textFor := func(switches wlm.Switches) string {
		c := New(nil, false)
		defer c.Close()
		c.ShowProfile(switches)
		return c.Status(t.Context()).ProfileText()
	}
	require.Equal(t, prefix+"reviewed", textFor(wlm.Switches{}))
	for _, name := range wlm.Profiles() {
		switches, err := wlm.Profile(name)
		require.NoError(t, err)
		require.Equal(t, prefix+name, textFor(switches))
		switches.DimensionKey = "by"
		require.Equal(t, prefix+name+", with dimension_key=by", textFor(switches))
	}
}
