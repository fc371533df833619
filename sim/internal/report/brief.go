package report

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/internal/columns"
	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
)

// writeBrief writes a short text report for many runs, whose length does not depend on how many of them passed. For
// each scenario file, it writes a line that counts the verdicts, a line for each run of [printer.listed] that did
// not pass, and the summary of the file's seeds (see [printer.seedSummary]). If there are at most maxTables files,
// each also gets its comparison or its table of loads.
func writeBrief(w io.Writer, results []*result.Result, o Options) error {
	b := bufio.NewWriter(w)
	p := &printer{Writer: b, Options: o}

	var written, generated []*result.Result
	for _, r := range results {
		if isGenerated(r) {
			generated = append(generated, r)
		} else {
			written = append(written, r)
		}
	}

	files := parts(written)
	for _, file := range files {
		p.tally(clean(file.results[0].File), file.results, p.listed(file))
		p.warnings(file.results...)
		switch loaded := withLoads(file.results); {
		case len(files) > maxTables:
		case len(file.columns) > 1:
			p.compared(file)
		case len(loaded) > 0:
			p.loads(true, loaded...)
		}
		p.seedSummary(file)
	}

	if generated != nil {
		p.tally("generated tests", generated, generated)
	}
	if len(results) > 0 {
		fmt.Fprintf(p, "\n%s\n", p.wrapped(Summary(results), 0))
	}
	return b.Flush()
}

// isGenerated reports whether a result comes from a test that wlmsim fuzz has generated. Each such test has its own
// file name, so the brief report counts them together instead of by file.
func isGenerated(r *result.Result) bool {
	return strings.HasPrefix(r.Repeat, result.Command("fuzz")+" ")
}

// tally writes a line that counts the results by verdict, and a line for each result in listed that did not pass.
func (p *printer) tally(name string, results, listed []*result.Result) {
	verdicts := map[string]int{}
	for _, r := range results {
		verdicts[string(r.Verdict)]++
	}
	counts := english.Count(len(results), "run")
	if len(verdicts) > 1 {
		counts += ": " + wordCounts(verdicts, len(results))
	}
	p.fields(p.verdict(Verdict(results))+" "+name, []string{counts})
	for _, r := range listed {
		if r.Verdict != check.Passed {
			p.failureLine(r)
		}
	}
}

// failureLine writes why a result did not pass, and the command that repeats it.
func (p *printer) failureLine(r *result.Result) {
	why := cmp.Or(r.Summary, "no details")
	decides := func(c result.Check) bool { return c.Verdict == r.Verdict }
	if i := slices.IndexFunc(r.Checks, decides); i >= 0 {
		why, _, _ = strings.Cut(checkText(&r.Checks[i]), "\n")
		if line := r.Checks[i].Line; line > 0 {
			why = fmt.Sprintf("line %d: %s", line, why)
		}
	}
	if r.Incomplete {
		why = "incomplete; " + why
	}
	line := "  " + p.verdict(r.Verdict) + " " + p.wrapped(why, checkIndent)
	// The command is not wrapped, so that it can be copied.
	separator, repeat := "; ", "repeat: "+clean(r.Repeat)
	if p.Width > 0 && columns.Width(line+separator+repeat) > p.Width {
		separator = "\n" + strings.Repeat(" ", checkIndent)
	}
	fmt.Fprintln(p, line+separator+repeat)
	p.replayCaveat(r)
}
