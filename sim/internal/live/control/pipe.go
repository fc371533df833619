package control

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
)

// linePrefix marks calls and replies among the other lines of a node's standard streams.
const linePrefix = "control "

type reply struct {
	Report *Report
	Error  string
	Leave  bool `json:",omitzero"` // copied from the call, so that the reply reaches the right caller
	// WaitsFor carries Report.waitsFor, which is not part of a report's JSON.
	WaitsFor string `json:",omitzero"`
}

func writeLine(w io.Writer, v any) error {
	text, err := json.Marshal(v)
	if err == nil {
		_, err = fmt.Fprintf(w, "%s%s\n", linePrefix, text)
	}
	return err
}

// ServeLine executes the call in a line and writes the reply. It reports whether the line is a call. A call to
// leave the cluster runs in the background until it is done or ctx ends. It may be waiting for the end of a
// partition, which only a later call can bring.
func (a Agent) ServeLine(ctx context.Context, line []byte, out io.Writer) bool {
	text, isCall := bytes.CutPrefix(line, []byte(linePrefix))
	if !isCall {
		return false
	}
	var call Call
	if err := json.Unmarshal(text, &call); err != nil {
		_ = writeLine(out, reply{Error: err.Error()}) // fails only if the caller has ended
	} else if call.Leave {
		go a.serve(ctx, call, out)
	} else {
		a.serve(ctx, call, out)
	}
	return true
}

func (a Agent) serve(ctx context.Context, call Call, out io.Writer) {
	report, err := a.Call(ctx, call)
	r := reply{Report: report, Leave: call.Leave, WaitsFor: report.waitsFor}
	if err != nil {
		r.Error = err.Error()
	}
	_ = writeLine(out, r) // fails only if the caller has ended
}

// Pipe sends calls to the [Agent] in a node's child process, through that process's standard input and output.
type Pipe struct {
	input io.Writer
	ended <-chan struct{}
	// pending holds the reply channel of the one call in progress, even after its caller has stopped waiting.
	pending chan chan reply
	// leaving is like pending, for a call to leave the cluster. That can take long, so other calls do not wait for
	// it.
	leaving chan chan reply
}

// NewPipe returns the pipe to a process. ended is closed when the process has ended.
func NewPipe(input io.Writer, ended <-chan struct{}) *Pipe {
	return &Pipe{input, ended, make(chan chan reply, 1), make(chan chan reply, 1)}
}

func (p *Pipe) slot(leave bool) chan chan reply {
	if leave {
		return p.leaving
	}
	return p.pending
}

// ReadLine takes a line of the process's output. If the line is the reply to a call in progress, ReadLine passes the
// reply to that call and reports true.
func (p *Pipe) ReadLine(line []byte) bool {
	text, isReply := bytes.CutPrefix(line, []byte(linePrefix))
	if !isReply {
		return false
	}
	var r reply
	if err := json.Unmarshal(text, &r); err != nil {
		r.Error = err.Error()
	}
	if r.Report != nil {
		r.Report.waitsFor = r.WaitsFor
	}
	select {
	case caller := <-p.slot(r.Leave):
		caller <- r
		return true
	default:
		return false
	}
}

// Call is [Agent.Call] in the other process.
func (p *Pipe) Call(ctx context.Context, c Call) (*Report, error) {
	replied, turn := make(chan reply, 1), p.slot(c.Leave)
	for {
		select {
		case turn <- replied:
			turn = nil
			if err := writeLine(p.input, c); err != nil {
				return nil, err
			}
		case r := <-replied:
			if r.Error != "" {
				return r.Report, errors.New(r.Error)
			}
			return r.Report, nil
		case <-p.ended:
			return nil, errors.New("a node process has exited")
		case <-ctx.Done():
			return nil, fmt.Errorf("a node process is not responding: %w", ctx.Err())
		}
	}
}
