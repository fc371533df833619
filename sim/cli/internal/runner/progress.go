package runner

import (
	"fmt"
	"io"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/wlmsim/wlmsim/internal/safetext"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
)

// How often progress is printed: as a bar on a terminal, as lines elsewhere.
const (
	barEvery  = 100 * time.Millisecond
	lineEvery = 10 * time.Second
	barWidth  = 30
)

// Progress prints the progress of a campaign. It belongs to one goroutine.
type Progress struct {
	out                         io.Writer
	width                       int    // of the terminal; 0: not a terminal
	noun                        string // "run", "exploration" or "test"
	total                       int
	duration                    time.Duration // after which no more are started; 0: no limit
	ended, failed, inconclusive int
	began, printed              time.Time
	status                      string // what a long run is waiting for, or ""
}

// NewProgress returns the progress of total tasks, which noun names. width is 0 unless out is a terminal.
func NewProgress(out io.Writer, width int, noun string, total int) *Progress {
	return &Progress{out: out, width: width, noun: noun, total: total, began: time.Now(), printed: time.Now()}
}

// Done counts a finished task, also one beyond the total, and prints it if it did not pass.
func (p *Progress) Done(r *result.Result) {
	p.ended++
	p.status = ""
	p.total = max(p.total, p.ended)
	switch r.Verdict {
	case check.Failed:
		p.failed++
	case check.Inconclusive:
		p.inconclusive++
	}
	if r.Verdict != check.Passed && p.total > 1 {
		p.Clear()
		seed := ""
		if r.Exploration == nil {
			seed = fmt.Sprintf(" seed %d", r.Seed)
		}
		safetext.Printf(p.out, "%s: %s%s profile %s\n", r.Verdict, r.File, seed, r.Profile)
	}
	p.printIfDue()
}

// waiting takes what a run is waiting for.
func (p *Progress) waiting(status string) {
	p.status = safetext.Line(status)
	p.printIfDue()
}

func (p *Progress) printIfDue() {
	every := lineEvery
	if p.width > 0 {
		every = barEvery
	}
	if time.Since(p.printed) >= every {
		p.printed = time.Now()
		p.print()
	}
}

// count returns how many tasks have finished, such as "3 of 10 runs".
func (p *Progress) count() string {
	if p.duration > 0 {
		return fmt.Sprintf("%d %ss", p.ended, p.noun)
	}
	return fmt.Sprintf("%d of %d %ss", p.ended, p.total, p.noun)
}

func (p *Progress) print() {
	full := barWidth * p.ended / p.total
	if p.duration > 0 {
		full = max(full, min(barWidth, int(barWidth*time.Since(p.began)/p.duration)))
	}
	text := fmt.Sprintf("%s, %d failed, %d inconclusive, %v", p.count(), p.failed, p.inconclusive, time.Since(p.began).Round(time.Second))
	if left := p.left(); left > 0 {
		text += fmt.Sprintf(", about %v left", left)
	}
	if p.status != "" && p.total == 1 { // the counts would push it off a terminal
		text = fmt.Sprintf("running for %v: %s", time.Since(p.began).Round(time.Second), p.status)
	} else if p.status != "" {
		text += "; one is " + p.status
	}
	if p.width == 0 {
		fmt.Fprintln(p.out, text)
		return
	}
	line := fmt.Sprintf("[%s%s] %s", strings.Repeat("#", full), strings.Repeat(".", barWidth-full), text)
	if p.width <= utf8.RuneCountInString(line) {
		line = text
	}
	if runes := []rune(line); len(runes) >= p.width {
		line = string(runes[:p.width-1]) // a wrapped line could not be erased
	}
	fmt.Fprintf(p.out, "\r\x1b[K%s", line)
}

// left estimates the remaining time; 0 if it is unknown.
func (p *Progress) left() time.Duration {
	if p.ended == 0 || p.ended == p.total {
		return 0
	}
	took := time.Since(p.began)
	left := time.Duration(float64(took) / float64(p.ended) * float64(p.total-p.ended))
	if p.duration > 0 {
		left = min(left, p.duration-took)
	}
	return left.Round(time.Second)
}

// Clear erases the bar, so that a line can be printed.
func (p *Progress) Clear() {
	if p.width > 0 {
		fmt.Fprint(p.out, "\r\x1b[K")
	}
}
