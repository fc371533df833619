package importer

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// Draft is an imported scenario, together with lines of text that tell the user where its values came
// from. Values are measured directly, fitted so that a simulation matches a measurement, or assumed.
type Draft struct {
	// File is the scenario. The import's warnings are in File.Imported.
	File *scenario.File
	// Read says how each log was interpreted: its format, and which field gave the time, the user, and so
	// on.
	Read     []string
	Measured []string
	Fitted   []string
	Assumed  []string
	// Checked compares the search rate in the log with the rate that the cluster reports. [Draft.Verify]
	// fills it in.
	Checked []string
	Skipped []string
	// UnclearTimes is set if a log does not say whether its times are starts or ends, and the limit of one of the
	// cluster's groups depends on that. The draft must then not be used. [ReadLogs] has checked only the likely limits.
	UnclearTimes error

	cluster     *Cluster
	distortions distortions
	// requests has the individual searches to replay. It is nil if the load is generated from the
	// cluster's statistics.
	requests *Requests
	// shardTimes maps each index to the mean time that one of its shards spends on a search.
	shardTimes map[string]time.Duration
	// trafficByGroup tells how busy each workload group is. It has searches per second if the load is generated
	// from statistics, and numbers of searches if they are replayed. For polls, [Draft.describePolls] reduces it to
	// the searches that a poll saw.
	trafficByGroup map[string]float64
	// notes maps a key of the scenario, such as cluster.latency, to the YAML comment that is written after
	// it.
	notes map[string]string
	// shown has the lines of Measured, Assumed and Checked that are important enough to print on the
	// screen. Other such lines normally go into the scenario's comments.
	shown []string
	// unread has the lines of Skipped that say what could not be read from the cluster. They go into the
	// scenario's comments and not on the screen, because the important failures also cause a warning.
	unread []string
	// hazards says how OpenSearch can misapply the cluster's own rules. They go only on the screen, because they may
	// name users.
	hazards []hazard
}

// newDraft starts a scenario with the cluster's settings, indices, groups and rules. The caller adds the
// nodes and the loads.
func (c *Cluster) newDraft() *Draft {
	d := &Draft{
		cluster:        c,
		notes:          map[string]string{},
		shardTimes:     map[string]time.Duration{},
		trafficByGroup: map[string]float64{},
	}
	d.File = &scenario.File{Imported: &scenario.Imported{Warnings: slices.Clone(c.warnings)}}
	d.chooseProfile()
	if len(c.settings) > 0 {
		d.File.Cluster.Settings = c.settings
	}
	d.copyIndices()
	d.copyGroups()
	for _, what := range slices.Sorted(maps.Keys(c.Skipped)) {
		d.unread = append(d.unread, what+": "+c.Skipped[what])
	}
	d.Skipped = slices.Clone(d.unread)
	return d
}

func addLine(list *[]string, format string, args ...any) {
	if line := fmt.Sprintf(format, args...); !slices.Contains(*list, line) {
		*list = append(*list, line)
	}
}

func (d *Draft) warn(format string, args ...any) { addLine(&d.File.Imported.Warnings, format, args...) }

// show adds a line to a list such as d.Assumed, and marks the line to be printed on the screen instead of
// in the scenario's comments.
func (d *Draft) show(list *[]string, format string, args ...any) {
	addLine(list, format, args...)
	addLine(&d.shown, format, args...)
}

// finding is one line of the import's report, with a label such as "measured" or "warning".
type finding struct {
	label, text string
	onScreen    bool
}

// findings returns all lines of the import's report. A line is marked for the screen if it may change what the user
// does next; the others become comments in the scenario file. Lines that quote a malformed line of a log always go
// to the screen, because they may contain user names, which must stay out of the file.
func (d *Draft) findings() (all []finding) {
	add := func(label string, onScreen bool, lines ...string) {
		for _, line := range lines {
			all = append(all, finding{label, line, onScreen || slices.Contains(d.shown, line)})
		}
	}

	var corrected, warnings, advice []string
	switch {
	case d.requests == nil:
		advice = d.advisePolls(
			"stats counters hide bursts, so to size a limit by how many searches it throttles, measure the cluster with wlmsim import URL --poll")
	case d.requests.polled:
		advice = d.adviseToPollAgain()
	}
	for _, distortion := range d.File.Imported.Distortions {
		switch reason, remedy := distortion.Describe(); {
		case distortion.Kind == scenario.LogPolled:
			// Every import with --poll has this distortion, so it is not worth a warning. wlmsim size explains its
			// effect on the limit.
		case distortion.Kind == scenario.LogUnserved:
			// A few searches with a 502 or 503 seldom matter, so there is no warning here. wlmsim size knows the
			// goal, and warns if they could affect it.
		case distortion.Kind == scenario.LogQueueing:
			warnings = append(warnings, reason+". wlmsim size can still find a limit that throttles few searches, "+
				"but not one that protects other searches")
		case distortion.Kind == scenario.LogWaits:
			warnings = append(warnings, reason)
		case distortion.Kind == scenario.LogRetries && d.requests != nil && d.requests.polled:
			// Add no warning, because [Draft.describePolls] has already reported the throttled searches.
		case remedy == "":
			corrected = append(corrected, reason)
		case d.hasGap():
			// Such a log gives not even an estimate. The command's last line says how to get a complete one.
			warnings = append(warnings, reason)
		case d.requests != nil && d.requests.polled:
			// The remedy is not printed. For polls, it would be to try the limit in monitor mode, but there is no
			// limit yet. wlmsim size gives that advice later.
			warnings = append(warnings, reason)
		default:
			warnings = append(warnings, reason)
			advice = d.advisePolls(remedy)
		}
	}

	add("read", true, d.Read...)
	for _, line := range d.Skipped {
		add("skipped", !slices.Contains(d.unread, line), line)
	}
	add("corrected", false, corrected...)
	// If the loads are generated from statistics, these lines are printed, because they tell the user the
	// names of the loads.
	add("measured", d.requests == nil, d.Measured...)
	add("fitted", false, d.Fitted...)
	add("assumed", false, d.Assumed...)
	add("checked", false, d.Checked...)
	add("warning", true, slices.Concat(warnings, d.File.Imported.Warnings)...)
	add("advice", true, advice...)
	for _, h := range d.hazards {
		add("warning", true, h.warning)
		add("advice", true, h.advice)
	}
	return all
}

