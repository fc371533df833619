package cli

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/wlm"
)

// TestStrictRefusesAttribute: the pull request's key works in profile 3.10, unless the
// user asks for what the release does.
func TestStrictRefusesAttribute(t *testing.T) {
	limit := int64(10)
	throttling := &cluster.Throttling{Attribute: cluster.ByUsername, NodeLimit: &limit}
	for strict, want := range map[bool]string{false: "", true: "Unknown throttle setting: attribute"} {
		f := nodeFlags{profile: wlm.Profile310, strict: strict}
		p, err := f.readProfile()
		require.NoError(t, err)
		err = p.Switches.DimensionKey.Check(throttling)
		if want == "" {
			require.NoError(t, err)
		} else {
			require.EqualError(t, err, want)
		}
	}
}
