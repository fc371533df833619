package opensearch

import (
	"context"
	"embed"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"time"
)

//go:embed java/*.java
var source embed.FS

// stopTimeout is how long the Java process may take to stop before it is killed.
const stopTimeout = 10 * time.Second

// Config describes a cluster.
type Config struct {
	// Dir has the jars: a folder of them, as make bin/opensearch fetches it, or a
	// distribution that was built from OpenSearch's source.
	Dir string
	// Nodes is the number of nodes m1 and so on, which can become the manager. 0 means 1.
	Nodes int
	// Data is the number of nodes d1 and so on, which only hold data. 0 means that the manager nodes hold the data.
	Data int
	// Settings are added to those of each node, such as thread_pool.search.size.
	Settings map[string]string
}

// Cluster is a running cluster of real nodes.
type Cluster struct {
	URLs []string // the base URL of each node, such as http://127.0.0.1:9200

	process *exec.Cmd
	input   io.Closer // the process's standard input; closing it makes the process exit
	output  *output
	exited  chan struct{} // closed when the process has ended
	folder  string
}

// Start starts the nodes and returns once each has joined the cluster, which takes five
// to twenty seconds. ctx limits only the start.
func Start(ctx context.Context, config Config) (*Cluster, error) {
	config.Nodes = max(config.Nodes, 1)
	build, buildErr := Open(config.Dir)
	jdk, jdkErr := FindJDK()
	if err := errors.Join(buildErr, jdkErr); err != nil {
		return nil, err
	}
	folder, err := os.MkdirTemp("", "wlmsim-real-")
	if err != nil {
		return nil, err
	}
	c := &Cluster{folder: folder, output: newOutput(), exited: make(chan struct{})}
	if err := c.start(ctx, jdk, build.classPath, config); err != nil {
		return nil, errors.Join(err, c.Stop())
	}
	return c, nil
}

func (c *Cluster) start(ctx context.Context, jdk, jars string, config Config) error {
	classes, err := compile(ctx, c.folder, jdk, jars)
	if err != nil {
		return err
	}

	args := []string{
		"-Xmx1g",
		"--enable-native-access=ALL-UNNAMED",
		"-Dorg.apache.logging.log4j.level=WARN",
		"-Djava.io.tmpdir=" + c.folder,
		"-cp", classes + string(os.PathListSeparator) + jars,
		"Nodes", c.folder, strconv.Itoa(config.Nodes), strconv.Itoa(config.Data),
	}
	for _, key := range slices.Sorted(maps.Keys(config.Settings)) {
		args = append(args, key+"="+config.Settings[key])
	}

	process := exec.Command(tool(jdk, "java"), args...)
	process.Stdout, process.Stderr = c.output, c.output
	if c.input, err = process.StdinPipe(); err != nil {
		return err
	}
	if err := process.Start(); err != nil {
		return err
	}
	c.process = process
	go func() {
		// Drop the error, because the process's log says more than its exit code.
		_ = process.Wait()
		close(c.exited)
	}()

	select {
	case c.URLs = <-c.output.ready:
	case <-c.exited:
		return fmt.Errorf("OpenSearch exited before it was ready; last log lines:\n%s", c.output.end())
	case <-ctx.Done():
		return fmt.Errorf("OpenSearch is not ready: %w; last log lines:\n%s", ctx.Err(), c.output.end())
	}

	nodes := config.Nodes + config.Data
	healthPath := fmt.Sprintf("/_cluster/health?wait_for_nodes=%d&timeout=30s", nodes)
	if _, err := c.Do(ctx, 0, "GET", healthPath, ""); err != nil {
		return fmt.Errorf("not all %d nodes joined the cluster: %w; last log lines:\n%s", nodes, err, c.output.end())
	}
	return nil
}

// compile compiles the embedded source against the jars and returns the folder of the
// classes.
func compile(ctx context.Context, folder, jdk, jars string) (string, error) {
	if err := os.CopyFS(folder, source); err != nil {
		return "", err
	}
	files, err := filepath.Glob(filepath.Join(folder, "java", "*.java"))
	if err != nil {
		return "", err
	}
	classes := filepath.Join(folder, "classes")
	args := append([]string{"-proc:none", "-encoding", "UTF-8", "-cp", jars, "-d", classes}, files...)
	if text, err := exec.CommandContext(ctx, tool(jdk, "javac"), args...).CombinedOutput(); err != nil {
		return "", fmt.Errorf("compile the plugin against these jars: %w\n%s", err, text)
	}
	return classes, nil
}

// Stop ends the nodes at once, even nodes that are blocked by [Cluster.Hold], and removes their files.
func (c *Cluster) Stop() error {
	if c.process != nil {
		_ = c.input.Close() // fails only if the process has ended
		select {
		case <-c.exited:
		case <-time.After(stopTimeout):
			_ = c.process.Process.Kill()
			<-c.exited
		}
	}
	return os.RemoveAll(c.folder)
}
