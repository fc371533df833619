package check_test

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/gossip"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/cluster/task"
	"github.com/wlmsim/wlmsim/cluster/wire"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/coordinator/rest"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

// witnessedSearch is search s on node m1, which has read the empty cluster state.
type witnessedSearch struct {
	*check.Set
	node *check.Witness
	done func(*coordinator.Response, error)
}

func startWitnessedSearch(t *testing.T, invariant scenario.Invariant) witnessedSearch {
	set := check.NewSet(wlm.Switches{PrincipalCarrier: wlm.CarrierHeader}, invariant)
	set.Witness("d1", 1)
	node := set.Witness("m1", 1)
	done := node.Searching(wlm.WithPrincipal(t.Context(), wlm.Principal{User: "alice"}), coordinator.Request{ID: "s", OpaqueID: "mine"})
	set.Observe(at(probe.CoordinatorRead, "s", ofGroup(cluster.DefaultGroupID)))
	return witnessedSearch{set, node, done}
}

func (s witnessedSearch) failWith(err error, status int) {
	s.done(nil, err)
	s.Observe(answered("s", status))
}

func (s witnessedSearch) askOwner(responds bool, reply string) {
	s.Observe(at(probe.SharedAsk, "s"))
	s.node.TransportingPermitMessage("d1", wlm.SharedRequest{Search: "s"}, false)
	responded := s.node.SendingPermitMessage("d1", wlm.SharedRequest{Search: "s"}, false)
	if responds {
		responded()
	}
	s.Observe(at(probe.SharedAnswered, "s", detail(reply)))
	s.Observe(at(probe.Rejected, "s"))
}

