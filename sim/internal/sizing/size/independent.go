package size

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// independentVia returns the "via" setting that makes a load's searches come from independent senders. Those are
// clients, such as threads or processes, that send each search to a random node. via is the load's current setting,
// and f must have its defaults filled in.
//
// ok is true if the current setting may make a node_limit look better than it would be for independent senders.
// There are two such cases:
//
//   - The nodes take turns (round-robin), which spreads the searches more evenly than chance does.
//   - The setting is "all" or "random", so any dedicated cluster managers receive searches too. That adds permits
//     which real clients rarely use.
//
// So ok is false for a single named node, for weights, and for the nodes that a trace names.
func independentVia(f *scenario.File, via scenario.Via) (_ scenario.Via, ok bool) {
	word, usual := usualCoordinators(f)
	switch via.Word {
	case scenario.All, "random":
		return scenario.Via{Word: word}, true
	case scenario.ViaBalancer:
		return scenario.Via{Word: word}, len(usual) > 1
	}
	listed := map[string]float64{}
	for _, node := range via.Nodes {
		listed[node]++ // A node that is listed twice keeps its double share.
	}
	if maps.Equal(listed, usual) {
		return scenario.Via{Word: word}, len(listed) > 1
	}
	// Set the word "random" too. Weights without it would simulate a proxy, which can send the retry of a 429 to
	// the same full node. Independent senders retry on another node.
	return scenario.Via{Word: "random", Weights: listed}, len(listed) > 1
}

// usualCoordinators returns the nodes to which clients usually send their searches, each with the weight 1, and the
// "via" that stands for them. Those are the coordinating-only nodes, or the data nodes if there are none.
func usualCoordinators(f *scenario.File) (word string, weights map[string]float64) {
	word, role := scenario.ViaData, cluster.Data
	if f.Cluster.Coordinators > 0 {
		word, role = scenario.ViaCoordinators, cluster.CoordinatingOnly
	}
	weights = map[string]float64{}
	for _, node := range f.NodesWith(role) {
		weights[node] = 1
	}
	return word, weights
}

// formatVia formats a "via" setting from [independentVia] as it would be written in a scenario file, such as
// "coordinators" or "{d1: 1, d2: 2}".
func formatVia(via scenario.Via) string {
	if via.Weights == nil {
		return via.Word
	}
	var weights []string
	for _, node := range slices.Sorted(maps.Keys(via.Weights)) {
		weights = append(weights, fmt.Sprintf("%s: %g", node, via.Weights[node]))
	}
	return "{" + strings.Join(weights, ", ") + "}"
}

// sizesLoad reports whether the named load sends searches to a group that is being sized.
func (q *Question) sizesLoad(name string) bool {
	return slices.ContainsFunc(q.file.Groups, func(g scenario.Group) bool {
		return q.sizesGroup(g.Name) && q.count.trafficTo(g.Name, name).all > 0
	})
}

// tryIndependentSenders finds out which limit is needed if the clients of the groups being sized send each search
// to a random node; see [independentVia]. It returns nil if the offered values are enough for such clients, or if
// there is nothing to try. If it finds no limit that is enough, the result's Values are nil.
func (s *limitSearch) tryIndependentSenders(offered []string) (*result.IndependentSenders, error) {
	q := s.q
	if offered == nil || !q.axes.anyLimit() || !q.goals.any(s.helpedByHigherLimit) {
		return nil, nil
	}
	needed, err := s.candidateWith(offered)
	if err != nil {
		return nil, err
	}

	f := q.options.filled(needed.file)
	found := &result.IndependentSenders{Via: map[string]string{}}
	vias := map[int]scenario.Via{}
	for i, l := range f.Load {
		if via, ok := independentVia(f, l.Via); ok && q.sizesLoad(l.Name) {
			vias[i], found.Via[l.Name] = via, formatVia(via)
		}
	}
	if len(vias) == 0 {
		return nil, nil
	}

	sendIndependently := func(f *scenario.File) {
		for i, via := range vias {
			f.Load[i].Via = via
		}
	}
	for _, v := range s.decidingVariants() {
		v.changes = slices.Insert(slices.Clone(v.changes), 0, sendIndependently)
		enough, err := s.raise(needed, v)
		if err != nil {
			return nil, err
		}
		if enough == nil {
			return found, nil
		}
		needed = *enough
		v.assumptions = append([]string{"independent clients"}, v.assumptions...)
		if err := s.noteGiveUps(enough, v); err != nil {
			return nil, err
		}
	}

	if slices.Equal(needed.Values, offered) {
		return nil, nil
	}
	found.Values = needed.Values
	return found, nil
}

// helpedByHigherLimit reports whether a goal that is missed could be met by throttling fewer of its own
// searches.
func (s *limitSearch) helpedByHigherLimit(g goal) bool {
	return (g.boundsThrottling() || g.protectsVictim()) && s.endangeredByLowLimit(g)
}

