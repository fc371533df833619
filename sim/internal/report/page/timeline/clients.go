package timeline

import (
	"cmp"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/outcome"
	"github.com/wlmsim/wlmsim/sim/internal/report/narration"
	"github.com/wlmsim/wlmsim/sim/internal/report/nodestate"
	"github.com/wlmsim/wlmsim/sim/internal/searchname"
	"github.com/wlmsim/wlmsim/sim/result"
)

// Client is one attempt of a search, a nested search, or another request. The page draws it in a lane, which is a
// column beside that of its node.
type Client struct {
	Node  string `json:"node"`
	User  string `json:"user,omitempty"`
	Group string `json:"group,omitempty"`
	// GroupIsInferred is set if no coordinator has reported the group; see [inferGroups].
	GroupIsInferred bool `json:"inferred,omitempty"`
	// Series names the chart that counts the attempt: the name of its load, "steps" or "sent to ALIAS". It is ""
	// for a nested search, and for a request that is no search.
	Series string        `json:"series,omitempty"`
	From   time.Duration `json:"from"`
	// Layer is the position in [Attempts.Layers], from 1, of the layer that counts the attempt. It is 0 if the attempt
	// has not ended. Bin is the index of the interval in which the attempt was sent. [Run.SortIntoBins] sets both.
	Layer int `json:"layer,omitempty"`
	Bin   int `json:"bin,omitempty"`
	// LatencyMS is set for a served attempt. For a load's attempt, it includes [result.LoadDetail.RoundTripMS].
	LatencyMS float64 `json:"-"`
	// Acquired and Released are the numbers of the events between which the search holds a permit. Released
	// is 0 if it still holds it when the history ends.
	Acquired uint64 `json:"acquired,omitempty"`
	Released uint64 `json:"released,omitempty"`
	// Buckets has the indexes in [Run.Buckets] of the buckets in which the search has requested a permit.
	Buckets []int `json:"buckets,omitempty"`

	place     int    // the client's position in [Run.Clients], from 1
	name      string // "" for a request that is no search
	nested    bool
	previous  *Client // an earlier repetition with the same name
	principal principal
	// bucketMate is a different user or role that has used the search's bucket before, or nil. Only a known bug
	// makes them share a bucket.
	bucketMate *principalName
	rejection  int // the index of the event in which the search was over its limit
	outcome    outcome.Outcome

	owner     string   // the other node to which the search has sent a request for a shared permit
	toldNodes []string // the nodes to which the search's shard requests have carried its user or role name
	activity  activity // the client's state after the last event that has been put into a row
}

// stepSeries is the [Client.Series] of the searches that no load has sent.
const stepSeries = "steps"

// nestedSuffix follows the name of a nested search in a row.
const nestedSuffix = " (nested search)"

// label returns the client's name in a row, such as "web-1 (alice)".
func (c *Client) label() string {
	switch {
	case c.name == "":
		return "client of " + c.Node
	case c.nested:
		return c.name + nestedSuffix
	case c.User != "":
		return c.name + " (" + c.User + ")"
	}
	return c.name
}

// observeActivity updates whether the client is busy and holds a permit, after one of its events. It does nothing
// if c is nil.
func (c *Client) observeActivity(e *history.Event) {
	if c == nil {
		return
	}
	held := c.activity.Holds
	c.activity.observe(e)
	if c.nested { // No event marks its sending or its response, so infer whether it is busy.
		c.activity.Busy = e.Kind != string(probe.Released) && e.Kind != string(probe.Counted)
	}
	if c.activity.Holds && !held {
		c.Acquired = e.Seq
	} else if held && !c.activity.Holds {
		c.Released = e.Seq
	}
}

// begunSearches has the searches that each process has coordinated so far. If a process goes down, its searches
// have no events for their ends, so this list is needed to end them.
type begunSearches map[processID][]*Client

type processID struct {
	node        string
	incarnation int
}

// observe reads an event, whose client may be nil. If the event says that a process has gone down, observe ends
// the searches in progress there, and returns their positions in [Run.Clients], from 1.
func (s begunSearches) observe(e *history.Event, c *Client) (killed []int) {
	id := processID{e.Node, e.Incarnation}
	switch {
	case e.Kind == string(probe.CoordinatorRead) && c != nil:
		s[id] = append(s[id], c)
	case e.Kind == history.NodeCrashed || e.Kind == history.NodeStopped:
		for _, search := range s[id] {
			if search.activity.Holds {
				search.Released = e.Seq
			}
			if search.activity.Busy {
				killed = append(killed, search.place)
			}
			search.activity = activity{}
		}
		delete(s, id)
	}
	return killed
}

// principal is who has sent a search.
type principal struct{ user, role principalName }

// principalName is a user or a role. The fields sent and charged are "" if the result does not list the name
// behind the hash.
type principalName struct {
	hash    string // "" if the search has none
	sent    string
	charged string // A profile can charge another name than the one sent, as "Lee" for "Lee, Ann".
}

func principalOf(key string, names map[string]string) principal {
	user, role, _ := history.SplitPrincipal(key)
	name := func(by cluster.Attribute, hash string) principalName {
		return principalName{hash, names[hash], cmp.Or(names[string(by)+" "+key], names[hash])}
	}
	return principal{name(cluster.ByUsername, user), name(cluster.ByRole, role)}
}