// writeFindings writes lines of the import's report, each preceded by prefix. onScreen selects the lines
// for the terminal (true) or those for the scenario's comments (false).
func (d *Draft) writeFindings(w io.Writer, prefix string, onScreen bool) {
	// At most this many lines are written for each label, such as "skipped". The rest are only counted.
	const most = 30
	all := slices.DeleteFunc(d.findings(), func(f finding) bool { return f.onScreen != onScreen })
	count := map[string]int{}
	for i, f := range all {
		count[f.label]++
		isLast := i+1 == len(all) || all[i+1].label != f.label
		if count[f.label] <= most {
			fmt.Fprintf(w, "%s%-9s %s\n", prefix, f.label, printable(f.text))
		} else if isLast {
			fmt.Fprintf(w, "%s%-9s and %d more\n", prefix, f.label, count[f.label]-most)
		}
	}
}

// printable makes text safe to put in a YAML comment, by replacing line breaks and other unprintable
// characters.
func printable(text string) string {
	return strings.Map(func(r rune) rune {
		if !unicode.IsGraphic(r) {
			return unicode.ReplacementChar
		}
		return r
	}, text)
}

// Report writes the summary that wlmsim import prints: what was read, what was skipped, and any warnings.
// Further details are in the comments of the scenario file; see [Draft.Text].
func (d *Draft) Report(w io.Writer) { d.writeFindings(w, "", true) }

// Text returns the scenario as YAML, with comments that say which values were measured, fitted or assumed.
func (d *Draft) Text() []byte {
	f := *d.File
	if i := f.Imported; i != nil && len(i.Warnings)+len(i.Distortions) == 0 {
		if !i.UsersAssumed && !i.DurationsAssumed && !i.LimitsNotEnforced {
			f.Imported = nil
		}
	}
	var out bytes.Buffer
	// path has the nested YAML keys that lead to the current line, such as [cluster latency].
	var path []string
	for line := range strings.Lines(string(scenario.Print(&f))) {
		line = strings.TrimRight(line, "\n")
		text := strings.TrimLeft(line, " ")
		level := (len(line) - len(text)) / 2
		key, _, _ := strings.Cut(text, ":")
		path = append(path[:min(level, len(path))], key)
		out.WriteString(line)
		if note := d.notes[strings.Join(path, ".")]; note != "" {
			out.WriteString("   # " + note)
		}
		out.WriteByte('\n')
	}
	if d.File.Imported != nil {
		out.WriteString("\n" + findingsHeading + "\n")
		d.writeFindings(&out, "# ", false)
	}
	return out.Bytes()
}

// findingsHeading begins the comments at the end of an imported scenario.
const findingsHeading = "# How wlmsim import made this file:"

// HasWritten reports whether a scenario with this text seems to come from an import. The key "imported" cannot always
// tell, since an import that had nothing to doubt omits it.
func HasWritten(f *scenario.File, text []byte) bool {
	return f.Imported != nil || bytes.Contains(text, []byte(findingsHeading))
}

// FirstGroup returns the workload group for which wlmsim import suggests sizing a limit, or "" if there
// are no groups. It is the group with the most searches. After polling, only the searches that polls saw
// are counted.
func (d *Draft) FirstGroup() string {
	if len(d.File.Groups) == 0 {
		return ""
	}
	return slices.MaxFunc(d.File.Groups, func(a, b scenario.Group) int {
		return cmp.Compare(d.trafficByGroup[a.Name], d.trafficByGroup[b.Name])
	}).Name
}

// millis formats a duration in milliseconds, such as "51 ms".
func millis(d time.Duration) string {
	return strconv.FormatFloat(significant(float64(d)/float64(time.Millisecond)), 'f', -1, 64) + " ms"
}

// significant rounds v to three significant digits.
func significant(v float64) float64 {
	rounded, _ := strconv.ParseFloat(strconv.FormatFloat(v, 'g', 3, 64), 64)
	return rounded
}

// examples joins the first three names for a message, and says how many more there are.
func examples(names []string) string { return english.List(names, 3) }
