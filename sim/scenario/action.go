package scenario

import (
	"reflect"

	"github.com/wlmsim/wlmsim/cluster/probe"
)

// Words that steps accept in place of a node's name.
const (
	Leader = "leader" // the leader at that moment
	All    = "all"    // every node
	Any    = "any"    // as the next leader: any other manager
	Rest   = "rest"   // as a side of a link: every node that is on no other side
)

// Step is one action at one time.
type Step struct {
	// After is the id of an earlier step: a request that was answered, or a fault that ended.
	After string `yaml:"after"`
	// At is when the step starts: from the start of the run, or from the end of the step in after.
	At Duration `yaml:"at"`
	// Every is the time from one start to the next of a step that is repeated.
	Every Duration `yaml:"every"`
	// Times is how often a step with every runs in total.
	Times int `yaml:"times" jsonschema:"minimum=2,maximum=1000000"`
	Action
}

// Action is what a step does: one field is set, or only Expect. The value of the action's
// key is the field with the option key, and the action's other fields stand beside it:
//
//	{at: 1s, crash: d1, for: 5s}
type Action struct {
	// Search sends a search. The value is its id in expressions.
	Search *Search `yaml:"search,action"`
	// OpenPit opens a point in time for later searches, until a step ends it.
	OpenPit *OpenPit `yaml:"open_pit,action"`
	// PutGroup creates a group, or updates an existing one.
	PutGroup *PutGroup `yaml:"put_group,action"`
	// DeleteGroup deletes a group.
	DeleteGroup *DeleteGroup `yaml:"delete_group,action"`
	// GetGroups lists the groups. The value is the id of the response.
	GetGroups *GetGroups `yaml:"get_groups,action"`
	// GetStats reads the counters of a group on the node that receives the request.
	GetStats *GetStats `yaml:"get_stats,action"`
	// PutSettings changes the cluster's settings.
	PutSettings *PutSettings `yaml:"put_settings,action"`
	// PutRule creates a rule, or updates an existing one.
	PutRule *PutRule `yaml:"put_rule,action"`
	// DeleteRule deletes a rule.
	DeleteRule *DeleteRule `yaml:"delete_rule,action"`
	// CreateIndex creates an index.
	CreateIndex *CreateIndex `yaml:"create_index,action"`
	// DeleteIndex deletes an index.
	DeleteIndex *DeleteIndex `yaml:"delete_index,action"`
	// End ends what an earlier step began: a fault, a delay, a search, whose client disconnects, or a point in time. It also takes "all links" or "all crashes".
	End *End `yaml:"end,action"`
	// Link makes the network between sides slow or lossy; with loss 1 it is cut.
	Link *Link `yaml:"link,action"`
	// Delay makes a node wait at a step of its code, at its disk or at its gossip.
	Delay *Delay `yaml:"delay,action"`
	// Fail makes a node's disk full, or the counting of its rejections fail.
	Fail *Fail `yaml:"fail,action"`
	// Crash kills a node: its links are cut and its disk is frozen.
	Crash *Crash `yaml:"crash,action"`
	// Leave shuts a node down after it has left the cluster.
	Leave *Leave `yaml:"leave,action"`
	// Join starts another node, or a second one with a name that is in use.
	Join *Join `yaml:"join,action"`
	// Lead transfers the leadership to a manager, or to any other one.
	Lead *Lead `yaml:"lead,action"`
	// Clock sets a node's wall clock, the source of its timestamps, ahead or behind.
	Clock *Clock `yaml:"clock,action"`
	// Expect lists what is true of the response, such as 200 for its status. Without an action it is about the cluster at that time.
	Expect []Expression `yaml:"expect,one"`
}

// Request has the fields that all requests share.
type Request struct {
	// ID of the response in expressions. It must be unique.
	ID string `yaml:"id"`
	// Via is the node that receives the request, or leader: by default m1, or c1 if there are coordinators.
	Via string `yaml:"via"`
}

