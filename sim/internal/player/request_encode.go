package player

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"time"

	"github.com/wlmsim/wlmsim/sim/internal/player/load"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// These are the URL paths of OpenSearch's APIs for workload groups and for their rules.
const (
	groupsPath = "/_wlm/workload_group"
	rulesPath  = "/_rules/workload_group"
)

type object = map[string]any

// messageOf builds the HTTP request for a step. It does not handle "search" and "end" steps, nor the steps that
// change a group or a rule; see [Player.sendWrite] for those.
func (p *Player) messageOf(a *scenario.Action) load.Message {
	switch {
	case a.OpenPit != nil: // By default, the point in time is opened even if some shards are unavailable.
		query := url.Values{"keep_alive": {load.TimeValue(time.Duration(a.OpenPit.KeepAlive))}}
		return load.Message{
			Method: http.MethodPost,
			Path:   load.IndexPath(cmp.Or(a.OpenPit.Index, "_all"), "_search/point_in_time", query),
		}
	case a.GetGroups != nil:
		if a.GetGroups.Local {
			return load.Message{Method: http.MethodGet, Path: groupsPath + "?local=true"}
		}
		return load.Message{Method: http.MethodGet, Path: groupsPath}
	case a.GetStats != nil:
		return load.Message{
			Method: http.MethodGet,
			Path:   "/_wlm/_local/stats/" + url.PathEscape(p.IDs.Group(a.GetStats.Group)) + "?filter_path=_nodes.failures,*.workload_groups",
		}
	case a.PutSettings != nil:
		kind := "persistent"
		if a.PutSettings.Transient {
			kind = "transient"
		}
		body := object{kind: a.PutSettings.Settings}
		if a.PutSettings.Persistent != nil {
			body["persistent"] = a.PutSettings.Persistent
		}
		return load.Message{
			Method: http.MethodPut,
			Path:   "/_cluster/settings",
			Body:   p.script.CachedText(bodyKey{of: a}, func() string { return load.JSON(body) }),
		}
	case a.CreateIndex != nil:
		return load.Message{
			Method: http.MethodPut,
			Path:   "/" + url.PathEscape(a.CreateIndex.Name),
			Body:   p.script.CachedText(bodyKey{of: a}, func() string { return load.IndexBody(&a.CreateIndex.Index) }),
		}
	case a.DeleteIndex != nil:
		return load.Message{Method: http.MethodDelete, Path: "/" + url.PathEscape(a.DeleteIndex.Name)}
	}
	panic("player: " + a.Name() + " is not a request")
}

// bodyKey is the key under which an encoded request body is cached.
type bodyKey struct {
	of   any // This points to the action or the group that the body encodes.
	form groupForm
}

// searchMessage builds the HTTP request for a search step; the caller adds the user. It fails if the
// search refers to a scroll or point in time that has not been opened yet.
func (p *Player) searchMessage(s *scenario.Search) (m load.Message, err error) {
	var id string
	if opener := cmp.Or(s.PageOf, s.Pit); opener != "" {
		if id, err = p.contextID(opener); err != nil {
			return m, err
		}
	}
	if s.PageOf == "" {
		m = load.EncodeSearch(s, id)
	} else {
		keep := time.Duration(p.Step(s.PageOf).Search.Scroll)
		m = load.Message{
			Method: http.MethodPost,
			Path:   "/_search/scroll",
			Body:   load.JSON(object{"scroll_id": id, "scroll": load.TimeValue(keep)}),
		}
	}
	m.Group = p.IDs.Group(s.Group)
	return m, nil
}

// contextID returns the ID of the scroll or point in time that a step opened.
func (p *Player) contextID(step string) (string, error) {
	if id, ok := p.contexts.Load(step); ok {
		return id.(string), nil
	}
	if p.Step(step).OpenPit != nil {
		return "", fmt.Errorf("open_pit %s has not returned a point in time", step)
	}
	return "", fmt.Errorf("search %s has not returned a scroll ID", step)
}
