package size_test

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
)

// realSearch is a search as its client meant it. Times are in milliseconds.
type realSearch struct {
	start, took       int
	user, index, node string
	opensScroll, page bool
	batch             int // the same for the items of a multi-search; 0: sent alone
}

// groundTruth is a generated workload, from which logs are rendered.
type groundTruth struct {
	*rand.Rand
	searches     []realSearch // by start
	day, nodes   int
	median       float64
	sigma        float64
	multiSearch  bool
	pinnedClient bool
}

func pick[T any](random *rand.Rand, options ...T) T { return options[random.IntN(len(options))] }

// newGroundTruth generates a day, or one compressed to as little as two minutes.
func newGroundTruth(random *rand.Rand) *groundTruth {
	g := &groundTruth{
		Rand: random, day: pick(random, 120, 600, 3600, 86400) * 1000, nodes: pick(random, 1, 1, 2, 3, 3, 6),
		median: 5 * math.Pow(160, random.Float64()), sigma: 0.4 + 0.8*random.Float64(),
		multiSearch: random.IntN(4) == 0, pinnedClient: random.IntN(2) == 0,
	}
	g.fill()
	return g
}

// fill generates the searches.
func (g *groundTruth) fill() {
	random := g.Rand
	users := rand.NewZipf(random, 1.1, 1, uint64(2+random.IntN(30)))
	for range 300 + random.IntN(600) {
		g.add(g.newSearch(int(users.Uint64()), g.daytime(), g.median))
	}
	panels := 3 + random.IntN(14)
	for range 3 + random.IntN(25) {
		g.addDashboard(int(users.Uint64()), 2+random.IntN(panels))
	}
	for range random.IntN(3) {
		g.addHeavyUser(int(users.Uint64()), false)
	}
	for range random.IntN(3) {
		g.addHeavyUser(int(users.Uint64()), true)
	}
	sortByStart(g.searches)
}

func sortByStart(searches []realSearch) {
	slices.SortStableFunc(searches, func(a, b realSearch) int { return cmp.Compare(a.start, b.start) })
}

// newTenants generates two to four tenants that share a cluster for two or ten minutes, and returns
// their indices and searches. The range of median durations, 3 to 800 ms, is split evenly among them on a
// log scale, so they differ in speed. Each has a workload as in [newGroundTruth], and half of them also
// have steady traffic of up to 50 searches a second.
func newTenants(random *rand.Rand, nodes int) (indices []string, searches []realSearch) {
	indices = []string{"alpha", "beta", "gamma", "delta"}[:2+random.IntN(3)]
	day := pick(random, 120, 600) * 1000
	for i, index := range indices {
		g := &groundTruth{
			Rand: random, day: day, nodes: nodes,
			median: 3 * math.Pow(800.0/3, (float64(i)+random.Float64())/float64(len(indices))), sigma: 0.4 + 0.8*random.Float64(),
			multiSearch: random.IntN(4) == 0, pinnedClient: random.IntN(2) == 0,
		}
		if random.IntN(2) == 0 {
			gap := max(20*math.Pow(25, random.Float64()), g.median/5) // A slow tenant has about five in flight at most.
			for at := 0.0; at < float64(day); at += gap * random.ExpFloat64() {
				g.add(g.newSearch(random.IntN(30), int(at), g.median))
			}
		}
		g.fill()
		for _, s := range g.searches {
			s.index = index
			if s.start < day {
				searches = append(searches, s)
			}
		}
	}
	sortByStart(searches)
	return indices, searches
}

// tenant returns the searches of one index as those of index logs, which the naive count looks at.
// Unless byUser is set, they all share a bucket.
func tenant(searches []realSearch, index string, byUser bool) (own []realSearch) {
	for _, s := range searches {
		if s.index != index {
			continue
		}
		s.index = "logs"
		if !byUser {
			s.user = ""
		}
		own = append(own, s)
	}
	return own
}

func (g *groundTruth) add(s realSearch) { g.searches = append(g.searches, s) }

// daytime returns a time near one of two daily peaks.
func (g *groundTruth) daytime() int {
	return int(float64(g.day) * math.Abs(pick(g.Rand, 0.4, 0.65)+0.08*g.NormFloat64()))
}

