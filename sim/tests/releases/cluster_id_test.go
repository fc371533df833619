package releases

import (
	"context"
	"encoding/json"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/live"
)

func startNode(t *testing.T, dir, name string, flags ...string) *live.Process {
	args := []string{"node", "--follow-input", "--format", "json", "--http", "127.0.0.1:0", "--name", name, "--data-dir", filepath.Join(dir, name)}
	p, err := live.StartProcess(name, current.Binary, append(args, flags...), t.Output())
	require.NoError(t, err)
	t.Cleanup(p.Kill)
	return p
}

func clusterIDOf(t *testing.T, node nodeURL) string {
	response, err := node.send("GET /")
	require.NoError(t, err)
	var info struct {
		ID string `json:"cluster_uuid"`
	}
	require.NoError(t, json.Unmarshal(response, &info))
	return info.ID
}

func urlOf(p *live.Process) nodeURL { return nodeURL("http://" + p.Addresses().HTTP) }

func readyClusterID(t *testing.T, p *live.Process) string {
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	_, err := p.Ready(ctx)
	require.NoError(t, err, p.Name())
	return clusterIDOf(t, urlOf(p))
}

// The nodes restart in a random order, and first alone, while another cluster has the name and
// the gossip address of the last.
func TestReleasedDataDirectoryGetsOneClusterID(t *testing.T) {
	if testing.Short() {
		t.Skip("restarts the nodes of every release")
	}
	forEachRelease(t, "data.zip", func(t *testing.T, release string) {
		dir, order := unpackData(t, release), rand.Perm(len(storedNodes))
		first, second, last := storedNodes[order[0]], storedNodes[order[1]], storedNodes[order[2]]
		t.Log("order:", first, second, last)
		var stored struct {
			Gossip string
			Format int // from 3, the directory has a cluster ID
		}
		text, err := os.ReadFile(filepath.Join(dir, last, "node.json"))
		require.NoError(t, err)
		require.NoError(t, json.Unmarshal(text, &stored))

		foreign := startNode(t, t.TempDir(), last, "--new-cluster", "--gossip", stored.Gossip)
		foreignID := readyClusterID(t, foreign)

		var idsAlone []string
		for _, name := range []string{first, second} {
			alone := startNode(t, dir, name)
			time.Sleep(rand.N(300 * time.Millisecond))
			idsAlone = append(idsAlone, clusterIDOf(t, urlOf(alone)))
			alone.Kill()
		}
		a, b := startNode(t, dir, first), startNode(t, dir, second)
		id := readyClusterID(t, a)
		require.NotContains(t, []string{"_na_", foreignID}, id)
		require.Equal(t, id, readyClusterID(t, b))
		wantAlone := "_na_"
		if stored.Format >= 3 {
			wantAlone = id
		}
		require.Equal(t, []string{wantAlone, wantAlone}, idsAlone)
		foreignNodes, err := urlOf(foreign).send("GET /_cat/nodes?h=name")
		require.NoError(t, err)
		require.Equal(t, []string{last}, contentLines(string(foreignNodes)))
		foreign.Kill()
		a.Kill()

		c := startNode(t, dir, last)
		require.Equal(t, id, readyClusterID(t, c))
		state, err := describeState(urlOf(c))
		require.NoError(t, err)
		require.Contains(t, state, `settings persistent.search.max_open_scroll_context = 80`)
		b.Kill()
		c.Kill()
		requireWhole(t, release, dir)
	})
}