// under returns the user for a per-user limit, and the role for a per-role limit. It is the zero value for a limit
// of the whole group.
func (p *principal) under(by string) principalName {
	switch cluster.Attribute(by) {
	case cluster.ByUsername:
		return p.user
	case cluster.ByRole:
		return p.role
	}
	return principalName{}
}

// clients finds out which client each event belongs to.
type clients struct {
	result *result.Result
	all    []*Client
	of     []*Client // one for each event; nil if it belongs to none

	searches    map[string]*Client // the latest with each name
	requests    map[requestKey][]*Client
	grantees    map[*nodestate.Permit]*Client
	bucketUsers map[uint64][]principalName // the first two users or roles of each bucket, by its hash
	roundTrips  map[string]float64         // by load
}

// requestKey identifies the requests of one step to one node. They are assumed to end in the order in which they began.
type requestKey struct{ node, id, description string }

func findClients(r *result.Result, events *history.List, narrator *narration.Narrator) *clients {
	cs := &clients{
		result: r, all: []*Client{}, of: make([]*Client, events.Len()),
		searches: map[string]*Client{}, requests: map[requestKey][]*Client{}, grantees: map[*nodestate.Permit]*Client{},
		bucketUsers: map[uint64][]principalName{}, roundTrips: map[string]float64{},
	}
	for _, l := range r.LoadDetails {
		cs.roundTrips[l.Name] = l.RoundTripMS
	}
	for i := range events.Len() {
		if narrator.Posthumous(i) {
			continue
		}
		if cs.of[i] = cs.find(events.Event(i), narrator.Permit(i)); cs.of[i] != nil {
			cs.observe(cs.of[i], i, events.Event(i))
		}
	}
	return cs
}

// find returns the client of an event, or nil. permit is the permit that the event concerns, or nil.
func (cs *clients) find(e *history.Event, permit *nodestate.Permit) *Client {
	switch probe.Step(e.Kind) {
	case history.RequestSent:
		c := cs.addSearch(e)
		c.principal = principalOf(e.Detail, cs.result.Names)
		c.User, c.Series = c.principal.user.sent, cs.seriesOf(e)
		return c
	case probe.CoordinatorRead:
		if parent := cs.searches[searchname.Parent(e.Search)]; parent != nil && searchname.IsNested(e.Search) {
			c := cs.addSearch(e)
			c.nested, c.principal, c.User = true, parent.principal, parent.User
			return c
		}
	case history.WriteBegin, history.WriteEnd:
		return cs.findRequest(e)
	case probe.ClusterProposed:
		return nil // Here, e.Search is the ID of a write, and not the name of a search.
	case probe.SharedGrant:
		cs.grantees[permit] = cs.searches[e.Search]
	case probe.SharedReturn:
		return cs.grantees[permit]
	case history.Message, history.MessageLost:
		c := cmp.Or(cs.searches[e.Search], cs.searches[searchname.Parent(e.Search)])
		for c != nil && c.From > e.Sent && c.previous != nil {
			c = c.previous
		}
		return c
	}
	return cs.searches[e.Search]
}

func (cs *clients) add(e *history.Event) *Client {
	c := &Client{Node: e.Node, From: e.At, outcome: outcome.InFlight, place: len(cs.all) + 1}
	cs.all = append(cs.all, c)
	return c
}

func (cs *clients) addSearch(e *history.Event) *Client {
	c := cs.add(e)
	c.name, c.previous = e.Search, cs.searches[e.Search]
	cs.searches[e.Search] = c
	return c
}

func (cs *clients) findRequest(e *history.Event) *Client {
	key := requestKey{e.Node, e.Search, e.Detail}
	open := cs.requests[key]
	switch {
	case e.Kind == history.WriteBegin:
		c := cs.add(e)
		cs.requests[key] = append(open, c)
		return c
	case len(open) == 0:
		return nil
	}
	cs.requests[key] = open[1:]
	return open[0]
}

func (cs *clients) seriesOf(sent *history.Event) string {
	if alias := cs.result.RemoteOf(sent.Node); alias != "" && searchname.WasSentTo(sent.Search, alias) {
		return "sent to " + alias
	}
	if load, ok := searchname.Load(sent.Search); ok {
		if _, isLoad := cs.result.Loads[load]; isLoad {
			return load
		}
	}
	return stepSeries
}

// observe updates the client c from its event e, which has the index i.
func (cs *clients) observe(c *Client, i int, e *history.Event) {
	switch probe.Step(e.Kind) {
	case probe.CoordinatorRead:
		c.Group = e.Group
	case probe.AcquireBegin, probe.SharedAsk:
		name, users := c.principal.under(e.Detail), cs.bucketUsers[e.Bucket]
		if other := slices.IndexFunc(users, func(u principalName) bool { return u.hash != name.hash }); other >= 0 {
			c.bucketMate = &users[other]
		}
		if len(users) == 0 || len(users) == 1 && c.bucketMate != nil {
			cs.bucketUsers[e.Bucket] = append(users, name)
		}
	case probe.Rejected:
		c.rejection = i
	case history.RequestAnswered:
		c.outcome = outcome.Named(e.Outcome)
		if e.Status == 200 {
			c.LatencyMS = float64((e.At-c.From).Microseconds())/1000 + cs.roundTrips[c.Series]
		}
	}
}
