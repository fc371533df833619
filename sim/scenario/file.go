package scenario

import (
	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/datanode"
	"github.com/wlmsim/wlmsim/wlm"
)

// File is a scenario. A zero value means that the file does not set the field; see
// [File.Filled] for the defaults.
type File struct {
	// About says what would go wrong without the behaviour that the scenario shows.
	About string `yaml:"about"`
	// Imported is written by wlmsim import, for wlmsim size.
	Imported *Imported `yaml:"imported,block"`
	// Seed of all random choices: 0 by default.
	Seed uint64 `yaml:"seed"`
	// Profile to run under, by default 3.10.
	Profile string `yaml:"profile"`
	// Switches that override those of the profile.
	Switches map[string]string `yaml:"switches"`
	// Cluster to run.
	Cluster Cluster `yaml:"cluster,block"`
	// Users with their roles. A user without roles need not be declared.
	Users map[string][]string `yaml:"users,block"`
	// Groups that exist from the start.
	Groups []Group `yaml:"groups,block"`
	// Rules that exist from the start.
	Rules []Rule `yaml:"rules,block"`
	// Remotes are other clusters for cross-cluster search, by alias.
	Remotes []Remote `yaml:"remotes,block"`
	// Load: streams of searches.
	Load []Load `yaml:"load,block"`
	// Steps at their times. Steps at the same time start in file order and do not wait for one another.
	Steps []Step `yaml:"steps,block"`
	// Explore describes a race to explore in all orders.
	Explore *Explore `yaml:"explore,block"`
	// Expect lists what is true at the end of a run, or in every order of an exploration.
	Expect []Expectation `yaml:"expect,block"`
	// Under has the expectations for other profiles, in place of those in expect.
	Under map[string][]Expectation `yaml:"under,deep"`
	// Breaks lists, by profile, the invariants that must be violated. Each violation is an expected failure.
	Breaks map[string][]Invariant `yaml:"breaks,block"`

	origin *origin
}

// Imported says how far an imported scenario can be trusted. Remove what you have corrected.
type Imported struct {
	// UsersAssumed makes size give a range, from the users in the file to a single busy one.
	UsersAssumed bool `yaml:"users_assumed"`
	// DurationsAssumed makes size give a range, from a tenth of the indices' times to ten times as much.
	DurationsAssumed bool `yaml:"durations_assumed"`
	// Warnings that size repeats.
	Warnings []string `yaml:"warnings,block"`
}

// Expectation is one line of expect, written in exactly one way: as an expression, or
// with a word in front.
type Expectation struct {
	// Always is an expression that has to be true.
	Always Expression `yaml:",scalar"`
	// Never has to be false: at the end of a run, or in every order.
	Never Expression `yaml:"never"`
	// Sometimes has to be true in some order of an exploration.
	Sometimes Expression `yaml:"sometimes"`
	// Fails should be true but is not: an expected failure, such as a known bug of the profile.
	Fails Expression `yaml:"fails"`
}

// Word returns the word in front of the expression, and the expression.
func (e *Expectation) Word() (string, Expression) {
	switch {
	case e.Never != "":
		return "never", e.Never
	case e.Sometimes != "":
		return "sometimes", e.Sometimes
	case e.Fails != "":
		return "fails", e.Fails
	}
	return "expect", e.Always
}

// Cluster describes the nodes and their network.
type Cluster struct {
	// Managers are the raft voters m1, m2 and so on: 3 by default.
	Managers int `yaml:"managers" jsonschema:"minimum=1,maximum=9"`
	// Data nodes are d1, d2 and so on: 3 by default.
	Data int `yaml:"data" jsonschema:"minimum=1,maximum=200"`
	// Coordinators are coordinating-only nodes c1, c2 and so on: none by default. If there are any, they receive all requests without via.
	Coordinators int `yaml:"coordinators" jsonschema:"minimum=0,maximum=200"`
	// Storage of the raft log: memory by default, or bolt.
	Storage string `yaml:"storage" jsonschema:"enum=memory,enum=bolt"`
	// SnapshotThreshold is the number of changes in raft's log after which a snapshot replaces them: 8192 by default.
	SnapshotThreshold int `yaml:"snapshot_threshold" jsonschema:"minimum=1,maximum=1000000"`
	// Processors of each node: 16 by default. They give the size of its search pool: 3 workers for 2 processors, and one more.
	Processors int `yaml:"processors" jsonschema:"minimum=1,maximum=1024"`
	// Workers of each node's search pool, in place of the size that the processors give.
	Workers int `yaml:"workers" jsonschema:"minimum=1,maximum=100000"`
	// Queue of each node's search pool: 1000 tasks by default.
	Queue int `yaml:"queue" jsonschema:"minimum=1,maximum=1000000"`
	// Settings of the cluster. Workload management is enabled by default.
	Settings map[string]Setting `yaml:"settings"`
	Network
	// Indices that exist from the start: by default logs, with one shard.
	Indices map[string]Index `yaml:"indices,block"`
	// Aliases, each with its indices. A data stream is an alias of its backing indices.
	Aliases map[string][]string `yaml:"aliases,block"`
	// Placement of these indices' shards: by default each index starts on d1 (aligned). With balanced, each continues where the previous one ended.
	Placement string `yaml:"placement" jsonschema:"enum=aligned,enum=balanced"`
	// Delays at node steps, on every node and for the whole run. Unlike a delay step, they outlast the faults.
	Delays map[string]Range `yaml:"delays"`
}

