package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
)

// cluster is a process of wlmsim up, and what it has printed about itself.
type cluster struct {
	Control string
	Nodes   []struct{ Name, URL string }

	binary  string
	process *exec.Cmd
}

// startCluster starts a cluster that records to path, with its log beside it.
func startCluster(o options, path string) (*cluster, error) {
	log, err := os.Create(path + ".log")
	if err != nil {
		return nil, err
	}
	defer log.Close()

	c := &cluster{binary: o.binary}
	c.process = exec.Command(o.binary, "up", "--allow-faults", "--exit-with-parent", "--http=127.0.0.1:0", "--format=json",
		"--failure-detection", o.detection, "--record", path)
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
