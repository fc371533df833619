package observer

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/sim/internal/player/load"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

const (
	// namedChanges is how many changes the label of a period names before it says "N more changes".
	namedChanges = 3
	// longMention is the length above which the brief form of a label may abbreviate a change's text that an
	// earlier label already has; see [labeler.next].
	longMention = 20
)

// labeler writes the labels of a timeline's periods. It must be asked for them in order, because a label can
// abbreviate what an earlier one has said.
type labeler struct {
	file    *scenario.File
	changes []change // The changes are sorted by start time.
	named   []string // named has the text of each change that a label has mentioned so far.
	// stoppedAt is when the run was stopped, or forever. A label omits the rates that a ramp would have reached
	// later.
	stoppedAt time.Duration
}

// mention is one part of a label, such as `end of "crash of d1"`.
type mention struct {
	prefix, text, suffix string
	earlier              bool // The change began in an earlier period.
}

// next returns the label of the period from..until, such as `load "web" starts; ongoing: crash of d1`. The label
// first names the slow requests that have just finished. Next come the faults and configuration changes that begin
// in the period or, if there are none, the faults that have just ended. If merged is set, the period combines several
// for lack of rows, and its label also names the faults that end within it. The label then names the loads that
// start or end, the rates of ramps, and what is ongoing.
//
// brief is the same label, but may abbreviate a long text that an earlier label already has. It is "" if nothing
// was abbreviated.
func (l *labeler) next(from, until time.Duration, merged bool) (label, brief string) {
	recent, ongoing := l.mentions(from, until, merged)
	recent, ongoing = firstMentions(recent), firstMentions(ongoing)
	if ongoing != nil {
		ongoing[0].prefix = "ongoing: "
	}

	loadsEnd := load.End(l.file)
	for i := range l.file.Load {
		if rates := ratesOf(l.file, &l.file.Load[i], loadsEnd, from, min(until, l.stoppedAt), merged); rates != "" {
			recent = append(recent, mention{prefix: fmt.Sprintf("load %q: %s", l.file.Load[i].Name, rates)})
		}
	}
	mentions := append(recent, ongoing...)

	before := l.named
	for _, m := range mentions {
		l.named = append(l.named, m.text)
	}
	var texts, briefTexts []string
	for _, m := range mentions {
		texts = append(texts, m.prefix+m.text+m.suffix)
		if m.earlier && slices.Contains(before, m.text) {
			m.text = abbreviation(m.text, l.named)
		}
		briefTexts = append(briefTexts, m.prefix+m.text+m.suffix)
	}

	join := func(texts []string) string {
		text := cmp.Or(strings.Join(texts, "; "), "start")
		if merged {
			return "several periods merged: " + text
		}
		return text
	}
	if slices.Equal(texts, briefTexts) {
		return join(texts), ""
	}
	return join(texts), join(briefTexts)
}

// firstMentions returns the first [namedChanges] mentions. If there are more, it adds a last one such as "2 more
// changes".
func firstMentions(all []mention) []mention {
	if len(all) <= namedChanges {
		return all
	}
	return append(all[:namedChanges], mention{prefix: english.Count(len(all)-namedChanges, "more change")})
}

// mentions returns the changes that the label of a period can name, the most important first. ongoing has the
// faults and pending requests that began in an earlier period, and have not ended.
func (l *labeler) mentions(from, until time.Duration, merged bool) (recent, ongoing []mention) {
	var begun, continuing, ended, endedWithin, returned []change
	var ofLoads []mention
	for _, c := range l.changes {
		begins := c.from >= from && c.from < until
		justEnded := c.to > c.from && simultaneous(c.to, from)
		continues := c.from < from && c.to > from && !justEnded
		endsWithin := merged && continues && c.to < until && !simultaneous(c.to, until)
		switch {
		case c.kind == ofLoad && begins:
			ofLoads = append(ofLoads, mention{text: c.text})
		case c.kind != ofCluster:
		case (justEnded || endsWithin) && c.request:
			returned = append(returned, c)
		case begins:
			begun = append(begun, c)
		case endsWithin:
			endedWithin = append(endedWithin, c)
		case continues:
			continuing = append(continuing, c)
		case justEnded:
			ended = append(ended, c)
		}
	}

	for _, s := range bundles(returned) {
		recent = append(recent, mention{text: s.text, suffix: " finished" + s.note, earlier: true})
	}
	for _, s := range bundles(begun) {
		recent = append(recent, s.mention(from))
	}
	if begun != nil {
		ended = nil
	}
	for _, s := range bundles(append(ended, endedWithin...)) {
		recent = append(recent, mention{prefix: `end of "`, text: s.text, suffix: `"`, earlier: true})
	}
	for _, s := range bundles(continuing) {
		ongoing = append(ongoing, s.mention(from))
	}
	return append(recent, ofLoads...), ongoing
}

