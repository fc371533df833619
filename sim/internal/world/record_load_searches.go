package world

import (
	"sync"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/internal/player"
	"github.com/wlmsim/wlmsim/sim/internal/player/load"
	"github.com/wlmsim/wlmsim/sim/internal/searchname"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// loadSearches passes each search of a load to [Options.SearchEnded], together with its group. Responses do not name
// the group, so it is taken from what the coordinators report.
type loadSearches struct {
	ended func(loadName, group string, r *load.Request)

	mu     sync.Mutex
	tagger *scenario.Tagger
	groups map[string]string // groups has the group ID of each attempt whose request has not ended, by the attempt's name.
}

func (l *loadSearches) sawStep(e *probe.Event) {
	if e.Step != probe.CoordinatorRead || searchname.Outermost(e.Search) != e.Search {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.groups[searchname.Request(e.Search)] = e.Group
}

// requestEnded reports the searches of a request under the group of its last attempt that reached a coordinator. If
// none did, they count for the group that their header or the file's rules name.
func (l *loadSearches) requestEnded(loadName string, r *load.Request, ids *player.IDs) {
	l.mu.Lock()
	defer l.mu.Unlock()
	group := r.Group
	if group == "" {
		group = l.tagger.Group(r.User, r.Roles, r.Index)
	}
	for attempt := range r.Attempts {
		name := searchname.Attempt(loadName, r.Number, attempt+1)
		if id, reached := l.groups[name]; id == cluster.DefaultGroupID {
			group = ""
		} else if reached {
			group = ids.NameOf(id)
		}
		delete(l.groups, name)
	}
	for search := range r.Searches {
		l.ended(loadName, group, search)
	}
}
