package report

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/report/triage"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// Releases up to 0.5 stored the values of a check only inside its texts. These patterns match the
// wording of those releases, and must not follow changes to the current one.
var (
	oldSummary     = regexp.MustCompile(`^(?:` + oldExpectedFailure + `)?(?:remote cluster \w+: )?([^:\n]*)`)
	oldKnownBug    = regexp.MustCompile(`(?m); known bug: (.+)$`)
	oldLateStep    = regexp.MustCompile(`\bat ([\d.]+µs)`) // Step numbers from 1,000 on were written as times.
	oldOperandName = regexp.MustCompile(`(?:^|, )[^,"]*? is `)
	oldSubject     = regexp.MustCompile(
		`^(.*? (?:had only part of its effect|had no effect|failed, and no expectation checks for that)|repetitions of .*? failed): `)
	// oldFixedReason matches the warnings whose text is the same in every run. They have no Subject in any release.
	oldFixedReason = regexp.MustCompile(`had no effect: (?:it sent no search|nothing waited at this step; if that is intended, use a delay)`)
	oldStepTime    = regexp.MustCompile(
		`^expectation (?:failed|cannot be evaluated|cannot be evaluated: .*|failed: .* repetitions failed,(?: the first)?)` +
			` at (\d[\d.hm]*s)\b`)
)

// oldStatus matches a status on either side of a comparison, in the message of an expectation. Releases up
// to 0.8 stored no symptom.
var oldStatus = regexp.MustCompile(`\bstatus is (\d+), expected|\bstatus, which is (\d+)`)

// recoverValues fills in the fields of checks and warnings that an earlier release did not store, but that reports
// and pages read. It parses them out of the messages. It leaves current results as they are.
//
// Two values are not recovered: the responses that an expectation read, and the time of an invariant's violation,
// which releases measure on different clocks. They are needed only during the run itself, to mark the row of a
// step.
func recoverValues(r *result.Result) {
	// Convert only the results that wlmsim has stored, which are recognized by their summary. A result in version 1
	// of the format has just got a summary from [record.migrate]. A result that another program has built may lack
	// the values too, but it must be read back exactly as it was written.
	if r.Summary == "" {
		return
	}

	recoverSubjects(r.Warnings)
	recoverSubjects(r.Notes)
	if r.Exploration != nil {
		for _, o := range r.Exploration.Outcomes {
			recoverWrittenGroups(o.Steps)
		}
	}

	for i := range r.Checks {
		c := &r.Checks[i]
		recoverWrittenGroups(c.Steps)
		if c.Symptom == "" && r.Exploration == nil {
			c.Symptom = recoverSymptom(c)
		}

		if c.Kind != "" || c.Summary != "" {
			continue
		}
		named := func(m scenario.Meaning) bool { return string(m.Invariant) == c.Name }
		violated := c.Verdict == check.Failed || c.Verdict == check.ExpectedFailure
		// Do not treat a check as an expectation if its whole name is a kind, such as "expect". Such a check reports
		// a step that could not be carried out, and is named after the step's key.
		if kind := c.EffectiveKind(); kind != "" && c.Name != string(kind) {
			c.Kind, c.Values, c.At = kind, recoverOperands(c.Found), oldTime(oldStepTime, c.Message)
		} else if violated && slices.ContainsFunc(scenario.Invariants(), named) {
			recoverViolation(c)
		}
	}
}

// recoverSubjects fills in the Subject of each warning or note from an earlier release, if the details in its
// message can vary between runs. Reports recognize the same warning in several runs by its Subject; see [keyOf].
func recoverSubjects(warnings []result.Warning) {
	for i, w := range warnings {
		match := oldSubject.FindStringSubmatch(w.Message)
		if w.Subject == "" && match != nil && !oldFixedReason.MatchString(w.Message) {
			warnings[i].Subject = match[1]
		}
	}
}

// recoverWrittenGroups fills in the Group of each step of a schedule that sends a put_group.
func recoverWrittenGroups(steps []result.Step) {
	for i, s := range steps {
		if name, ok := strings.CutPrefix(s.Detail, "put_group "); ok && s.Kind == history.WriteBegin && s.Group == "" {
			steps[i].Group = name
		}
	}
}

// recoverOperands returns the values in a text such as "a is 1, b is 2".
func recoverOperands(found string) check.List {
	parts := oldOperandName.Split(found, -1)
	if parts[0] != "" {
		return check.List{}
	}
	return check.ListOf(parts[1:]...)
}

// recoverSymptom returns the [check.Result.Symptom] of a check from an earlier release. For a failed expectation,
// that is the statuses other than 200 in its message, as in "status 429". For the check of an interrupted run, it
// is [triage.Interrupted]. How the searches of a load failed cannot be recovered.
func recoverSymptom(c *result.Check) string {
	if c.Name == triage.ProcessCheck && strings.HasPrefix(c.Message, "interrupted at ") {
		return triage.Interrupted
	}
	if c.Verdict != check.Failed || c.EffectiveKind() == "" {
		return ""
	}
	var statuses []string
	for _, match := range oldStatus.FindAllStringSubmatch(c.Message, -1) {
		if status := cmp.Or(match[1], match[2]); status == "0" {
			statuses = append(statuses, "no response")
		} else if status != "200" {
			statuses = append(statuses, "status "+status)
		}
	}
	slices.Sort(statuses)
	return strings.Join(slices.Compact(statuses), ", ")
}

func recoverViolation(c *result.Check) {
	c.Summary = oldSummary.FindStringSubmatch(c.Message)[1] // The pattern matches every text.
	var bugs []string
	for _, match := range oldKnownBug.FindAllStringSubmatch(c.Message, -1) {
		bugs = append(bugs, match[1])
	}
	c.KnownBugs = check.ListOf(bugs...)
	if c.Schedule != "" && c.Step == 0 {
		c.Step = int(oldTime(oldLateStep, c.Message).Elapsed)
	}
}

// oldTime returns the time that a pattern captures in a message, if any.
func oldTime(pattern *regexp.Regexp, message string) check.Time {
	match := pattern.FindStringSubmatch(message)
	if match == nil {
		return check.Time{}
	}
	elapsed, err := time.ParseDuration(match[1])
	return check.Time{Elapsed: elapsed, Valid: err == nil}
}
