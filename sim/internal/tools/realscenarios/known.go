package main

import (
	_ "embed"
	"fmt"
	"io"
	"path/filepath"
	"slices"

	"github.com/goccy/go-yaml"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/opensearch"
)

//go:embed known.yaml
var knownText []byte

// knownDifferences has the disagreements whose cause is understood, by the example's path.
type knownDifferences map[string]struct {
	Cause  string
	Checks []string // These checks, by name, need not pass on real nodes. All others must.
}

func readKnown() (known knownDifferences, err error) {
	err = yaml.UnmarshalWithOptions(knownText, &known, yaml.Strict())
	return known, err
}

// agreement says how an example's real result compares with its simulation.
type agreement string

const (
	agrees       agreement = "agrees"
	listed       agreement = "listed"       // It disagrees only in listed checks.
	inconclusive agreement = "inconclusive" // The machine was too slow to tell.
	disagrees    agreement = "disagrees"
)

func (k knownDifferences) judge(p pair) agreement {
	switch {
	case p.simulated.Verdict != check.Passed:
		return disagrees
	case p.real.Verdict == check.Passed:
		return agrees
	}

	var hasStalled, hasListed, hasOther bool
	for _, c := range p.real.Checks {
		isUnmet := c.Verdict == check.Failed || c.Verdict == check.Inconclusive
		switch {
		case !isUnmet:
		case c.Name == opensearch.StallCheck:
			hasStalled = true
		case slices.Contains(k[filepath.ToSlash(p.real.File)].Checks, c.Name):
			hasListed = true
		default:
			hasOther = true
		}
	}
	switch {
	case hasListed && !hasOther: // Even after a stall, since an idle machine would give no better result.
		return listed
	case hasStalled:
		return inconclusive
	}
	return disagrees
}

// summarize writes each example that does not agree, and the totals. It returns an error unless each is listed.
func (k knownDifferences) summarize(w io.Writer, pairs []pair) error {
	count := map[agreement]int{}
	for _, p := range pairs {
		verdict, path := k.judge(p), filepath.ToSlash(p.real.File)
		count[verdict]++
		entry, hasEntry := k[path]
		switch {
		case verdict == agrees && hasEntry:
			fmt.Fprintf(w, "%-12s %s, although it is listed\n", verdict, path)
		case verdict == listed:
			fmt.Fprintf(w, "%-12s %s: %s\n", verdict, path, entry.Cause)
		case p.simulated.Verdict != check.Passed:
			fmt.Fprintf(w, "%-12s %s: in the simulation, %s\n", verdict, path, p.simulated.Summary)
		case verdict != agrees:
			fmt.Fprintf(w, "%-12s %s: %s\n", verdict, path, p.real.Summary)
		}
	}

	fmt.Fprintf(w, "agree: %d, listed: %d, inconclusive: %d, disagree: %d\n",
		count[agrees], count[listed], count[inconclusive], count[disagrees])
	if unexplained := count[inconclusive] + count[disagrees]; unexplained > 0 {
		return fmt.Errorf("examples that neither agree nor are listed in known.yaml: %d", unexplained)
	}
	return nil
}