// Network describes links between nodes, and between clients and nodes.
type Network struct {
	// Latency of one message, one way: 1ms..5ms by default.
	Latency *Range `yaml:"latency"`
	// Loss is the share of datagrams that are lost. At 1 no message arrives at all.
	Loss float64 `yaml:"loss" jsonschema:"minimum=0,maximum=1"`
	// Duplicate is the share of datagrams that arrive twice.
	Duplicate float64 `yaml:"duplicate" jsonschema:"minimum=0,maximum=1"`
	// Reorder is the share of datagrams that later ones may overtake.
	Reorder float64 `yaml:"reorder" jsonschema:"minimum=0,maximum=1"`
}

// Index is spread over the data nodes: shard s is on the (s mod n)th by name.
type Index struct {
	// Shards of the index: 1 by default.
	Shards int `yaml:"shards" jsonschema:"minimum=1,maximum=1024"`
	// Replicas of each shard, on the next data nodes by name: 0 by default.
	Replicas int `yaml:"replicas" jsonschema:"minimum=0,maximum=199"`
	// Takes is how long each shard works for each search: 10ms by default.
	Takes *ServiceTime `yaml:"takes"`
	// CPU is the share of a processor that a shard uses while it works: 0 by default. It counts for a group's limit on cpu.
	CPU float64 `yaml:"cpu" jsonschema:"minimum=0,maximum=1"`
	// Memory is the share of a node's memory that a shard uses while it works: 0 by default.
	Memory float64 `yaml:"memory" jsonschema:"minimum=0,maximum=1"`
}

// ServiceTime is a fixed time, written 50ms, or a distribution to draw from: exponential
// with a mean, lognormal with p50 and p99, or Pareto with min and alpha. The zero value is
// a fixed 0s.
type ServiceTime struct {
	Fixed Duration `yaml:",scalar"`
	// Mean of an exponential distribution.
	Mean Duration `yaml:"mean"`
	// P50 is the median of a lognormal distribution.
	P50 Duration `yaml:"p50"`
	// P99 is its 99th percentile.
	P99 Duration `yaml:"p99"`
	// Min is the least value of a Pareto distribution.
	Min Duration `yaml:"min"`
	// Alpha is its shape: the smaller, the heavier the tail; over 1, so that there is a mean.
	Alpha float64 `yaml:"alpha" jsonschema:"minimum=1,maximum=100"`
}

// Group is a workload group.
type Group struct {
	// Name of the group: at most 50 characters.
	Name string `yaml:",key"`
	// NodeLimit is how many searches each bucket admits at a time on each node. By default, and with none, there is no limit.
	NodeLimit Limit `yaml:"node_limit"`
	// SharedLimit is how many more each bucket admits in the whole cluster, over the node_limit. By default there is none. The profile has to know it.
	SharedLimit Limit `yaml:"shared_limit"`
	// By gives each user or role a bucket. By default the whole group shares one.
	By cluster.Attribute `yaml:"by" jsonschema:"enum=username,enum=role,enum=group"`
	// ResiliencyMode of the group: enforced by default.
	ResiliencyMode cluster.ResiliencyMode `yaml:"resiliency_mode" jsonschema:"enum=soft,enum=enforced,enum=monitor"`
	// ResourceLimits gives shares of cpu and memory, over 0 up to 1: {cpu: 0.01} by default.
	ResourceLimits map[string]float64 `yaml:"resource_limits"`
	// Settings for the searches of the group.
	Settings map[string]Setting `yaml:"settings"`
}

// Rule assigns searches to a group.
type Rule struct {
	// Name that steps use to change or delete the rule.
	Name string `yaml:",key"`
	// Group of the searches that match.
	Group string `yaml:"group" jsonschema:"required"`
	// Indices: names, or prefixes that end in `*`. One must match an index of the search.
	Indices []string `yaml:"indices"`
	// Users: names, or prefixes that end in `*`. One user or one role must match.
	Users []string `yaml:"users"`
	// Roles: like users.
	Roles []string `yaml:"roles"`
}

