package report

import (
	"bufio"
	"fmt"
	"io"
	"strings"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/report/ciformat"
	"github.com/wlmsim/wlmsim/sim/internal/report/replaycmd"
	"github.com/wlmsim/wlmsim/sim/result"
)

// writeGitHub writes the text report, followed by a GitHub Actions annotation for each failed or
// inconclusive check and for each warning. GitHub shows an annotation at its line in the scenario
// file.
func writeGitHub(w io.Writer, results []*result.Result, o Options) error {
	results, stray := SplitWarnings(results)
	if err := writeText(w, results, o); err != nil {
		return err
	}
	b := bufio.NewWriter(w)
	for _, a := range checkAnnotations(results) {
		fmt.Fprintln(b, a)
	}
	for _, part := range parts(results) {
		for _, w := range part.warningsOf() {
			fmt.Fprintf(b, "::warning file=%s,line=%d::%s\n",
				ciformat.File(w.first.File), max(1, w.Line), ciformat.Message(w.Message+w.where(len(part.results))))
		}
	}
	for _, w := range stray {
		fmt.Fprintf(b, "::warning file=%s::%s\n", ciformat.File(w.Subject), ciformat.Message(w.Message))
	}
	for _, build := range buildsOf(results) {
		fmt.Fprintf(b, "::notice title=build::%s\n", ciformat.Message(build))
	}
	return b.Flush()
}

// checkAnnotations returns an annotation for each failed or inconclusive check. GitHub shows only the first few
// annotations of a workflow step, so ten seeds that fail in one way would hide an eleventh that fails in another.
// The annotations that only repeat an earlier run's check therefore come last. Otherwise failed runs come first.
func checkAnnotations(results []*result.Result) []string {
	type problem struct {
		file, name, symptom string
		line                int
		verdict             check.Verdict
	}
	levels := map[check.Verdict]string{check.Failed: "error", check.Inconclusive: "warning"}
	seen := map[problem]bool{}
	var distinct, repeated []string
	for _, r := range worstFirst(results) {
		repeat := strings.TrimSpace("repeat: " + r.Repeat + "\n" + replaycmd.Caveat(r))
		for _, c := range r.Checks {
			level := levels[c.Verdict]
			if level == "" {
				continue
			}
			annotation := fmt.Sprintf("::%s file=%s,line=%d,title=%s::%s", level,
				ciformat.File(r.File), max(1, c.Line), ciformat.Property(c.Name),
				ciformat.Message(checkText(&c)+"\n"+repeat))
			if p := (problem{r.File, c.Name, c.Symptom, c.Line, c.Verdict}); seen[p] {
				repeated = append(repeated, annotation)
			} else {
				seen[p] = true
				distinct = append(distinct, annotation)
			}
		}
	}
	return append(distinct, repeated...)
}
