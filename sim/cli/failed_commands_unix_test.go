//go:build unix

package cli

import (
	"context"
	"fmt"
	"io/fs"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/internal/live/control"
)

// treeOf describes everything under a directory, by relative path. A file has its mode, time and content.
func treeOf(t *testing.T, dir string) map[string]string {
	tree := map[string]string{}
	require.NoError(t, fs.WalkDir(os.DirFS(dir), ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			tree[path] = "directory"
			return err
		}
		info, err := entry.Info()
		require.NoError(t, err)
		text, err := os.ReadFile(filepath.Join(dir, path))
		tree[path] = fmt.Sprintf("%v %v %s", info.Mode(), info.ModTime(), text)
		return err
	}))
	return tree
}

func logOfSearches(searches int) string {
	var log strings.Builder
	log.WriteString("time,user,index,duration\n")
	for i := range searches {
		fmt.Fprintf(&log, "%d,u%d,logs,%dms\n", 1767225600001+50*i, i%7, 10+i%390)
	}
	return log.String()
}

func TestFailedCommandLeavesItsDirectoryAsItWas(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	dir, data := t.TempDir(), t.TempDir()
	secrets := filepath.Join(dir, "secrets")
	c := startControlled(t, "--nodes=1", "--coordinators=1", "--allow-faults",
		"--admin=admin", "--secure", secrets, "--data-dir", data)
	c.login = []string{"--secure", secrets}
	startControlled(t, "--nodes=1", "--secure", filepath.Join(dir, "idle")).interrupt()
	require.NoError(t, os.MkdirAll(filepath.Join(dir, "mine", "m2"), 0o700))
	writeFiles(t, dir, map[string]string{
		"cluster.json":      `{"cluster_name": "mine"}`,
		"node.json":         `{"name": "m1"}`,
		"mine/node.json":    `[1, 2]`,
		"mine/m2/node.json": `{}`,
		"log.csv":           logOfSearches(2000),
	})
	busy, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer busy.Close()

	const (
		up   = "exec wlmsim up --nodes 1 --http 127.0.0.1:0 --secure idle "
		node = "exec wlmsim node --name m1 --new-cluster --http 127.0.0.1:0 "
	)
	rows := []struct {
		name, script string
		code         int
		says         string
	}{
		{"the cluster's secrets", up + "--secure secrets", 3, "another wlmsim up is using the directory"},
		{"the cluster's port", up + "--http " + c.Nodes[0].HTTP, 3, "is in use"},
		{"the cluster's port, with processes", up + "--processes --http " + c.Nodes[0].HTTP, 3, "is in use"},
		{"busy control port", up + "--control $BUSY", 3, "--control"},
		{"busy port, new directory", up + "--secure new --http $BUSY", 3, "is in use"},
		{"bad profile", up + "--profile none", 2, "--profile"},
		{"bad setting", up + "--setting a", 2, "--setting"},
		{"bad node count and busy port", up + "--nodes 100 --http $BUSY", 2, "1 to 99 nodes"},
		{"existing recording", up + "--record log.csv", 2, "--record"},
		{"locked data directory", up + `--data-dir "$DATA"`, 3, "is in use by process"},
		{"bad name for the certificate", up + "--tls-name é", 2, "x509"},
		{"no space for the users", "ulimit -f 0; " + up, 2, "file too large"},
		{"no space for raft", "ulimit -f 8; " + up, 3, "file too large"},
		{"own cluster.json", up + "--data-dir .", 2, "cluster.json was not written by wlmsim"},
		{"own node.json of a later node", "exec wlmsim up --http 127.0.0.1:0 --data-dir mine", 2, "m2/node.json was not"},
		{"own node.json", node + "--data-dir .", 2, "node.json was not written by wlmsim"},
		{"undecodable node.json", node + "--data-dir mine", 3, "choose another data directory"},
		{"no space for the trace", "ulimit -f 8; wlmsim import log.csv -o mine.yaml", 3, "mine-requests.csv"},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			before := treeOf(t, dir)

			ctx, cancel := context.WithTimeout(t.Context(), roundTimeout) // in case the start succeeds
			defer cancel()
			shell := exec.CommandContext(ctx, "sh", "-c", row.script)
			shell.Dir = dir
			shell.Env = append(os.Environ(), "BUSY="+busy.Addr().String(), "DATA="+data)
			output, _ := shell.CombinedOutput() // The exit code is checked instead.

			require.Equal(t, row.code, shell.ProcessState.ExitCode(), "%s", output)
			require.Equal(t, before, treeOf(t, dir))
			require.Contains(t, string(output), row.says)
		})
	}

	c.ctl("kill c1")
	c.ctl("start c1")
	c.ctl("limit g 1")
	c.await(func(s *control.Status) bool {
		return s.Node("c1").State == control.Running && s.Node("c1").Published == s.Node("m1").Published
	})
}

func TestSuccessfulStartLeavesNoOldSecret(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	dir := t.TempDir()
	startControlled(t, "--nodes=1", "--secure", dir, "--admin=admin").interrupt()
	oldKey, err := os.ReadFile(filepath.Join(dir, "node.key"))
	require.NoError(t, err)

	startControlled(t, "--nodes=1", "--secure", dir).interrupt()
	after := treeOf(t, dir)
	require.Equal(t, []string{".", "ca.pem", "node.key", "node.pem", "password", "wlmsim-users.json"},
		slices.Sorted(maps.Keys(after)))
	require.NotContains(t, after["node.key"], string(oldKey))
}

// The output fails, so the directory stays as it was when the nodes were printed.
func TestOldSecretsAreGoneBeforeTheNodesArePrinted(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	dir := t.TempDir()
	writeFiles(t, dir, map[string]string{"wlmsim-users.json": "old secret", "password": "old secret"})
	shell := exec.Command("sh", "-c", "exec wlmsim up --nodes 1 --http 127.0.0.1:0 --secure . 1</dev/null")
	shell.Dir = dir
	output, err := shell.CombinedOutput()
	require.Error(t, err)
	require.Contains(t, string(output), "stdout")
	require.NotContains(t, fmt.Sprint(treeOf(t, dir)), "old secret")
}

// On a busy machine the kill may come late, but what it leaves must be right at any time.
func TestKilledImportLeavesNoPartialTrace(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	const searches = 50_000
	dir := t.TempDir()
	writeFiles(t, dir, map[string]string{"log.csv": logOfSearches(searches)})
	runIn(t, dir, func(c *exec.Cmd) {
		defer c.Process.Kill()
		awaitWhileRunning(t, c, func() bool {
			entries, _ := os.ReadDir(dir)
			return len(entries) > 1
		})
	}, "import", "log.csv", "-o", "mine.yaml")

	if trace, ok := treeOf(t, dir)["mine-requests.csv"]; ok {
		require.Equal(t, 1+searches, strings.Count(trace, "\n"))
	} else {
		require.NoFileExists(t, filepath.Join(dir, "mine.yaml"))
	}
}
