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
// the connection. A rival is another word that could be the variable for which a bare word was taken.
type nginxEvidence struct {
	words []nginxWord // a buffer for the current line
	// uaIsUpstream is set once the label ua has had an address. Until then, ua="-" can be a missing user agent,
	// and undecided lists the searches of such lines, by their positions in Log.Searches.
	uaIsUpstream bool
	undecided    []int

	searches       int
	duration, node rivals
	readMillis     int64           // the sum of the bare times that were read
	rivalMillis    int64           // the sum of their rivals
	unrivalled     map[string]bool // the addresses that had no rival
	rivalIsNode    bool            // Some line's rival is among unrivalled.
}

func newNginxEvidence() nginxEvidence {
	return nginxEvidence{unrivalled: map[string]bool{}}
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
		w.hasKnownLabel = true
		if mayLackUpstream(*w) {
			w.value = "-"
		}
		if r.exactField(w.name) == nil { // The label is known only here, as in RT=0.400 or ua=unix:/run/a.
			w.name = variable
		}
		if !slices.Contains(labelled, variable) {
			labelled = append(labelled, variable)
		}

		if variable == upstreamAddr && w.ignored && !w.quoted && words[i+1].label == "" {
			words[i+1].label = w.label // An unquoted list passes its label on to the last upstream.
		} else {
			w.ignored = false // A comma after it only separates the variables of the format.
		}
	}

	for i, w := range words {
		if !w.hasKnownLabel && slices.Contains(labelled, w.name) {
			words[i].ignored = true
		}
	}
}

// labelledVariable returns the variable that a word's label stands for, or "". An address with an unknown
// label, such as backend= or client=, counts as a bare word.
func (r *reader) labelledVariable(w *nginxWord) string {
	label := strings.ToLower(w.label)
	isAddress := w.name == upstreamAddr || strings.HasPrefix(w.value, "unix:")
	switch {
	case label == "":
		return ""
	case label == "msec" && isNumber(w.value):
		return msec
	case (label == "rt" || label == "request_time") && isNumber(strings.TrimRight(w.value, "ms")):
		return requestTime
	case label == "upstream_addr", r.nginx.uaIsUpstream && mayLackUpstream(*w):
		return upstreamAddr
	case isAddress && label == "ua":
		r.takeUAForUpstream()
		return upstreamAddr
	case isAddress && r.labelMeans(w, nodeField):
		return upstreamAddr
	}
	return ""
}

// mayLackUpstream reports whether a word can be ua=$upstream_addr in a line that reached no server. nginx then
// logs "-" or the name of the upstream block, while a user agent usually has a slash.
func mayLackUpstream(w nginxWord) bool {
	return strings.EqualFold(w.label, "ua") && w.name != upstreamAddr && !strings.Contains(w.value, "/")
}

// takeUAForUpstream also forgets the nodes that earlier lines took from a bare word, for lack of an address in ua.
func (r *reader) takeUAForUpstream() {
	for _, i := range r.nginx.undecided {
		if i < len(r.Searches) {
			r.Searches[i].Node = 0
		}
	}
	r.nginx.uaIsUpstream, r.nginx.undecided = true, nil
}

func (r *reader) labelMeans(w *nginxWord, m meaning) bool {
	f := r.exactField(w.label)
	return f != nil && f.meaning == m
}

// roundingMillis is how far nginx's times for the same period can be apart, since one of its clocks can
// advance in steps of 4 ms.
const roundingMillis = 4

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
		return w.name == variable && !w.ignored && !w.hasKnownLabel
	})
}

// compareBareWords notes whether later words rival the bare ones from which a search's record has its
// duration and its node.
func (r *reader) compareBareWords(words []nginxWord, rec *record) {
	r.nginx.searches++
	if i := firstBare(words, requestTime); i >= 0 && rec.nameEndsWith(durationField, requestTime) {
		r.compareTimes(words[i].value, words)
	}
	if i := firstBare(words, upstreamAddr); i >= 0 && rec.nameEndsWith(nodeField, upstreamAddr) {
		r.compareAddresses(lastUpstream(words[i].value), words[i+1:])
		if slices.ContainsFunc(words, mayLackUpstream) {
			r.nginx.undecided = append(r.nginx.undecided, len(r.Searches)-1)
		}
	}
}

// couldBeDuration reports whether a word can be the time that a search took, or a part of it. Under a label with
// "time", a timestamp or the age of the connection cannot.
func (r *reader) couldBeDuration(w *nginxWord) bool {
	label := strings.ToLower(w.label)
	isTime := strings.Contains(label, "time") && !strings.Contains(label, "conn") && !isTimestamp(w.value)
	return w.name == requestTime || label == "urt" || label == "ut" || isTime || (label != "" && r.labelMeans(w, durationField))
}

// compareTimes looks for a time that is over twice as long as the one that was read. Those that were taken for
// failed upstreams count too, since a format can have commas between its variables.
func (r *reader) compareTimes(read string, words []nginxWord) {
	longest := read
	for _, w := range words {
		if value := lastUpstream(w.value); millisOf(value) > millisOf(longest) && r.couldBeDuration(&w) {
			longest = value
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
		other := lastUpstream(w.value)
		if w.name == upstreamAddr && !w.ignored && other != read && !namesClient(w.label) {
			e.node.add(Ambiguity{r.line, "node", read, other, "ua=" + upstreamAddr})
			e.rivalIsNode = e.rivalIsNode || e.unrivalled[other]
			return
		}
	}
	if len(e.unrivalled) < maxAddresses {
		e.unrivalled[read] = true
	}
}

// namesClient reports whether a label stands for the address of a client.
func namesClient(label string) bool {
	return slices.ContainsFunc([]string{"client", "remote", "forwarded", "xff"}, func(part string) bool {
		return strings.Contains(strings.ToLower(label), part)
	})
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
