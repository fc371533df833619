package fuzz

// theme is the situation that a race is built around. Each takes several choices to
// coincide, which independent choices would leave out of many one-minute runs.
type theme int

const (
	mixed       theme = iota // any actors
	twins                    // equal searches contend for every lock and counter
	refill                   // a bucket empties and fills again
	rollback                 // the same, with acquire: rollback
	newGroup                 // the registration lag
	firstLimit               // the cluster's first limit opens the gate
	enabling                 // the mode changes to enabled
	lateRelease              // a search ends after its group has changed
	contexts                 // scroll pages and point-in-time searches
)

// themeOf cycles through the themes, so that any 34 consecutive seeds have all of them. The
// length is prime, so that most shards do too. Clusters have no theme.
func themeOf(seed uint64) theme {
	cycle := [17]theme{
		twins, mixed, refill, newGroup, twins, rollback, mixed, lateRelease, twins,
		firstLimit, mixed, refill, contexts, twins, mixed, enabling, mixed,
	}
	if seed%2 == 0 {
		return mixed
	}
	return cycle[seed/2%uint64(len(cycle))]
}

// leadActors returns the actors that the theme calls for.
func (r *race) leadActors() [][]string {
	const hold = ", hold: true"
	if r.theme == newGroup {
		r.group = "late"
	}
	r.same = r.aimed(r.group) + ", index: logs"
	switch r.theme {
	case twins:
		r.same = r.fields()
		return [][]string{{r.search() + r.maybe(40, hold)}, {r.search() + r.maybe(40, hold)}}
	case refill, rollback:
		return [][]string{{r.search(), r.search() + hold}, {r.search() + r.maybe(60, hold)}}
	case newGroup, firstLimit:
		return [][]string{r.thenSearch("put_group: " + r.group + ", " + r.initial), r.searcher()}
	case enabling:
		return [][]string{r.thenSearch(r.setMode("enabled")), r.searcher()}
	case lateRelease:
		holder := r.search() + hold
		change := pick(r.generator, "delete_group: a", r.change("a"))
		return [][]string{{holder}, append([]string{change}, r.canceller()...)}
	}
	r.same = r.maybe(35, r.fields())
	return [][]string{pick(r.generator, r.searcher, r.searcher, r.searcher, r.searcher, r.changer)()}
}