// decidingVariants returns the circumstances under which the recommended limit had to meet the goals, such as with
// a single busy user. The limit for independent senders (see [independentVia]) is checked under the same
// circumstances. Otherwise it could differ from the limit that the user gets after changing the file's "via" to
// such senders.
func (s *limitSearch) decidingVariants() []variant {
	down := s.q.options.Down
	all := []variant{{sample: s.sample, down: down}}
	// If a data node is down, searches can get shorter, so the case with all nodes up must be checked too. That is
	// not necessary if a coordinator is down, because the other coordinators then only get more searches.
	if s.allUp != nil && s.q.file.HasRole(down, cluster.Data) {
		all = append(all, variant{sample: s.sample})
	}
	if s.sample.period != nil && !s.q.countDecidesGoals() {
		all = append(all, variant{runs: 1, long: true, down: down})
	}
	for _, r := range s.retests {
		if r.assumptions != nil && r.choice.Meets {
			all = append(all, r.variant)
		}
	}
	return all
}

// describeIndependentSenders returns the sentences on the limit that is needed if the clients pick nodes
// independently of each other. They apply if the recommended limit is not enough for such clients.
func (e *explanation) describeIndependentSenders() []string {
	const ifIndependent = "If your clients pick nodes independently, as threads or processes do"
	switch found := e.independent; {
	case found == nil:
		return nil
	case e.confirmation.missedByIndependent:
		return []string{ifIndependent + ", they need a higher limit, which full runs with the file's steps could not confirm."}
	case found.Values == nil:
		return []string{ifIndependent + ", the goals are missed."}
	}
	var changed []string
	for i, title := range result.Titles(e.q.axes.paths()) {
		if value := e.independent.Values[i]; value != e.offer.values[i] {
			changed = append(changed, title+" "+value)
		}
	}
	if e.q.axes.oneNodeLimit() {
		// Print only the number, because the answer's first sentence has just named the setting node_limit.
		changed = e.independent.Values
	}
	text := fmt.Sprintf("%s, use %s.", ifIndependent, joinWords(changed, "and"))
	isChosen := func(c candidate) bool { return slices.Equal(c.Values, e.independent.Values) }
	if !e.q.bisect && slices.ContainsFunc(e.q.candidates, isChosen) {
		text += " Only the limits in --set were tried, so a lower one may be enough for such clients."
	}
	return []string{text}
}

// howToSimulateIndependentSenders returns a sentence that names the "via" setting with which the user can reproduce
// the limit for clients that send each search to a random node. It returns nil if the answer does not mention such
// clients.
func (e *explanation) howToSimulateIndependentSenders() []string {
	if e.independent == nil {
		return nil
	}
	return []string{"To simulate independent clients, use the load setting " + e.describeVias() + "."}
}

// retriesUnlikeItsVia reports whether the "via" setting that is printed for a load's independent senders (see
// [independentVia]) would retry differently from what was simulated. That happens if the setting is a list of
// weights, and the load's clients retry after a backoff. In a scenario file, weights stand for a proxy, which can
// retry a 429 on the same node. The simulated senders retry on another node.
func (e *explanation) retriesUnlikeItsVia(l scenario.Load) bool {
	if l.Via.Nodes == nil || l.Retry == nil || l.Retry.Wait == 0 {
		return false
	}
	via, _ := independentVia(e.offered.file.Filled(), l.Via)
	return via.Weights != nil
}

// describeVias returns the "via" settings that make clients send each search to a random node, as text such as
// "via: coordinators", including the quotation marks. It also names the loads, unless all loads of the groups being
// sized get the same setting.
func (e *explanation) describeVias() string {
	var vias []string
	loadsOf := map[string][]string{}
	someUnchanged := false
	for _, l := range e.offered.file.Load {
		via, changed := e.independent.Via[l.Name]
		if !changed {
			someUnchanged = someUnchanged || e.q.sizesLoad(l.Name)
			continue
		}
		via = `"via: ` + via + `"`
		if e.retriesUnlikeItsVia(l) {
			via += " (but with retries on another node)"
		}
		if loadsOf[via] == nil {
			vias = append(vias, via)
		}
		loadsOf[via] = append(loadsOf[via], fmt.Sprintf("load %q", l.Name))
	}

	if len(vias) == 1 && !someUnchanged {
		return vias[0]
	}

	// The text names at most this many loads for each setting. The JSON output lists all loads.
	const mostLoads = 4
	var phrases []string
	for _, via := range vias {
		loads := loadsOf[via]
		if len(loads) > mostLoads {
			loads = append(loads[:mostLoads-1], fmt.Sprintf("%d more loads", len(loads)-mostLoads+1))
		}
		phrases = append(phrases, fmt.Sprintf("%s for %s", via, joinWords(loads, "and")))
	}
	return strings.Join(phrases, ", and ")
}
