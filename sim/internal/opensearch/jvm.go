package opensearch

import (
	"context"
	"embed"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"
)

//go:embed java/*.java
var source embed.FS

// stopTimeout is how long the Java process may take to stop before it is killed.
const stopTimeout = 10 * time.Second

// JVM is a Java process that runs the nodes of one cluster after another. A cluster starts and responds several
// times faster in a process that has run one before, because the classes are loaded and compiled.
type JVM struct {
	build    *Build
	jars     string // the directory of the build, as the user wrote it
	process  *exec.Cmd
	input    io.WriteCloser // the process's standard input; closing it makes the process exit
	output   output
	running  context.Context // This ends when the process has ended.
	dir      string          // a temporary directory for the classes and the nodes' data
	commands atomic.Int64    // the number of commands sent
}

// Launch compiles the plugin against the jars in a directory that [Open] accepts, and starts a Java process without
// nodes. javaFlags override the usual flags of that process.
func Launch(ctx context.Context, jars string, javaFlags ...string) (*JVM, error) {
	build, buildErr := Open(jars)
	jdk, jdkErr := FindJDK()
	if err := errors.Join(buildErr, jdkErr); err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp("", "wlmsim-real-")
	if err != nil {
		return nil, err
	}
	j := &JVM{build: build, jars: jars, dir: dir}
	if err := j.launch(ctx, jdk, javaFlags); err != nil {
		return nil, errors.Join(err, j.Stop())
	}
	return j, nil
}

func (j *JVM) launch(ctx context.Context, jdk string, javaFlags []string) error {
	classes, err := compile(ctx, j.dir, jdk, j.build.classPath)
	if err != nil {
		return err
	}

	usualFlags := []string{
		"-Xmx2g",
		"-XX:+UseG1GC",
		"-XX:MaxGCPauseMillis=20", // A pause stalls all nodes at once.
		"-XX:+ExitOnOutOfMemoryError",
		"-XX:TieredStopAtLevel=1", // The optimizing compiler would compete with the nodes for the processors.
		"-Dopensearch.set.netty.runtime.available.processors=false", // Nodes that start together would race to set it.
		"--enable-native-access=ALL-UNNAMED",
		"-Dorg.apache.logging.log4j.level=WARN",
		"-Djava.io.tmpdir=" + j.dir,
		"-cp", classes + string(os.PathListSeparator) + j.build.classPath,
	}
	process := exec.Command(tool(jdk, "java"), slices.Concat(usualFlags, javaFlags, []string{"Nodes", j.dir})...)
	process.Stdout, process.Stderr = &j.output, &j.output
	if j.input, err = process.StdinPipe(); err != nil {
		return err
	}
	if err := process.Start(); err != nil {
		return err
	}
	running, exited := context.WithCancel(context.Background())
	j.process, j.running = process, running
	go func() {
		// Drop the error, because [JVM.exitError] reports the process's state.
		_ = process.Wait()
		exited()
	}()
	return nil
}

// HasExited reports whether the process has ended, as it does when it runs out of memory.
func (j *JVM) HasExited() bool { return j.running.Err() != nil }

// exitError describes how the process has ended.
func (j *JVM) exitError() error {
	return fmt.Errorf("the Java process has ended (%v); its last log lines, which can be about earlier clusters:\n%s",
		j.process.ProcessState, j.output.end())
}

// command sends a command that Nodes.java describes, and returns the words of its reply after "ok".
func (j *JVM) command(ctx context.Context, fields ...string) ([]string, error) {
	if i := slices.IndexFunc(fields, func(field string) bool { return strings.ContainsAny(field, "\t\r\n") }); i >= 0 {
		return nil, fmt.Errorf("cannot pass %q to OpenSearch: remove its tabs and line breaks", fields[i])
	}
	number, reply := strconv.FormatInt(j.commands.Add(1), 10), make(chan string, 1)
	j.output.replies.Store(number, reply)
	_, _ = io.WriteString(j.input, number+"\t"+strings.Join(fields, "\t")+"\n") // It fails only if the process has ended.

	select {
	case text := <-reply:
		if why, failed := strings.CutPrefix(text, "error "); failed {
			return nil, errors.New(why)
		}
		return strings.Fields(text)[1:], nil
	case <-j.running.Done():
		return nil, j.exitError()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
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

// Stop ends the process at once, even if its nodes are held, and removes their files.
func (j *JVM) Stop() error {
	if j.process != nil {
		_ = j.input.Close() // fails only if the process has ended
		select {
		case <-j.running.Done():
		case <-time.After(stopTimeout):
			_ = j.process.Process.Kill()
			<-j.running.Done()
		}
	}
	return os.RemoveAll(j.dir)
}