// Named is a [Request] whose id is the value of the action's key.
type Named struct {
	ID string `yaml:",key"`
	// Via is the node that receives the request, or leader: by default m1, or c1 if there are coordinators.
	Via string `yaml:"via"`
}

// DefaultSize is the default number of hits.
const DefaultSize = 10

// Search is one search, or several in one request.
type Search struct {
	Named
	// User who sends the search; without one it has no principal.
	User string `yaml:"user"`
	// Group to send in the workloadGroupId header; without one the rules decide.
	Group string `yaml:"group"`
	// Index to search, as an OpenSearch expression: all by default.
	Index string `yaml:"index"`
	// Takes is how long each shard works, in place of the index's time.
	Takes *ServiceTime `yaml:"takes"`
	// Timeout in the search request: the cluster's by default.
	Timeout Duration `yaml:"timeout"`
	// AllowPartial allows responses with failed shards: the cluster's setting by default.
	AllowPartial *bool `yaml:"allow_partial"`
	// MinimizeRoundTrips sends each remote cluster a whole search instead of shard requests: true by default.
	MinimizeRoundTrips *bool `yaml:"ccs_minimize_roundtrips"`
	// Size is the maximum number of hits: 10 by default.
	Size *int `yaml:"size" jsonschema:"minimum=0,maximum=10000"`
	// Scroll keeps the search context open for this long, for its next page.
	Scroll Duration `yaml:"scroll"`
	// PageOf is the id of an earlier search with scroll, to get its next page.
	PageOf string `yaml:"page_of"`
	// Pit is the id of an earlier open_pit, to search its point in time instead of an index.
	Pit string `yaml:"pit"`
	// Lookups are the indices of terms lookups in the query. Each is a nested search that runs first.
	Lookups []string `yaml:"lookups"`
	// LookupDepth is how many levels deep each lookup nests, on the same index: 1 by default.
	LookupDepth int `yaml:"lookup_depth" jsonschema:"minimum=1,maximum=4"`
	// Searches sends this many equal searches as one multi-search.
	Searches int `yaml:"searches" jsonschema:"minimum=1,maximum=1000"`
	// MaxConcurrent is how many searches of a multi-search run at a time: ten for each data node by default.
	MaxConcurrent int `yaml:"max_concurrent" jsonschema:"minimum=1,maximum=1000"`
	// Unread: the client does not read the response.
	Unread bool `yaml:"unread"`
	// Hold, only in explore: the search keeps its permit to the end.
	Hold bool `yaml:"hold"`
}

// OpenPit opens a point in time, which needs no permit.
type OpenPit struct {
	Named
	// Index to open, as an OpenSearch expression: all by default.
	Index string `yaml:"index"`
	// KeepAlive is the time after which it expires.
	KeepAlive Duration `yaml:"keep_alive" jsonschema:"required"`
}

// PutGroup is the body of the group. An update keeps the fields that it does not have.
type PutGroup struct {
	Group
	Request
}

// DeleteGroup names a group.
type DeleteGroup struct {
	Name string `yaml:",key"`
	Request
}

// GetGroups is a read.
type GetGroups struct {
	Named
	// Local reads the node's own state instead of the leader's.
	Local bool `yaml:"local"`
}

// GetStats names a group.
type GetStats struct {
	Group string `yaml:",key"`
	Request
}

// PutSettings is a change of settings.
type PutSettings struct {
	Settings map[string]Setting `yaml:",key"`
	// Transient settings override persistent ones, which are the default.
	Transient bool `yaml:"transient"`
	// Persistent settings to change in the same request as the transient ones.
	Persistent map[string]Setting `yaml:"persistent"`
	Request
}

// PutRule is the body of a rule.
type PutRule struct {
	Rule
	Request
}

// DeleteRule names a rule.
type DeleteRule struct {
	Name string `yaml:",key"`
	Request
}

