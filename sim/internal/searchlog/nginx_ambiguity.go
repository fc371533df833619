package searchlog

import (
	"slices"
	"strconv"
	"strings"
)

// Ambiguity says that an nginx log has several words that look like one variable, and no label that tells
// them apart. The first was read. The values are those of one line.
type Ambiguity struct {
	Line        int
	Meaning     string // "duration" or "node"
	Read, Other string
	Label       string // what would decide in the log_format, such as rt=$request_time
}

// nginxEvidence collects what the lines of an nginx log show about their words. Shape alone cannot decide:
// "0.001 0.383" can be a connect time and a request time, and "0.383 55.000" a request time and the age of
// the connection. A rival is a later word that could be the variable for which a bare word was taken.
type nginxEvidence struct {
	words []nginxWord // a buffer for the current line
	// addressLabels has the labels that have stood for $upstream_addr. They still do in a line without an
	// upstream. Until then, ua="-" can be a missing user agent.
	addressLabels map[string]bool

	searches       int
	duration, node rivals
	readMillis     int64           // the sum of the bare times that were read
	rivalMillis    int64           // the sum of their rivals
	clearNodes     map[string]bool // the addresses that had no rival
	rivalIsNode    bool            // Some line's rival is among clearNodes.
}

func newNginxEvidence() nginxEvidence {
	return nginxEvidence{addressLabels: map[string]bool{}, clearNodes: map[string]bool{}}
}

// rivals counts the lines in which a variable has a rival, and keeps the first as an example.
type rivals struct {
	lines int
	first Ambiguity
}

func (v *rivals) add(a Ambiguity) {
	if v.lines == 0 {
		v.first = a
	}
	v.lines++
}

// preferLabels ignores the words that only look like a variable, if another has that variable's label.
func (r *reader) preferLabels(words []nginxWord) {
	labelled := make([]string, 0, 4)
	for i := range words {
		w := &words[i]
		variable := r.labelledVariable(w)
		if variable == "" {
			continue
		}
		w.certain = true
		if !slices.Contains(labelled, variable) {
			labelled = append(labelled, variable)
		}

		if variable == upstreamAddr && w.ignored && words[i+1].label == "" {
			words[i+1].label = w.label // An unquoted list passes its label on to the last upstream.
		} else {
			w.ignored = false // A comma after it only separates the variables of the format.
		}
	}

	for i, w := range words {
		if !w.certain && slices.Contains(labelled, w.name) {
			words[i].ignored = true
		}
	}
	preferUpstreamTime(words)
}

// labelledVariable returns the variable that a word's label stands for, or "". An address with an unknown
// label, such as backend= or client=, counts as a bare word.
func (r *reader) labelledVariable(w *nginxWord) string {
	label := strings.ToLower(w.label)
	switch {
	case label == "":
		return ""
	case label == "msec" && isNumber(w.value):
		return msec
	case (w.label == "rt" || label == "request_time") && isNumber(w.value):
		return requestTime
	case label == "upstream_addr", r.nginx.addressLabels[label]:
		return upstreamAddr
	case w.name == upstreamAddr && (label == "ua" || label == "upstream" || r.labelMeans(w, nodeField)):
		r.nginx.addressLabels[label] = true
		return upstreamAddr
	}
	return ""
}

func (r *reader) labelMeans(w *nginxWord, m meaning) bool {
	f := r.fieldNamed(w.label)
	return f != nil && f.meaning == m
}

// preferUpstreamTime takes a labelled $upstream_response_time in place of the bare times, if the first of them
// is shorter. That one cannot be $request_time, which includes the upstream's time.
func preferUpstreamTime(words []nginxWord) {
	bare := firstBare(words, requestTime)
	labelled := slices.IndexFunc(words, func(w nginxWord) bool {
		return w.label == "urt" || w.label == "upstream_response_time"
	})
	if bare < 0 || labelled < 0 {
		return
	}
	value := lastUpstream(words[labelled].value)
	if millisOf(value) <= millisOf(words[bare].value)+roundingMillis {
		return
	}
	for i, w := range words {
		words[i].ignored = w.ignored || w.name == requestTime
	}
	words[bare] = nginxWord{name: "$upstream_response_time", value: value}
}

// roundingMillis is how far nginx's times for the same period can be apart.
const roundingMillis = 1

// millisOf converts one of nginx's times to milliseconds. Any other value gives 0.
func millisOf(value string) int64 {
	if !hasMillis(value) {
		return 0
	}
	millis, _ := strconv.ParseInt(strings.Replace(value, ".", "", 1), 10, 40) // An overflow gives the maximum.
	return millis
}

// firstBare returns the position of the word that is taken for a variable by its shape, or -1.
func firstBare(words []nginxWord, variable string) int {
	return slices.IndexFunc(words, func(w nginxWord) bool {
		return w.name == variable && !w.ignored && !w.certain
	})
}

// compareBareWords notes whether later words rival the bare ones from which a search's record has its
// duration and its node.
func (r *reader) compareBareWords(words []nginxWord, rec *record) {
	r.nginx.searches++
	if i := firstBare(words, requestTime); i >= 0 && rec.nameEndsWith(durationField, requestTime) {
		r.compareTimes(words[i].value, words[i+1:])
	}
	if i := firstBare(words, upstreamAddr); i >= 0 && rec.nameEndsWith(nodeField, upstreamAddr) {
		r.compareAddresses(lastUpstream(words[i].value), words[i+1:])
	}
}

// compareTimes looks for a later time that is over twice as long as the one that was read.
func (r *reader) compareTimes(read string, later []nginxWord) {
	longest := read
	for _, w := range later {
		couldBeDuration := w.name == requestTime || (w.label != "" && r.labelMeans(&w, durationField))
		if couldBeDuration && !w.ignored && millisOf(w.value) > millisOf(longest) {
			longest = w.value
		}
	}
	r.nginx.readMillis += millisOf(read)
	if millisOf(longest) > 2*millisOf(read)+roundingMillis {
		r.nginx.rivalMillis += millisOf(longest)
		r.nginx.duration.add(Ambiguity{r.line, "duration", read, longest, "rt=" + requestTime})
	}
}

// compareAddresses looks for a later address that differs from the one that was read.
func (r *reader) compareAddresses(read string, later []nginxWord) {
	const maxAddresses = 1000 // far more than a cluster has nodes
	e := &r.nginx
	for _, w := range later {
		if other := lastUpstream(w.value); w.name == upstreamAddr && !w.ignored && other != read {
			e.node.add(Ambiguity{r.line, "node", read, other, "ua=" + upstreamAddr})
			e.rivalIsNode = e.rivalIsNode || e.clearNodes[other]
			return
		}
	}
	if len(e.clearNodes) < maxAddresses {
		e.clearNodes[read] = true
	}
}

// ambiguities returns the variables that have a rival in most lines. A few lines suffice if they matter: if
// their times would more than double the total, as when most searches are too brief to tell, or if their
// second address is the node of other lines, as when only some clients come through a gateway.
func (e *nginxEvidence) ambiguities() (all []Ambiguity) {
	if 2*e.duration.lines > e.searches || e.rivalMillis > 2*e.readMillis {
		all = append(all, e.duration.first)
	}
	if 2*e.node.lines > e.searches || e.rivalIsNode {
		all = append(all, e.node.first)
	}
	return all
}
