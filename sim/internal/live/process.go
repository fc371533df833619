package live

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/internal/live/control"
)

// Event is a line of JSON on the standard output of a node's process.
type Event struct {
	Event  string `json:"event"`
	Name   string `json:"name"`
	Leader string `json:"leader,omitempty"` // the leader's name, in an EventReady
	Addresses
	Refusal *cluster.Error `json:"refusal,omitempty"` // the error of a rejected command, in an EventProposed
}

// The events of a node's process.
const (
	EventStarted  = "started"  // the node listens
	EventReady    = "ready"    // the node has the current cluster state
	EventProposed = "proposed" // a command from standard input was applied or rejected
)

// Process is a node in a separate process. The process reads cluster commands
// from standard input, one a line, and stops at the end of the input, so it also
// ends with its parent.
type Process struct {
	name      string
	addresses Addresses
	command   *exec.Cmd
	input     io.WriteCloser
	events    chan Event // closed at the end of the output
	pipe      *control.Pipe
	ended     chan struct{} // closed when exit is set
	exit      error
	failed    chan error // receives how the process ended
}

// These constants bound a process's output. Events beyond maxUnreadEvents that nobody has read are
// dropped. maxLine is the longest line, in bytes.
const (
	maxUnreadEvents = 16
	maxLine         = 16 << 20
)

// stopTimeout is how long a process may take to stop before it is killed.
const stopTimeout = 10 * time.Second

// StartProcess runs a command that starts a node and writes one [Event] per line to standard output.
// It returns after EventStarted.
func StartProcess(name, path string, args []string, stderr io.Writer) (*Process, error) {
	command := exec.Command(path, args...)
	command.Stderr = stderr
	return StartCommand(name, command)
}

// StartCommand is [StartProcess] for a prepared command, such as one with secrets in its environment.
func StartCommand(name string, command *exec.Cmd) (*Process, error) {
	p := &Process{name: name, command: command}
	input, err := p.command.StdinPipe()
	if err != nil {
		return nil, err
	}
	output, err := p.command.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := p.command.Start(); err != nil {
		return nil, err
	}
	p.events = make(chan Event, maxUnreadEvents)
	p.ended = make(chan struct{})
	p.failed = make(chan error, 1)
	p.input = input
	p.pipe = control.NewPipe(input, p.ended)
	go p.readOutput(output)
	started, err := p.await(context.Background(), EventStarted)
	if err != nil {
		return nil, errors.Join(err, p.Close())
	}
	p.addresses = started.Addresses
	return p, nil
}

// readOutput passes each line of the process's output to p.pipe or to p.events. When the output ends,
// it waits for the process to exit.
func (p *Process) readOutput(output io.Reader) {
	lines := bufio.NewScanner(output)
	lines.Buffer(nil, maxLine)
	for lines.Scan() {
		var e Event
		// Skip a line that the control pipe has consumed, and one that is not JSON, which a library
		// may have written.
		if p.pipe.ReadLine(lines.Bytes()) || json.Unmarshal(lines.Bytes(), &e) != nil {
			continue
		}
		if e.Event != "" && len(p.events) < maxUnreadEvents {
			p.events <- e
		}
	}
	close(p.events)
	p.exit = p.command.Wait()
	p.failed <- fmt.Errorf("process %d ended with %v", p.PID(), p.command.ProcessState)
	close(p.ended)
}

// await waits for an event. If ctx ends first, it stops the process.
func (p *Process) await(ctx context.Context, event string) (Event, error) {
	defer context.AfterFunc(ctx, func() { _ = p.input.Close() })()
	for e := range p.events {
		if e.Event == event {
			return e, nil
		}
	}
	if ctx.Err() != nil {
		return Event{}, ctx.Err()
	}
	return Event{}, fmt.Errorf("the process for node %s exited before it was %s", p.name, event)
}

// Name implements [Member].
func (p *Process) Name() string { return p.name }

// Addresses implements [Member].
func (p *Process) Addresses() Addresses { return p.addresses }

// PID implements [Member].
func (p *Process) PID() int { return p.command.Process.Pid }

// Ready implements [Member]. Ready and Propose must not be called concurrently.
func (p *Process) Ready(ctx context.Context) (leader string, err error) {
	e, err := p.await(ctx, EventReady)
	return e.Leader, err
}

// Propose implements [Member].
func (p *Process) Propose(ctx context.Context, c cluster.Command) error {
	line, err := cluster.EncodeCommand(c)
	if err != nil {
		return err
	}
	if _, err := p.input.Write(append(line, '\n')); err != nil {
		return fmt.Errorf("node %s: %w", p.name, err)
	}
	e, err := p.await(ctx, EventProposed)
	if err == nil && e.Refusal != nil {
		return e.Refusal
	}
	return err
}

// Kill kills the process, like `kill -9`, and waits until it has ended.
func (p *Process) Kill() {
	_ = p.command.Process.Kill() // fails if it has ended already
	_ = p.Close()
}

// Close stops the process and waits until it has ended. It returns an error if the process did not exit with code
// 0, or if Close had to kill it after stopTimeout.
func (p *Process) Close() error {
	_ = p.input.Close() // the process stops at the end of its input
	kill := time.AfterFunc(stopTimeout, func() { _ = p.command.Process.Kill() })
	<-p.ended
	if !kill.Stop() {
		return fmt.Errorf("node %s did not stop within %v and was killed", p.name, stopTimeout)
	}
	if p.exit != nil {
		return fmt.Errorf("node %s: %w", p.name, p.exit)
	}
	return nil
}