// Load is a stream of searches. They arrive in exactly one way: at a rate, every so
// often, from a number of clients, or as a trace says.
type Load struct {
	// Name for expressions, as load.NAME.
	Name string `yaml:",key"`
	// User who sends the searches; without one they have no principal.
	User string `yaml:"user"`
	// Users is a number of users, user-1 and so on, who are equally active.
	Users int `yaml:"users" jsonschema:"minimum=1,maximum=100000"`
	// Group to send in the workloadGroupId header; without one the rules decide.
	Group string `yaml:"group"`
	// Index to search, as an OpenSearch expression: all by default.
	Index string `yaml:"index"`
	// Via selects the nodes that receive the searches: by default the coordinators in turn, or all nodes if there are none. Besides all and random, data is a random data node, and trace is the trace's node column.
	Via Via `yaml:"via"`
	// Rate of searches that arrive at random times, like those of many people: 20/s. With burst it is that of bursts.
	Rate Rate `yaml:"rate"`
	// Every is the time from one search, or one burst, to the next.
	Every Duration `yaml:"every"`
	// Burst is the number of searches that arrive together: once, every so often, or at a rate, like the panels of a dashboard that one user opens. At most 50000 of them may be admitted.
	Burst int `yaml:"burst" jsonschema:"minimum=1,maximum=1000000"`
	// Clients that each send the next search after the response to the one before.
	Clients int `yaml:"clients" jsonschema:"minimum=1,maximum=100000"`
	// Think is the time that a client waits before its next search.
	Think Duration `yaml:"think"`
	// Trace is a log or CSV file beside this one. Its columns are time, and optionally user, roles, index, takes (of each shard), duration (of the whole search), node and group.
	Trace string `yaml:"trace"`
	// From is the time at which the load begins.
	From Duration `yaml:"from"`
	// For is the duration of the load. A single burst and a trace end by themselves.
	For Duration `yaml:"for"`
	// Takes is how long each shard works for each search, in place of the index's time.
	Takes *ServiceTime `yaml:"takes"`
	// Size is the maximum number of hits of each search: 10 by default.
	Size *int `yaml:"size" jsonschema:"minimum=0,maximum=10000"`
	// Timeout in the search request: the cluster's by default.
	Timeout Duration `yaml:"timeout"`
	// AllowPartial allows responses with failed shards: the cluster's setting by default.
	AllowPartial *bool `yaml:"allow_partial"`
	// MinimizeRoundTrips sends each remote cluster a whole search instead of shard requests: true by default.
	MinimizeRoundTrips *bool `yaml:"ccs_minimize_roundtrips"`
	// CancelAfter is the time after which the client cancels a search: never by default.
	CancelAfter Duration `yaml:"cancel_after"`
	// Retry is the client's retry policy.
	Retry *Retry `yaml:"retry"`
}

// Via chooses the node of each search: one node, all of them in turn, a random one, a
// list in turn, or random by weight.
type Via struct {
	Word    string             `yaml:",scalar"`
	Nodes   []string           `yaml:",list"`
	Weights map[string]float64 `yaml:",map"`
}

// Retry is a client's retry policy. A retry goes to the next node of via.
type Retry struct {
	// Attempts is the maximum number of attempts, including the first.
	Attempts int `yaml:"attempts" jsonschema:"required,minimum=2,maximum=1000000"`
	// Statuses to retry: 429 by default. 0 means that the node could not be reached.
	Statuses []int `yaml:"statuses" jsonschema:"minimum=0,maximum=599"`
	// Wait before the second attempt: none by default.
	Wait Duration `yaml:"wait"`
	// Factor between successive waits: 1 by default.
	Factor float64 `yaml:"factor" jsonschema:"minimum=1,maximum=100"`
	// Max is the longest wait.
	Max Duration `yaml:"max"`
	// Jitter draws the wait: none, full (from 0 to the wait), or equal (from half of it).
	Jitter string `yaml:"jitter" jsonschema:"enum=none,enum=full,enum=equal"`
}