func TestOnlyARequestsOwnCauseExcusesIt(t *testing.T) {
	cancelled, gone := task.NewCancelled("by user request"), cluster.Errorf(wire.NodeNotConnected, "%v", gossip.ErrGone)
	write := &cluster.CreateIndex{Name: "logs"}
	cancelTask := func(id string) func(witnessedSearch) {
		return func(s witnessedSearch) {
			s.failWith(cancelled, 500)
			s.node.TasksCancelled([]task.Info{{OpaqueID: id}})
		}
	}
	sendName := func(header string) func(witnessedSearch) {
		return func(s witnessedSearch) {
			s.node.Sending("s", "d1", &wire.SearchRequest{Headers: []wire.Header{{Name: header, Value: "alice"}}})
		}
	}

	for _, row := range []struct {
		name      string
		invariant scenario.Invariant
		fails     bool
		play      func(witnessedSearch)
	}{
		{"its client left", scenario.ClientsIsolated, false, func(s witnessedSearch) { s.failWith(context.Canceled, 0) }},
		{"its client stayed", scenario.ClientsIsolated, true, func(s witnessedSearch) { s.failWith(context.Canceled, 500) }},
		{"its task was cancelled", scenario.ClientsIsolated, false, cancelTask("mine")},
		{"another task was cancelled", scenario.ClientsIsolated, true, cancelTask("other")},
		{"a connection broke without a fault", scenario.ClientsIsolated, true, func(s witnessedSearch) { s.failWith(gone, 500) }},
		{"a partition broke a connection", scenario.ClientsIsolated, false, func(s witnessedSearch) { s.Observe(cut); s.failWith(gone, 500) }},
		{"a partition ended long ago", scenario.ClientsIsolated, true, func(s witnessedSearch) {
			s.Observe(cut)
			s.Observe(history.Event{Kind: history.FaultEnd, Fault: cut.Fault})
			s.Observe(atSecond(600, answered("s", 200))[0])
			s.node.Searching(t.Context(), coordinator.Request{ID: "later"})(nil, gone)
			for _, e := range atSecond(600, at(probe.CoordinatorRead, "later", ofGroup(cluster.DefaultGroupID)), answered("later", 500)) {
				s.Observe(e)
			}
		}},
		{"a shard got another's response", scenario.ClientsIsolated, true, func(s witnessedSearch) { s.Observe(cut); s.failWith(cluster.Errorf(wire.BadAnswer, "x"), 500) }},
		{"a live node stalled after the response", scenario.GrantsMatch, false, func(s witnessedSearch) {
			s.Observe(history.Event{Kind: history.Configured})
			s.askOwner(true, wlm.SharedSilent)
		}},
		{"a partition cancels nothing", scenario.ClientsIsolated, true, func(s witnessedSearch) { s.Observe(cut); s.failWith(cancelled, 500) }},
		{"a write was abandoned", scenario.ClientsIsolated, true, func(s witnessedSearch) { s.node.Proposed(write, nil, context.Canceled) }},
		{"a write got another's result", scenario.ClientsIsolated, true, func(s witnessedSearch) {
			s.node.Proposed(write, &rest.Result{Index: &cluster.Index{Name: "metrics"}}, nil)
		}},
		{"the owner was silent", scenario.GrantsMatch, false, func(s witnessedSearch) { s.askOwner(false, wlm.SharedSilent) }},
		{"the transport never got the request", scenario.GrantsMatch, true, func(s witnessedSearch) {
			s.node.TransportingPermitMessage("d1", wlm.SharedRequest{Search: "other"}, false)
			s.Observe(cut)
			s.Observe(at(probe.SharedAsk, "s"))
			s.node.SendingPermitMessage("d1", wlm.SharedRequest{Search: "s"}, false)
			s.Observe(at(probe.SharedAnswered, "s", detail(wlm.SharedSilent)))
			s.Observe(at(probe.Rejected, "s"))
		}},
		{"the owner's response was ignored", scenario.GrantsMatch, true, func(s witnessedSearch) { s.askOwner(true, wlm.SharedSilent) }},
		{"the owner denied without a reason", scenario.GrantsMatch, true, func(s witnessedSearch) { s.askOwner(true, wlm.SharedNotOwner) }},
		{"a name in the principal's header", scenario.PrincipalStays, false, sendName(wlm.PrincipalHeader)},
		{"a name in another header", scenario.PrincipalStays, true, sendName("other")},
	} {
		s := startWitnessedSearch(t, row.invariant)
		row.play(s)
		r := s.Finish(&check.Facts{})[0]
		require.Equal(t, row.fails, r.Verdict == check.Failed, "%s: %s %s", row.name, r.Verdict, r.Message)
	}
}

func TestDenialNeedsAReasonInTheProcessThatGotTheRequest(t *testing.T) {
	otherOwners := apply(t, &cluster.PutNodes{Nodes: []cluster.Node{{Name: "d2", ID: "2", Roles: []cluster.Role{cluster.Data}}}})
	for _, row := range []struct {
		receiver string
		fails    bool
	}{
		{"disagrees", false},
		{"agrees", true},
		{"unknown", true},
	} {
		t.Run(row.receiver, func(t *testing.T) {
			s := startWitnessedSearch(t, scenario.GrantsMatch)
			namesakes := map[string]*check.Witness{"agrees": s.Witness("d1", 2), "disagrees": s.Witness("d1", 3)}
			namesakes["disagrees"].Applying(otherOwners)

			request := wlm.SharedRequest{Search: "s", Permit: "p"}
			s.Observe(at(probe.SharedAsk, "s"))
			s.node.TransportingPermitMessage("d1", request, false)
			s.node.SendingPermitMessage("d1", request, false)
			if receiver := namesakes[row.receiver]; receiver != nil {
				receiver.Delivered(append(make([]byte, 12), `n{"bucket_key":"b","permit_id":"p"}`...))
			}
			s.Observe(at(probe.SharedAnswered, "s", detail(wlm.SharedNotOwner)))

			r := s.Finish(&check.Facts{})[0]
			require.Equal(t, row.fails, r.Verdict == check.Failed, r.Message)
			if row.fails {
				require.Contains(t, r.Message, "a node denied owning a bucket")
			}
		})
	}
}
