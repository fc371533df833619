package main

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// finding says whether an experiment's recorded file reproduced it, or whether it predicted the effect of a fix.
type finding string

const (
	reproduced      finding = "reproduced"
	notReproduced   finding = "not reproduced"
	falseClaim      finding = "FALSE CLAIM"
	rightPrediction finding = "right prediction"
	wrongPrediction finding = "WRONG PREDICTION"
	broken          finding = "error"
)

// withoutReproduction is appended to the finding about a prediction from a file that did not reproduce.
const withoutReproduction = ", from a file that did not reproduce"

// measurement is one experiment, with its files and what it has found.
type measurement struct {
	options
	seed     uint64
	plan     plan
	findings []finding
	report   strings.Builder
}

// measure carries out the experiment of a seed, and prints what it has found.
func measure(o options, seed uint64) []finding {
	m := &measurement{options: o, seed: seed, plan: newPlan(seed)}
	m.dir = filepath.Join(o.dir, fmt.Sprint(seed))
	if err := m.run(); err != nil {
		m.found(broken, "%v", err)
	}
	fmt.Print(m.report.String())
	return m.findings
}

func (m *measurement) found(f finding, format string, args ...any) {
	m.findings = append(m.findings, f)
	fmt.Fprintf(&m.report, "seed %d: %s: %s\n", m.seed, f, fmt.Sprintf(format, args...))
}

func (m *measurement) run() error {
	if err := os.Mkdir(m.dir, 0o777); err != nil {
		return err
	}
	path := filepath.Join(m.dir, "recorded.yaml")
	c, err := startCluster(m.options, "--record", path)
	if err != nil {
		return err
	}
	seen, err := runLive(c, m.plan)
	if err != nil {
		return err
	}

	claim, err := m.judge(path, seen)
	if err != nil || m.plan.steady != nil {
		return err
	}
	return m.tryFix(path, c.Leader, claim != notReproduced)
}

// judge checks whether a recorded file is right to say that it reproduces the experiment. It runs the file, and
// compares the counts with those that the clients saw. It reads the claim from the file's "# Reproduced" comment,
// as a user does, because that comment is what is being tested.
func (m *measurement) judge(path string, seen counts) (finding, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return broken, err
	}
	replayed, passed, err := replay(m.binary, path, filepath.Join(m.dir, "replay"))
	if err != nil {
		return broken, err
	}

	percent := 0
	if bytes.Contains(text, []byte("\n# Reproduced within 5%")) {
		percent = 5
	}
	matches := seen.matches(replayed, percent)
	if percent > 0 && !m.plan.limits.byUser {
		// All users race for the permits of one bucket, so chance decides which of them gets a 429.
		matches = seen.withoutUsers().matches(replayed.withoutUsers(), percent)
	}

	claim := reproduced
	if !bytes.Contains(text, []byte("\n# Reproduced")) {
		claim = notReproduced
	} else if !passed || !matches {
		claim = falseClaim
	}
	m.found(claim, "\n  clients: %v\n  replay:  %v", seen, replayed)
	return claim, nil
}

// tryFix tries the plan's fix on the recorded file, and then live. The live cluster restarts from its data directory,
// so that the group keeps its ID, and its buckets keep their owners.
func (m *measurement) tryFix(path, leader string, saysReproduced bool) error {
	fix := m.plan.fix
	flags, err := fix.flagsFor(path)
	if err != nil {
		return err
	}
	predicted, _, err := replay(m.binary, path, filepath.Join(m.dir, "prediction"), flags...)
	if err != nil {
		return err
	}
	c, err := restartCluster(m.options, leader)
	if err != nil {
		return err
	}
	seen, err := runLive(c, fix.appliedTo(m.plan))
	if err != nil {
		return err
	}

	verdict := rightPrediction
	if miss := distance(predicted.total429s(), seen.total429s()); miss > 5 && 100*miss > 5*seen.total429s() {
		verdict = wrongPrediction
	}
	if !saysReproduced {
		verdict += withoutReproduction
	}
	m.found(verdict, "%v gave %d responses with 429 live, and %d in the replay\n  clients: %v\n  replay:  %v",
		fix, seen.total429s(), predicted.total429s(), seen, predicted)
	return nil
}
