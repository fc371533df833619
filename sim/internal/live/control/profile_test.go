package control

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/wlm"
)

func TestStatusNamesTheProfileAndChangedSwitches(t *testing.T) {
	const prefix = "the nodes imitate OpenSearch's throttling as in profile "
	textFor := func(p wlm.Profile) string {
		c := New(nil, false)
		defer c.Close()
		c.ShowProfile(p)
		return c.Status(t.Context()).ProfileText()
	}
	for _, p := range wlm.Profiles() {
		require.Equal(t, prefix+p.Name, textFor(p))
		p.Switches.DimensionKey = "by"
		require.Equal(t, prefix+p.Name+", with dimension_key=by", textFor(p))
	}
}

func TestChangedSwitchesDoNotRenameAProfile(t *testing.T) {
	p, err := wlm.ProfileNamed(wlm.ProfileReviewed)
	require.NoError(t, err)
	p.Switches, err = wlm.SwitchesOf(wlm.ProfileSubmitted)
	require.NoError(t, err)
	require.Regexp(t, `^reviewed with changed switches`, ProfileName(p))
}

// Nodes of different releases compare this text. Release 0.21.0 announces the same.
func TestProfileNameOfAStrictNodeIsStable(t *testing.T) {
	p, err := wlm.ProfileNamed(wlm.Profile310)
	require.NoError(t, err)
	p.Switches.DimensionKey = "by"
	require.Equal(t, "3.10 with changed switches (2d8a167a)", ProfileName(p))
}
