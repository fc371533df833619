package diff

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/result"
)

func TestRepetitionsAreListedInTheOrderOfSending(t *testing.T) {
	sent := func(search string) history.Event { return history.Event{Kind: history.RequestSent, Search: search} }
	answered := func(search string, status int) history.Event {
		return history.Event{Kind: history.RequestAnswered, Search: search, Status: status}
	}
	events := []history.Event{
		sent("b"), sent("b#2"), answered("b#2", 429), answered("b", 200), sent("b"), answered("b", 0),
		sent("web-1"), answered("web-1", 200),
	}
	for range 4 {
		events = append(events, sent("c"), answered("c", 200))
	}
	r := storedResult{Result: &result.Result{Loads: map[string]result.Searches{"web": {}}}}
	p := pair{r, r}
	statuses := p.responses(r, events)
	require.Len(t, statuses, 2)
	require.Equal(t, [][]string{{"response to search b", "200, 429, no response", "200 ×4"}},
		responseRows("b", statuses["b"], statuses["c"]))
}

func TestStepWhoseIDBeginsWithALoadsNameIsCompared(t *testing.T) {
	var events []history.Event
	for _, search := range []string{"web-slow", "web-1", "web-2.2", "web-3#2", "web-4@far"} {
		events = append(events, history.Event{Kind: history.RequestAnswered, Search: search, Status: 429})
	}
	r := storedResult{Result: &result.Result{Loads: map[string]result.Searches{"web": {}}}}
	p := pair{r, r}
	require.Equal(t, map[string][]int{"web-slow": {429}}, p.responses(r, events))
}

func TestLongListOfStatusesShowsTheRangesThatDiffer(t *testing.T) {
	before := slices.Repeat([]int{200, 429}, 50)
	after := append(slices.Clone(before), 200)
	after[9] = 200
	require.Equal(t, [][]string{
		{"response to search b, 9 to 16", "200, 429, 200, 429, 200, 429, 200, 429", "200, 200, 200, 429, 200, 429, 200, 429"},
		{"response to search b, 97 to 101", "200, 429, 200, 429", "200, 429, 200, 429, 200"},
	}, responseRows("b", before, after))
}
