package releases

import (
	"archive/zip"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
)

// unpackData returns a copy of a release's data directory. Only the gossip ports differ: the
// recorded ones may belong to another test by now.
func unpackData(t *testing.T, release string) string {
	archive, err := zip.OpenReader(filepath.Join(release, "data.zip"))
	require.NoError(t, err)
	defer archive.Close()
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, archive))
	require.GreaterOrEqual(t, countSnapshots(dir), len(storedNodes))

	gossip := regexp.MustCompile(`"gossip": "(.*)"`)
	identities := map[string]string{}
	var replacements []string
	for _, name := range storedNodes {
		free, err := net.Listen("tcp", "127.0.0.1:0")
		require.NoError(t, err)
		defer free.Close()
		identities[name] = strings.Join(readLines(t, dir, name, "node.json"), "\n")
		replacements = append(replacements, gossip.FindStringSubmatch(identities[name])[1], free.Addr().String())
	}
	for name, text := range identities {
		require.NoError(t, writeFile(filepath.Join(dir, name, "node.json"), []byte(strings.NewReplacer(replacements...).Replace(text))))
	}
	return dir
}

// requireWhole starts the cluster, and requires the release's state and a successful write.
func requireWhole(t *testing.T, release, dir string, flags ...string) {
	require.NoError(t, current.withCluster(append(flags, "--data-dir", dir), func(node nodeURL) error {
		state, err := describeState(node)
		require.NoError(t, err)
		require.Empty(t, without(readLines(t, release, "state.txt"), state))
		require.NotContains(t, strings.Join(state, "\n"), "deleted")
		response, err := node.send(`PUT /_cluster/settings {"persistent": {"wlm.workload_group.mode": "enabled"}}`)
		require.Contains(t, string(response), `"acknowledged":true`, "by every node")
		return err
	}))
}

func TestDataDirectoryOpensWhole(t *testing.T) {
	testenv.Slow(t)
	forEachRelease(t, "data.zip", func(t *testing.T, release string) {
		dir := unpackData(t, release)
		_, err := current.output("up", "--data-dir", dir, "--nodes", "1", "--http", "127.0.0.1:0")
		require.ErrorContains(t, err, "has 3 managers")

		requireWhole(t, release, dir)
		require.Contains(t, readLines(t, dir, "cluster.json"), `"format": 4,`)
		require.Contains(t, readLines(t, dir, "m3", "node.json"), `"format": 4,`)
	})
}

// The default profile has no queues, so this directory was recorded under the profile 3.11. Its snapshots and its
// later log entries each have a group with a queue, and a rule beyond the cluster's maximum.
func TestDataDirectoryWithQueuesOpensWhole(t *testing.T) {
	testenv.Slow(t)
	release := filepath.Join(storedData(t, "203335e56"), "queues")
	requireWhole(t, release, unpackData(t, release), "--profile", "3.11")
}

// Package replica interrupts the migration after each step. This test kills it at random
// times, later and later.
func TestDataDirectorySurvivesKills(t *testing.T) {
	if !testenv.Soak() {
		t.Skip("needs WLMSIM_SOAK=1")
	}
	forEachRelease(t, "data.zip", func(t *testing.T, release string) {
		dir := unpackData(t, release)
		kills := 0
		for delay := 10 * time.Millisecond; delay < 3*time.Second; delay += rand.N(delay / 3) {
			up := exec.Command(current.Binary, "up", "--data-dir", dir, "--http", "127.0.0.1:0")
			require.NoError(t, up.Start())
			time.Sleep(delay)
			require.NoError(t, up.Process.Kill())
			require.ErrorContains(t, up.Wait(), "killed", "after %v", delay)
			kills++
		}
		t.Log(kills, "kills")
		requireWhole(t, release, dir)
	})
}