// CreateIndex is a new index with its name.
type CreateIndex struct {
	Name string `yaml:",key"`
	Index
	Request
}

// DeleteIndex names an index.
type DeleteIndex struct {
	Name string `yaml:",key"`
	Request
}

// What an [End] accepts in place of an id.
const (
	AllLinks   = "all links"   // every link fault in force
	AllCrashes = "all crashes" // every crash in force: the nodes restart
)

// End names an earlier step. The end of a point in time is a request.
type End struct {
	Of string `yaml:",key"`
	// Node limits "all crashes" to one node.
	Node string `yaml:"node"`
	Request
}

// Lasting has the fields of steps that last.
type Lasting struct {
	// ID for a step that ends this one, or comes after it.
	ID string `yaml:"id"`
	// For is the duration: by default until a step ends it, or all faults end at the end of the run.
	For Duration `yaml:"for"`
}

// Side is a list of nodes, or one word: a node, a remote cluster, or rest for every node on no other side.
type Side struct {
	Word  string   `yaml:",scalar"`
	Nodes []string `yaml:",list"`
}

// Link replaces values of the cluster's network between two or more sides.
type Link struct {
	Sides []Side `yaml:",key"`
	Network
	// OneWay: only messages from an earlier side to a later one are affected.
	OneWay bool `yaml:"one_way"`
	Lasting
}

// What a node can be delayed at besides its node steps.
const (
	DiskWrites     probe.Step = "disk"   // each write to its disk
	GossipReceived probe.Step = "gossip" // each gossip message that it receives
)

// Delay makes goroutines wait that reach a place.
type Delay struct {
	// Step is a node step, disk or gossip.
	Step probe.Step `yaml:",key"`
	// Node with the step: a name, leader or all.
	Node string `yaml:"node" jsonschema:"required"`
	// By is how long each arrival waits: by default until the delay ends.
	By *Range `yaml:"by"`
	// Only delays what concerns this search or group.
	Only string `yaml:"only"`
	// Group to delay, where only names a search or a search has the group's name.
	Group string `yaml:"group"`
	// Listener to delay: wlm at applier.notify, or wlm.settings at applier.apply.
	Listener string `yaml:"listener"`
	// Count: delay this many arrivals and let later ones pass.
	Count int `yaml:"count" jsonschema:"minimum=1,maximum=1000000"`
	Lasting
}

// What can fail.
const (
	DiskFull   = "disk"   // its disk has no space left
	CountsFail = "counts" // rejections cannot be counted
)

// Fail makes something of a node fail.
type Fail struct {
	// What fails: disk or counts.
	What string `yaml:",key" jsonschema:"enum=disk,enum=counts"`
	// Node on which it fails: a name, leader or all.
	Node string `yaml:"node" jsonschema:"required"`
	// Group whose rejections cannot be counted: all groups by default.
	Group string `yaml:"group"`
	Lasting
}

// Crash kills a node until it restarts.
type Crash struct {
	// Node that crashes: a name, leader or all.
	Node string `yaml:",key"`
	// Disk is kept or lost when the node restarts: kept by default.
	Disk string `yaml:"disk" jsonschema:"enum=kept,enum=lost"`
	// NewAddress: it returns with another address.
	NewAddress bool `yaml:"new_address"`
	Lasting
}

// Leave makes a node leave the cluster. With for it returns.
type Leave struct {
	// Node that leaves: a name or leader.
	Node string `yaml:",key"`
	// NewAddress: it returns with another address.
	NewAddress bool `yaml:"new_address"`
	Lasting
}

// Join starts a node. The status of its answer is 200 once it is a member, or 409 if it was refused.
type Join struct {
	// Node that joins: m and a number for a manager, d for a data node, c for a coordinating-only node.
	Node string `yaml:",key"`
	// ID of the response in expressions.
	ID string `yaml:"id"`
}

// Lead transfers the leadership.
type Lead struct {
	// Node is the next leader, or any.
	Node string `yaml:",key"`
}

