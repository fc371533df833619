package main

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"log"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"time"
)

// exitTime is how long to wait for a hanging test binary to print its stacks and exit. It also limits the wait for
// child processes that keep the binary's output open.
const exitTime = 30 * time.Second

func main() {
	log.SetFlags(0)
	if len(os.Args) < 3 {
		log.Fatal("usage: watchdog DURATION TEST_BINARY [FLAG...]")
	}
	limit, err := time.ParseDuration(os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	if err := run(os.Stdout, limit, os.Args[2], os.Args[3:]...); err != nil {
		log.Fatal(err)
	}
}

// run runs a test binary, and returns an error unless it passes.
func run(out io.Writer, limit time.Duration, binary string, flags ...string) error {
	ctx, quit := context.WithCancel(context.Background())
	defer quit()
	c := exec.CommandContext(ctx, binary, append([]string{"-test.v=test2json"}, flags...)...)
	c.Cancel = func() error { return c.Process.Signal(syscall.SIGQUIT) } // It makes Go print all stacks.
	c.WaitDelay = exitTime
	reader, writer := io.Pipe()
	c.Stdout, c.Stderr = writer, writer
	ended := make(chan error, 1)
	go func() {
		ended <- c.Run()
		writer.Close()
	}()
	tests := watch(reader, limit, quit)
	err := <-ended
	if err == nil || ctx.Err() == nil {
		fmt.Fprint(out, tests.output())
		return err
	}
	fmt.Fprint(out, withStacksOfTestsLast(tests.output()))
	for _, name := range tests.running {
		fmt.Fprintf(out, "--- FAIL: %s (hangs)\n", name)
	}
	return fmt.Errorf("no test has started or ended for %v", limit)
}

// watch reads the output of a test binary to its end. It calls quit if the tests make no progress.
func watch(output io.Reader, limit time.Duration, quit func()) *transcript {
	timer := time.AfterFunc(limit, quit)
	timer.Stop() // The time before the first test is not limited. The loop below starts the timer.
	defer timer.Stop()
	tests, lines := &transcript{}, bufio.NewReader(output)
	for {
		line, err := lines.ReadString('\n')
		if progressed := tests.add(line); progressed {
			timer.Reset(limit)
		}
		if err != nil {
			return tests
		}
	}
}

// withStacksOfTestsLast moves the goroutines that run a test's code to the end of a dump. A simulated
// cluster has hundreds of others, which would push them off the screen.
func withStacksOfTestsLast(output string) string {
	var ofTests, others []string
	for paragraph := range strings.SplitSeq(strings.TrimSpace(output), "\n\n") {
		if strings.HasPrefix(paragraph, "goroutine ") && strings.Contains(paragraph, "_test.go:") {
			ofTests = append(ofTests, paragraph)
		} else {
			others = append(others, paragraph)
		}
	}
	return strings.Join(slices.Concat(others, ofTests), "\n\n") + "\n\n"
}
