package compare

import (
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
	r := one{Result: &result.Result{Loads: map[string]result.Searches{"web": {}}}}
	p := pair{r, r}
	require.Equal(t, map[string]string{"b": "200, 429, no response", "c": "200 ×4"}, p.responses(r, events))
}