// Explore is a small concurrent program whose steps are executed in all orders.
type Explore struct {
	// Node to explore, without the others. By default the whole cluster is explored, with at most 5 nodes.
	Node string `yaml:"node"`
	// Before runs first, in order, and is not explored.
	Before []Action `yaml:"before,block"`
	// Actors run concurrently, each its actions in order.
	Actors []Actor `yaml:"actors,block" jsonschema:"required"`
	// Together lists actors whose changes reach the node as one version, like those of a snapshot.
	Together []string `yaml:"together"`
	// Preemptions is the maximum number of preemptions in an order: 2 by default.
	Preemptions *int `yaml:"preemptions" jsonschema:"minimum=0,maximum=100"`
	// Observe has the named values that make up an outcome: by default the status of each search.
	Observe []Observed `yaml:"observe,block"`
}

// Actor is a client of an exploration.
type Actor struct {
	Name    string   `yaml:",key"`
	Actions []Action `yaml:",list"`
}

// Observed is a value that is observed at the end of each order.
type Observed struct {
	Name  string     `yaml:",key"`
	Value Expression `yaml:",scalar"`
}

// Expression is an expression over the results; see [Env].
type Expression string

// Filled returns a copy of f with the defaults of the fields that it does not set.
func (f *File) Filled() *File {
	c := f.copied()
	fill(&c.Profile, "3.10")
	c.Cluster.fill()
	for i := range c.Remotes {
		c.Remotes[i].fill(&c.Cluster)
	}
	for i := range c.Groups {
		c.Groups[i].fill()
	}
	for i := range c.Load {
		c.Load[i].fill(numbered("c", c.Cluster.Coordinators))
	}
	for i := range c.Steps {
		c.Steps[i].fill(c.Cluster.defaultVia())
	}
	if c.Explore != nil {
		c.Explore.fill(c.Cluster.defaultVia())
	}
	return c
}

func (c *Cluster) fill() {
	fill(&c.Managers, 3)
	fill(&c.Data, 3)
	fill(&c.Storage, "memory")
	fill(&c.Processors, datanode.DefaultProcessors)
	fill(&c.Workers, datanode.Workers(c.Processors))
	fill(&c.Queue, datanode.DefaultQueue)
	fill(&c.Latency, &Range{Min: Duration(1e6), Max: Duration(5e6)})
	if c.Settings == nil {
		c.Settings = map[string]Setting{}
	}
	if _, given := c.Settings[cluster.SettingMode]; !given {
		c.Settings[cluster.SettingMode] = Setting(cluster.Enabled)
	}
	if len(c.Indices) == 0 {
		c.Indices = map[string]Index{"logs": {}}
	}
	for name, x := range c.Indices {
		x.fill()
		c.Indices[name] = x
	}
}

func (x *Index) fill() {
	fill(&x.Shards, 1)
	fill(&x.Takes, &ServiceTime{Fixed: Duration(10e6)})
}

// fill sets what OpenSearch requires of a new group and rarely matters here. The default
// share is small, so that a hundred groups have room for it.
func (g *Group) fill() {
	fill(&g.ResiliencyMode, cluster.Enforced)
	if g.ResourceLimits == nil {
		g.ResourceLimits = map[string]float64{"cpu": 0.01}
	}
}

func (l *Load) fill(coordinators []string) {
	if l.Via.Word == "" && l.Via.Nodes == nil && l.Via.Weights == nil {
		l.Via.Nodes = coordinators
	}
	if l.Via.Nodes == nil && l.Via.Weights == nil {
		fill(&l.Via.Word, All)
	}
	fillSize(&l.Size)
	if r := l.Retry; r != nil {
		fill(&r.Factor, 1)
		fill(&r.Jitter, "none")
		if r.Statuses == nil {
			r.Statuses = []int{429}
		}
	}
}

func (e *Explore) fill(defaultVia string) {
	via := e.Node
	fill(&via, defaultVia)
	for i := range e.Before {
		e.Before[i].fill(via)
	}
	searches := []Observed{}
	for _, actor := range e.Actors {
		for i := range actor.Actions {
			a := &actor.Actions[i]
			a.fill(via)
			if a.Search != nil {
				searches = append(searches, Observed{a.Search.ID, Expression(a.Search.ID + ".status")})
			}
		}
	}
	if len(e.Observe) == 0 {
		e.Observe = searches
	}
}

func fillSize(size **int) {
	if *size == nil {
		hits := DefaultSize
		*size = &hits
	}
}

func fill[T comparable](field *T, value T) {
	var zero T
	if *field == zero {
		*field = value
	}
}

// For returns f with a profile. If it is not the file's own, the expectations are those
// of under:.
func (f *File) For(profile string) *File {
	profile = wlm.CanonicalProfile(profile)
	c := f.copied()
	if profile == f.Filled().Profile {
		return c
	}
	c.Profile = profile
	if given := f.Under[profile]; given != nil {
		c.Expect = given
		c.origin = c.origin.moved("under."+profile, "expect")
	}
	c.Under = nil
	return c
}
