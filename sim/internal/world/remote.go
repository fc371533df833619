package world

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/player/load"
	"github.com/wlmsim/wlmsim/sim/netsim"
	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// remotePort is the port on which a node accepts connections from other clusters. Unlike its other
// ports, it stays the same when the node restarts at a new address.
const remotePort = 9300

// startRemotes starts the remote clusters. They must be up before the local nodes start, because
// those connect to them at once.
func (w *world) startRemotes() error {
	for i := range w.file.Remotes {
		w.remotes = append(w.remotes, w.newRemote(&w.file.Remotes[i]))
	}
	for _, r := range w.remotes {
		names := r.remote.NodeNames()
		w.connectHosts(names, names, r.linkFaults(&scenario.Network{}))
		w.connectHosts(names, w.file.NodeNames(), w.local.linkFaults(&scenario.Network{Latency: r.remote.Latency}))
		if err := r.startCluster(names); err != nil {
			return fmt.Errorf("remote cluster %s: %w", r.remote.Alias, err)
		}
	}
	return nil
}

// awaitRemotes waits until each local node has connected to the remote clusters, so that the first
// searches do not include that delay. It sends each node a request for /_remote/info, which blocks
// until the connections are made.
func (w *world) awaitRemotes() {
	if len(w.remotes) == 0 {
		return
	}
	for _, m := range w.local.members.List() {
		m.Do(w.player.Context(), load.Message{Method: http.MethodGet, Path: "/_remote/info"})
	}
}

// newRemote returns a remote cluster, the target of cross-cluster searches, without any nodes yet.
func (w *world) newRemote(spec *scenario.Remote) *scenarioCluster {
	f := &scenario.File{Cluster: spec.Cluster}
	f.Groups, f.Rules = spec.Qualified()
	r := w.newCluster(f)
	r.remote = spec
	r.mayDelaySteps = w.local.mayDelaySteps
	r.applyClusterDelays()
	return r
}

// clusters returns the local cluster, followed by the remote ones.
func (w *world) clusters() []*scenarioCluster {
	return append([]*scenarioCluster{w.local}, w.remotes...)
}

// connectHosts sets the normal latency, loss, duplication and reordering of messages between two
// sets of hosts, in both directions. A scenario's "link" steps can override these values.
func (w *world) connectHosts(some, others []string, usual netsim.Faults) {
	base := &linkFault{links: map[[2]string]bool{}, values: usual}
	for _, a := range some {
		for _, b := range others {
			if w.net.Host(a) != w.net.Host(b) {
				base.links[[2]string{a, b}], base.links[[2]string{b, a}] = true, true
			}
		}
	}
	w.linkStack.toggle(w.net, base)
}

// addRemoteSettings adds the "cluster.remote.*" settings that point the local cluster at the remote
// ones. The seeds (addresses to connect to) of a remote cluster are its first three nodes that are
// not dedicated managers.
func (sc *scenarioCluster) addRemoteSettings(change cluster.SettingsChange) {
	for _, r := range sc.file.Remotes {
		var seeds []string
		for _, name := range r.NodeNames()[r.Cluster.Managers:] {
			seeds = append(seeds, remoteAddress(name))
		}
		prefix := "cluster.remote." + r.Alias
		change.Persistent[prefix+".seeds"] = new(strings.Join(seeds[:min(len(seeds), 3)], ","))
		if r.SkipUnavailable {
			change.Persistent[prefix+".skip_unavailable"] = new("true")
		}
	}
}

func remoteAddress(host string) string { return net.JoinHostPort(host, strconv.Itoa(remotePort)) }

// remoteNetwork opens the listener on which a node accepts connections from other clusters. It
// returns that listener and a function that dials other clusters, or the zero value if the run has
// only one cluster.
func (m *member) remoteNetwork() (n node.RemoteNetwork, err error) {
	if len(m.w.remotes) == 0 {
		return n, nil
	}
	n.Dial = func(ctx context.Context, address string) (net.Conn, error) {
		host, _, _ := net.SplitHostPort(address)
		return m.host.Dial(ctx, remoteAddress(host))
	}
	n.Listener, err = m.host.Listen(remotePort)
	return n, err
}

// remoteNamed returns the remote cluster with an alias, or nil.
func (w *world) remoteNamed(alias string) *scenarioCluster {
	if i := slices.IndexFunc(w.remotes, func(r *scenarioCluster) bool { return r.remote.Alias == alias }); i >= 0 {
		return w.remotes[i]
	}
	return nil
}

// clusterOf returns the cluster to which a node or a group belongs. The names of a remote cluster's
// nodes and groups begin with its alias.
func (w *world) clusterOf(name string) *scenarioCluster {
	if len(w.remotes) == 0 { // Most runs have one cluster, and this is called for every event.
		return w.local
	}
	if r := w.remoteNamed(w.file.RemoteOf(name)); r != nil {
		return r
	}
	return w.local
}

// everyMember returns the nodes, running or not, of the local cluster and of all remote clusters.
func (w *world) everyMember() []*member {
	members := slices.Clone(w.local.members.List())
	for _, r := range w.remotes {
		members = append(members, r.members.List()...)
	}
	return members
}

// observeByCluster passes an event to the invariant checks of the cluster that its node belongs to.
// An event without a node goes to the checks of all clusters.
func (w *world) observeByCluster(e *history.Event) {
	w.clusterOf(e.Node).checks.Observe(*e)
	if e.Node == "" {
		for _, r := range w.remotes {
			r.checks.Observe(*e)
		}
	}
}

// judgeRemotes merges the remote clusters' verdicts into invariants, which holds those of the local
// cluster. For each invariant, the worst verdict wins. A cluster is left out if the invariant had
// nothing to check there.
func (w *world) judgeRemotes(invariants []check.Result, facts finalFacts) {
	if !w.record.enabled() {
		return
	}
	for _, r := range w.remotes {
		for i, c := range check.Complete(&w.switches, r.checks.Finish(facts[r]), "") {
			// The invariant principal_stays says that users' names never leave their node. It is
			// "not checked" in a remote cluster where no user searched, and that must not replace
			// the local verdict.
			noUserSearched := c.Name == string(scenario.PrincipalStays) && c.Verdict == check.NotChecked
			if noUserSearched || c.Idle || !invariants[i].Idle && !check.Worse(c.Verdict, invariants[i].Verdict) {
				continue
			}
			invariants[i] = r.attributed(c)
		}
	}
}

// attributed returns a check of a remote cluster with that cluster's name in its message.
func (sc *scenarioCluster) attributed(c check.Result) check.Result {
	if c.Message != "" {
		c.Message = "remote cluster " + sc.remote.Alias + ": " + c.Message
	}
	return c
}

// reportRemotes adds the remote clusters and the counters of their groups to a result.
func (w *world) reportRemotes(to *result.Result, facts finalFacts) {
	for _, r := range w.remotes {
		to.Remotes = append(to.Remotes, result.Remote{Alias: r.remote.Alias, Nodes: r.nodeNames()})
		var own result.Result
		w.countGroups(&own, facts[r])
		for name, counters := range own.Groups {
			if w.clusterOf(name) != r {
				name = r.remote.Qualify(name)
			}
			to.Groups[name] = counters
		}
	}
}
