package limitersuite

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// part is one subject of the suite.
type part struct {
	tries  string
	steps  int        // steps is the budget, in steps of package interleave.
	fixed  []testCase // The fixed cases run first, whatever the budget is.
	large  []testCase // These are fixed too, but run after the earlier parts.
	words  string     // A generated case draws from words. A word that is repeated is drawn more often.
	racing string     // If racing is set, each generated case ends in a race between two or three of these words.
}

const (
	searchWords = "search search search:bob end end end:last "
	cancelWords = "cancel cancel:last abort cancelled deadline timeout timer "
	limitWords  = "limit:1 limit:1 limit:2 limit:3 limit:5 stale lag "
	bucketWords = "search:bob search:Alice search:nobody other other "
	groupWords  = "limit:0 limit:2 delete create by:username by:role by:group shared disable enable touch stale lag "
)

// These are the sizes of the large cases. A bug behind a greater capacity stays hidden, so a pass names them.
const (
	mostSearches = 1100 // This many searches hold permits together, follow each other, or have a user each.
	mostWaiters  = 300  // This many searches wait together, or leave the queue one after the other.
)

// sized replaces SEARCHES and WAITERS in cases with the sizes above.
func sized(cases ...testCase) []testCase {
	sizes := strings.NewReplacer("SEARCHES", fmt.Sprint(mostSearches), "WAITERS", fmt.Sprint(mostWaiters))
	for i, c := range cases {
		cases[i] = testCase(sizes.Replace(string(c)))
	}
	return cases
}

// Sizes says how large the largest cases are, in the words of a pass and of the manual.
func Sizes() string {
	return fmt.Sprintf("%d permits in a bucket, %[1]d users, %d waiting searches, and %[2]d cancellations or timeouts in a row",
		mostSearches, mostWaiters)
}

var parts = []part{
	{tries: "load", steps: 60_000, fixed: []testCase{"limit:1"},
		words: searchWords + "search end search+search end+end wait:3s"},
	{tries: "cancellations and timeouts", steps: 100_000,
		words: searchWords + cancelWords + "wait:3s"},
	{tries: "several groups and users", steps: 80_000,
		fixed: []testCase{"search other", "by:username search search:bob", "by:role search search:Alice"},
		words: searchWords + bucketWords + "by:username cancel wait:3s"},
	{tries: "changed limits", steps: 150_000,
		words: searchWords + limitWords + limitWords + "cancel timeout wait:3s"},
	{tries: "changed and deleted groups", steps: 150_000,
		words: searchWords + "search other limit:1 cancel wait:3s " + groupWords},
	{tries: "long searches", steps: 80_000, fixed: []testCase{"search wait:2h"},
		words: searchWords + "other cancel timer wait:10s wait:2m wait:2h"},
	{tries: "thousands of searches", large: sized(
		"limit:20 search*50", "limit:300 search*300", "limit:SEARCHES search*SEARCHES", "search search*WAITERS",
		"limit:2 search search+end*SEARCHES", "limit:3 search*3 search+end*300", "limit:5 search*9 search+end*300",
		"search search search+cancel*WAITERS cancel wait:3s", "search search+timeout*WAITERS cancel wait:3s",
		"search cancelled*WAITERS", "search deadline*WAITERS",
		"by:username search search:new*SEARCHES", "by:username search search:new+end:last*SEARCHES",
	)},
	{tries: "races between searches", steps: 300_000,
		fixed: append([]testCase{
			"race search+search", "limit:2 race search+search", "search race end+search", "limit:2 search*2 race end+end",
			"search race end+search+search", "search search race end+search", "limit:2 search*4 race end+end", "limit:2 search race end+search",
			"limit:2 search*2 end race end+timer", "search end wait:2h race search+other",
		}, sweeps()...),
		words: searchWords + "by:username other timer", racing: "search search search search:bob other end end end timer"},
	{tries: "races with cancellations", steps: 300_000,
		fixed: []testCase{
			"search search race end+cancel", "search search race end+timeout", "search*3 race end+cancel", "search*3 race end+timeout",
			"race search+cancel", "search race search+cancel", "search search race end+timer",
			"search search race end+cancel+search", "search search race end+timer+search",
		},
		words: searchWords + "deadline cancel", racing: "search search end end end end cancel cancel " + cancelWords + "timeout"},
	{tries: "races with updates", steps: 400_000,
		fixed: []testCase{
			"delete race create+search+search", "search race delete+end", "search race limit:2+search", "limit:2 search race limit:1+search+search",
			"limit:2 search race end+limit:1", "search search race end+limit:2",
			// The racing searches have read different limits: a lowered one, a raised one, and one of an unused bucket.
			"limit:3 search limit:1 race search+stale", "search limit:2 race search+stale", "limit:2 wait:1ms limit:1 race search+stale",
		},
		words:  searchWords + "limit:1 limit:3 limit:0 delete",
		racing: "search search search search end end cancel timeout stale limit:1 limit:1 limit:2 limit:3 limit:0 delete create touch"},
	{tries: "a stop and a crash", fixed: []testCase{"search search race", "limit:2 search*3 wait:2s crash"}},
}

// sweeps returns cases in which a search meets the nth timer of an idle limiter. That may be the tick at which a
// janitor removes the search's bucket.
func sweeps() (cases []testCase) {
	for _, n := range []int{0, 1, 2, 3, 4, 5, 6, 9, 10, 11, 12, 30, 60} {
		cases = append(cases, testCase(fmt.Sprintf("search end timer*%d race search+timer", n)))
	}
	return cases
}

// generate returns a random case, which tends to be longer if size is higher. size is between 0 and 9.
func (p part) generate(random *rand.Rand, size int) testCase {
	draw := func(words string, n int) (drawn []string) {
		all := strings.Fields(words)
		for range n {
			drawn = append(drawn, all[random.IntN(len(all))])
		}
		return drawn
	}
	limit := []int{1, 1, 1, 2, 2, 2, 3, 5}[random.IntN(8)]
	length := 1 + random.IntN(4+2*size)
	if p.racing != "" {
		limit, length = min(limit, 3), random.IntN(2+size/4)
	}
	moments := []string{fmt.Sprint("limit:", limit)}
	moments = append(moments, draw("search", random.IntN(limit+3))...)
	moments = append(moments, draw(p.words, length)...)
	if p.racing != "" {
		moments = append(moments, raceMoment, strings.Join(slices.Sorted(slices.Values(draw(p.racing, 2+random.IntN(2)))), "+"))
	}
	return testCase(strings.Join(moments, " "))
}