// bundle stands for changes that a label names together: the repetitions of one change, and those
// that differ only in their node. Its times are those of the first change.
type bundle struct {
	change
	times int
	nodes []string
}

// bundles groups changes, so that the crashes of two nodes become "crash of d1, d2".
func bundles(changes []change) (all []bundle) {
	type key struct {
		text, note string
		pending    bool
	}

	var repeated []bundle
	indexOf := map[key]int{}
	for _, c := range changes {
		k := key{c.text, c.note, c.isPending()}
		if _, seen := indexOf[k]; !seen {
			indexOf[k] = len(repeated)
			repeated = append(repeated, bundle{change: c, nodes: []string{c.node}})
		}
		repeated[indexOf[k]].times++
	}

	// The repetitions are counted by now. Merge the bundles that differ only in their node.
	for _, s := range repeated {
		i := -1
		if s.node != "" {
			i = slices.IndexFunc(all, s.differsOnlyInNode)
		}
		if i < 0 {
			all = append(all, s)
		} else {
			all[i].nodes = append(all[i].nodes, s.node)
		}
	}

	for i, s := range all {
		all[i].text = strings.Replace(s.text, s.node, english.List(s.nodes, shownNodes), 1)
	}
	return all
}

func (s *bundle) differsOnlyInNode(other bundle) bool {
	return other.node != "" && s.times == other.times && strings.Replace(s.text, s.node, other.node, 1) == other.text
}

// mention returns the part of a label that names the bundle, for the period that starts at from. The bundle's
// changes begin in that period, or are still in force in it.
func (s *bundle) mention(from time.Duration) mention {
	m := mention{text: s.text, suffix: s.note, earlier: s.from < from && s.times == 1}
	switch {
	case s.isPending() && s.from < from && s.times > 1:
		m.suffix = fmt.Sprintf(" (%d requests) still unanswered", s.times)
	case s.isPending() && s.from < from:
		m.suffix = " still unanswered"
	case s.isPending() && s.times > 1:
		m.suffix += fmt.Sprintf(" (%d slow requests)", s.times)
	case s.isPending() && s.to == forever:
		m.suffix = " sent, no response"
	case s.isPending():
		ending := " sent, response after "
		if s.note == noResponseNote {
			ending = " sent, ended after "
		}
		m.suffix = ending + scenario.Duration((s.to - s.from).Round(100*time.Millisecond)).String() + s.note
	case s.request && s.times > 1:
		m.suffix += fmt.Sprintf(" (%d requests)", s.times)
	case s.times > 1:
		m.suffix += fmt.Sprintf(" (%d times)", s.times)
	}
	return m
}

// abbreviation returns the first words of a long text, as few as are needed to distinguish it from the other
// texts. That is usually the kind of the fault, such as "partition ...".
func abbreviation(text string, others []string) string {
	words := strings.Fields(text)
	// Keep a short text whole, and also one that begins with a node's name, since "d1 ..." would not say what
	// happened.
	if len(text) <= longMention || strings.ContainsAny(words[0], "0123456789") {
		return text
	}
	for n := 1; n < len(words); n++ {
		start := strings.Join(words[:n], " ")
		sharesStart := func(other string) bool { return other != text && strings.HasPrefix(other, start) }
		splitsBraces := strings.Count(start, "{") != strings.Count(start, "}")
		if slices.ContainsFunc(others, sharesStart) || splitsBraces {
			continue
		}
		return start + " ..."
	}
	return text
}