func (g *groundTruth) newSearch(user, start int, median float64) realSearch {
	node := g.IntN(g.nodes)
	if g.pinnedClient {
		node = user % g.nodes
	}
	return realSearch{
		start: start, took: 1 + int(median*math.Exp(g.sigma*g.NormFloat64())),
		user: "u" + strconv.Itoa(user), index: pick(g.Rand, "logs", "logs", "logs", "orders"), node: strconv.Itoa(1 + node),
	}
}

func (g *groundTruth) addDashboard(user, panels int) {
	first, gap := g.newSearch(user, g.daytime(), g.median), pick(g.Rand, 1, 5, 30)
	at, batch := first.start, len(g.searches)
	for range panels {
		s := g.newSearch(user, at, g.median)
		s.index = first.index
		if g.multiSearch {
			s.node, s.batch = first.node, batch
		} else {
			at += 1 + g.IntN(gap)
		}
		g.add(s)
	}
}

// addHeavyUser adds parallel workers, at any hour, that run slow reports or page through scrolls.
func (g *groundTruth) addHeavyUser(user int, scroll bool) {
	begin, median, index := g.IntN(g.day), g.median*pick(g.Rand, 1.0, 5, 20), pick(g.Rand, "logs", "logs", "orders")
	for range 1 + g.IntN(8) {
		at := begin + g.IntN(500)
		for i := range 3 + g.IntN(20) {
			s := g.newSearch(user, at, median)
			s.index, s.opensScroll, s.page = index, scroll && i == 0, scroll && i > 0
			g.add(s)
			at += s.took + 1 + g.IntN(20)
		}
	}
}

// permits has the ends of the open searches of each bucket.
type permits map[[3]string][]int

func (p permits) acquire(s realSearch, limit int) bool {
	bucket := [3]string{s.index, s.user, s.node}
	p[bucket] = slices.DeleteFunc(p[bucket], func(end int) bool { return end <= s.start })
	if len(p[bucket]) >= limit {
		return false
	}
	p[bucket] = append(p[bucket], s.start+s.took)
	return true
}

// throttledPercent counts naively what a per-user limit does to the searches of index logs.
func throttledPercent(searches []realSearch, limit int) float64 {
	open, sent, throttled := permits{}, 0.0, 0.0
	for _, s := range searches {
		if s.index == "logs" {
			sent++
			if !open.acquire(s, limit) {
				throttled++
			}
		}
	}
	return 100 * throttled / sent
}

func smallestLimit(searches []realSearch, percent float64) int {
	limit := 1
	for throttledPercent(searches, limit) >= percent {
		limit++
	}
	return limit
}

// attempt is a request as the cluster saw it.
type attempt struct {
	realSearch
	throttled bool
}

// attempts plays the searches against a cluster. In some cases that already has a limit, and clients
// retry its 429s: at once, after a fixed or an exponential backoff, or not at all.
func (g *groundTruth) attempts() (all []attempt) {
	limit := math.MaxInt
	if g.IntN(3) == 0 {
		limit = 1 + g.IntN(5)
	}
	tries, backoff, factor := pick(g.Rand, 1, 3, 5, 20), pick(g.Rand, 2, 50, 100, 500), pick(g.Rand, 1.0, 2)
	type pending struct {
		realSearch
		tried int
	}
	var queue []pending
	for _, s := range g.searches {
		queue = append(queue, pending{s, 0})
	}
	for open := (permits{}); len(queue) > 0; {
		next := queue[0]
		queue = queue[1:]
		throttled := !open.acquire(next.realSearch, limit)
		all = append(all, attempt{next.realSearch, throttled})
		if throttled && next.tried+1 < tries {
			wait := min(8000, float64(backoff)*math.Pow(factor, float64(next.tried)))
			next.start += 1 + int(wait*(0.5+g.Float64()/2))
			next.tried, next.batch = next.tried+1, 0
			at, _ := slices.BinarySearchFunc(queue, next.start+1, func(p pending, start int) int { return cmp.Compare(p.start, start) })
			queue = slices.Insert(queue, at, next)
		}
	}
	return all
}
