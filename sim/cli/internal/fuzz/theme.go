package fuzz

// theme is the situation that a race is built around. Each situation needs several random choices to coincide. If
// those choices were made independently, many one-minute runs of the fuzzer would never produce it.
type theme int

const (
	mixed       theme = iota // any actors
	contended                // two clients send the same searches to one bucket; see [contention]
	newGroup                 // searches can see a new group before its counters exist (the registration lag)
	firstLimit               // the cluster's first limit turns the throttle on; see wlm.GateListener
	enabling                 // the mode changes to enabled
	lateRelease              // a search ends after its group has changed
	contexts                 // scroll pages and point-in-time searches
)

// setTheme chooses the theme of a race from its seed. Clusters have no theme. The themes repeat every 38 seeds,
// which is 19 races. Every combination of a [contention] and a [limitKind] occurs once in 152 seeds. 19 is prime,
// so a run of every Nth seed (--shard) still sees all themes, for most N.
func (g *generator) setTheme(seed uint64) {
	if seed%2 == 0 {
		return
	}
	themes := [...]theme{mixed, newGroup, mixed, lateRelease, mixed, firstLimit, mixed, contexts, mixed, enabling}
	perRound := uint64(len(themes) + len(contentions))
	round, slot := seed/2/perRound, seed/2%perRound
	if slot%2 == 0 {
		g.theme = themes[slot/2]
		return
	}
	g.theme = contended
	g.contention = contentions[slot/2]
	g.contention.kind = limitKind((round + slot/2) % uint64(limitKinds))
}

// themeActors returns the actors that the theme calls for.
func (r *race) themeActors() [][]string {
	if r.theme == newGroup {
		r.group = "late" // The file does not declare this group: an actor creates it.
	}
	r.commonFields = r.hotBucket(r.group) + ", index: logs"
	switch r.theme {
	case contended:
		return [][]string{r.contender(), r.contender()}
	case newGroup, firstLimit:
		return [][]string{r.thenSearch("put_group: " + r.group + ", " + r.initial), r.searcher()}
	case enabling:
		return [][]string{r.thenSearch(r.setMode("enabled")), r.searcher()}
	case lateRelease:
		holder := r.search() + ", hold: true"
		change := pick(r.generator, "delete_group: a", r.changeThrottle("a"))
		return [][]string{{holder}, append([]string{change}, r.canceller()...)}
	}
	r.commonFields = r.maybe(35, r.fields())
	return [][]string{pick(r.generator, r.searcher, r.searcher, r.searcher, r.searcher, r.changer)()}
}