// Clock sets a node's wall clock for the rest of the run.
type Clock struct {
	Node string `yaml:",key"`
	// By is the difference from the correct time: 8h is ahead, -8h is behind.
	By Offset `yaml:"by" jsonschema:"required"`
}

// actions are the fields of an [Action] that are actions.
var actions = actionsOf(reflect.TypeFor[Action]())

func actionsOf(t reflect.Type) []field {
	var all []field
	for _, f := range fieldsOf(t) {
		if f.layout == "action" {
			all = append(all, f)
		}
	}
	return all
}

// Names returns the keys of the actions that are set: one for an action of a checked
// file, or none for a check.
func (a *Action) Names() []string {
	var names []string
	for _, f := range actions {
		if !reflect.ValueOf(a).Elem().FieldByIndex(f.index).IsNil() {
			names = append(names, f.name)
		}
	}
	return names
}

func actionNames() []string {
	var keys []string
	for _, f := range actions {
		keys = append(keys, f.name)
	}
	return keys
}

// Name returns the key of the action of a checked file, such as put_group, or expect.
func (a *Action) Name() string { return append(a.Names(), "expect")[0] }

// String returns the action without the fields beside it, such as put_group analytics.
func (a *Action) String() string {
	for _, f := range actions {
		if value := reflect.ValueOf(a).Elem().FieldByIndex(f.index); !value.IsNil() {
			return f.name + " " + inline(valueOfAction(f, value.Elem()).value)
		}
	}
	return "expect"
}

// Request returns the request fields of the action, or nil if it is not a request to
// the HTTP API.
func (a *Action) Request() *Request {
	switch {
	case a.Search != nil:
		return (*Request)(&a.Search.Named)
	case a.OpenPit != nil:
		return (*Request)(&a.OpenPit.Named)
	case a.PutGroup != nil:
		return &a.PutGroup.Request
	case a.DeleteGroup != nil:
		return &a.DeleteGroup.Request
	case a.GetGroups != nil:
		return (*Request)(&a.GetGroups.Named)
	case a.GetStats != nil:
		return &a.GetStats.Request
	case a.PutSettings != nil:
		return &a.PutSettings.Request
	case a.PutRule != nil:
		return &a.PutRule.Request
	case a.DeleteRule != nil:
		return &a.DeleteRule.Request
	case a.CreateIndex != nil:
		return &a.CreateIndex.Request
	case a.DeleteIndex != nil:
		return &a.DeleteIndex.Request
	}
	return nil
}

// Lasting returns the fields of a fault or delay, or nil if the action is none.
func (a *Action) Lasting() *Lasting {
	switch {
	case a.Link != nil:
		return &a.Link.Lasting
	case a.Delay != nil:
		return &a.Delay.Lasting
	case a.Fail != nil:
		return &a.Fail.Lasting
	case a.Crash != nil:
		return &a.Crash.Lasting
	case a.Leave != nil:
		return &a.Leave.Lasting
	}
	return nil
}

// ID returns the id of the action, or "" if it has none.
func (a *Action) ID() string {
	if r := a.Request(); r != nil {
		return r.ID
	}
	if l := a.Lasting(); l != nil {
		return l.ID
	}
	switch {
	case a.Join != nil:
		return a.Join.ID
	case a.End != nil:
		return a.End.ID
	}
	return ""
}

// Answered reports whether expressions can use the action's id.
func (a *Action) Answered() bool { return a.Request() != nil || a.Join != nil || a.End != nil }

func (a *Action) fill(via string) {
	if r := a.Request(); r != nil {
		fill(&r.Via, via)
	}
	switch {
	case a.Search != nil:
		fillSize(&a.Search.Size)
	case a.CreateIndex != nil:
		a.CreateIndex.Index.fill()
	case a.End != nil:
		fill(&a.End.Via, via)
	case a.Crash != nil:
		fill(&a.Crash.Disk, "kept")
	}
}
