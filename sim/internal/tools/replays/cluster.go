package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// cluster is a process of wlmsim up, and what it has printed about itself.
type cluster struct {
	Control, Leader string
	Nodes           []struct{ Name, URL string }

	binary  string
	process *exec.Cmd
}

// startCluster starts a cluster whose data directory and log are in o.dir.
func startCluster(o options, flags ...string) (*cluster, error) {
	log, err := os.OpenFile(filepath.Join(o.dir, "up.log"), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o666)
	if err != nil {
		return nil, err
	}
	defer log.Close()

	c := &cluster{binary: o.binary}
	c.process = exec.Command(o.binary, "up", "--allow-faults", "--exit-with-parent", "--http=127.0.0.1:0", "--format=json",
		"--failure-detection", o.detection, "--data-dir", filepath.Join(o.dir, "data"))
	c.process.Args = append(c.process.Args, flags...)
	c.process.Stderr = log
	output, err := c.process.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := c.process.Start(); err != nil {
		return nil, err
	}
	if err := json.NewDecoder(output).Decode(c); err != nil {
		return nil, errors.Join(fmt.Errorf("start wlmsim up: %w", err), c.stop())
	}
	return c, nil
}

// restartCluster starts the cluster of o.dir again, as often as it takes for a node to win the election. A fault has
// other effects if it hits the leader, so a repeated experiment needs the leader of the first one.
func restartCluster(o options, leader string) (*cluster, error) {
	const attempts = 30
	for range attempts {
		c, err := startCluster(o)
		if err != nil || c.Leader == leader {
			return c, err
		}
		if err := c.stop(); err != nil {
			return nil, err
		}
	}
	return nil, fmt.Errorf("%s was not elected in %d restarts", leader, attempts)
}

func (c *cluster) stop() error {
	return errors.Join(c.process.Process.Signal(os.Interrupt), c.process.Wait())
}

// exitIncomplete is the exit code of a wlmsim ctl command that was executed, but did not achieve its purpose. The
// experiment's faults can cause that, so it is not an error.
const exitIncomplete = 3

func (c *cluster) ctl(format string, args ...any) error {
	line := fmt.Sprintf(format, args...)
	command := exec.Command(c.binary, append([]string{"ctl", "--control", c.Control}, strings.Fields(line)...)...)
	output, err := command.CombinedOutput()
	if err != nil && command.ProcessState.ExitCode() != exitIncomplete {
		return fmt.Errorf("wlmsim ctl %s: %w: %s", line, err, output)
	}
	return nil
}
