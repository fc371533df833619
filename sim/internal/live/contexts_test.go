package live_test

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/wire"
	"github.com/wlmsim/wlmsim/sim/internal/live"
)

func TestLiveContextIDsAreRandom(t *testing.T) {
	m := upWithIndex(t, live.Security{})
	_, body := get(t, newClient(t, nil), "http://"+m.Addresses().HTTP+"/logs/_search?scroll=1m")
	var page struct {
		ID string `json:"_scroll_id"`
	}
	require.NoError(t, json.Unmarshal([]byte(body), &page))
	contexts, err := wire.ParseContexts(page.ID)
	require.NoError(t, err)
	require.Regexp(t, `^m1/[A-Z2-7]{26,}$`, contexts.ID)
}
