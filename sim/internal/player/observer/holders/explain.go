package holders

import (
	"cmp"
	"maps"
	"slices"
	"sort"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/wlm"
)

// Explain sets the field FullBuckets of each period. It returns one explanation for each cause of 429s, summed
// over all periods, and the explanations of full search pools. The explanation with the most 429s comes first.
//
// The periods must be sorted and begin at time 0. groupNames maps the IDs of groups to their names.
func (t *Tracker) Explain(periods []result.Period, groupNames map[string]string) []result.Explanation {
	if t == nil {
		return nil
	}

	t.tallyOutdated()
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, attempt := range t.attempts {
		attempt.recordRejectionTimes()
	}

	sums := make([]map[topic]*tally, len(periods))
	for key, one := range t.tallies {
		if one.swallowed == one.throttled {
			continue
		}
		i := periodAt(periods, key.segment)
		key.group = cmp.Or(groupNames[key.group], key.group)
		if sums[i] == nil {
			sums[i] = map[topic]*tally{}
		}
		if sums[i][key.topic] == nil {
			sums[i][key.topic] = newTally()
		}
		sums[i][key.topic].add(one)
	}

	byCause := causes{}
	for i, byTopic := range sums {
		for about, sum := range byTopic {
			b := sum.fullBucket(about)
			if !about.queued {
				periods[i].FullBuckets = append(periods[i].FullBuckets, b)
			}
			byCause.add(sum.causeKeyOf(about, &b), i, sum)
		}
		slices.SortFunc(periods[i].FullBuckets, func(a, b result.FullBucket) int {
			return cmp.Or(b.Throttled-a.Throttled, strings.Compare(a.Description, b.Description))
		})
	}

	list := append(byCause.explanations(periods), t.explainPoolsLocked(periods)...)
	slices.SortFunc(list, func(a, b result.Explanation) int {
		mostFirst := cmp.Compare(b.Throttled+b.Rejected+b.Queued, a.Throttled+a.Rejected+a.Queued)
		return cmp.Or(mostFirst, cmp.Compare(a.From, b.From), strings.Compare(a.Description, b.Description))
	})
	return list
}

// periodAt returns the index of the period that contains a time.
func periodAt(periods []result.Period, at time.Duration) int {
	return sort.Search(len(periods), func(i int) bool { return periods[i].From > at.Seconds() }) - 1
}

// tallyOutdated describes the outdated limits that inspections have found, and adds the descriptions to their
// tallies. This must wait for the end of the run, when it is known how long each limit stayed outdated; see
// [Cluster.Outdated].
func (t *Tracker) tallyOutdated() {
	t.mu.Lock()
	samples := t.outdated
	t.outdated = nil
	t.mu.Unlock()
	for _, s := range samples {
		if text := s.describe(); text != "" {
			t.mu.Lock()
			s.tally.outdated[text] += s.weight
			t.mu.Unlock()
		}
	}
}

func (t *tally) fullBucket(about topic) result.FullBucket {
	responses := t.throttled - t.swallowed
	b := result.FullBucket{
		Group: about.group, By: about.by, Cause: about.cause(),
		Throttled: responses, Inspected: min(t.inspections, responses),
		Nodes: mainNodes(t.nodes), Owners: mainNodes(t.owners), Limit: float64(about.nodeLimit + about.sharedLimit),
	}
	if texts := t.outdated.ranked(); texts != nil {
		b.Outdated, b.OutdatedShare = texts[0], ratio(t.outdated[texts[0]], t.lastInspected)
	}
	if names := t.principals.ranked(); names != nil {
		b.Principal, b.OtherPrincipals = names[0], len(names) > 1
	}

	switch about.reply {
	case wlm.SharedSilent:
		b.OwnerState = silent
		// An inspection records why the owner did not respond. A live run can end during the first inspection, so
		// there may be no such record.
		if obstacles := t.obstacles.ranked(); obstacles != nil {
			b.OwnerState = cmp.Or(obstacles[0], silent)
		}
	case wlm.SharedNotOwner:
		b.OwnerState = notOwner
	}

	permits := counts{}
	total := 0
	for name, h := range t.holders {
		permits[name] = h.permits
		total += h.permits
	}
	for _, name := range permits.ranked() {
		h := t.holders[name]
		b.Holders = append(b.Holders, result.Holder{
			Name: name, Permits: ratio(h.permits, t.throttled), Share: ratio(h.permits, total), Longest: h.longest.Seconds(),
			RetryShare: ratio(h.retries, h.permits), GaveUpShare: ratio(h.abandoned, h.inspected), Waits: h.rankedWaits(),
		})
	}

	b.Description = t.describe(&b, about)
	return b
}

// cause returns the cause of the topic's 429s, as [result.Causes] names it in JSON.
func (about topic) cause() string {
	switch {
	case about.queueFull:
		return "queue_full"
	case about.reply == "":
		return "node_limit"
	case about.reply == wlm.SharedFull:
		return "shared_limit"
	}
	return "owner_unavailable"
}

func (h *holderTally) rankedWaits() (waits []result.Wait) {
	mostFirst := func(a, b reason) int { return cmp.Or(h.waits[b].permits-h.waits[a].permits, a.compare(b)) }
	for _, r := range slices.SortedFunc(maps.Keys(h.waits), mostFirst) {
		w := h.waits[r]
		wait := result.Wait{
			Kind:     r.kind,
			Detail:   r.detail,
			Nodes:    mainNodes(w.nodes),
			Share:    ratio(w.permits, h.inspected),
			Longest:  w.longest.Seconds(),
			CutShort: w.cutShort,
		}
		if names := w.threads.ranked(); names != nil {
			wait.ThreadHolder, wait.ThreadShare = names[0], ratio(w.threads[names[0]], w.threads.total())
		}
		waits = append(waits, wait)
	}
	return waits
}

// mainNodes returns the nodes of c in natural order, in which d2 precedes d10. It leaves out each node whose count
// is less than a quarter of the highest count. So a node that throttled once is not named beside a node that
// throttled all the time.
func mainNodes(c counts) []string {
	nodes := c.ranked()
	if nodes == nil {
		return nil
	}
	most := c[nodes[0]]
	nodes = slices.DeleteFunc(nodes, func(node string) bool { return 4*c[node] < most })
	slices.SortFunc(nodes, func(a, b string) int {
		prefixA, numberA := splitNode(a)
		prefixB, numberB := splitNode(b)
		return cmp.Or(strings.Compare(prefixA, prefixB), numberA-numberB)
	})
	return nodes
}

func ratio(part, whole int) float64 { return float64(part) / float64(max(1, whole)) }
