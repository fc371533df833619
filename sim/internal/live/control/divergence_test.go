package control

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
)

func TestStatusNamesNodesThatDifferUnderOneVersion(t *testing.T) {
	after := func(commands ...cluster.Command) *cluster.State {
		s, err := cluster.Empty(), error(nil)
		for _, c := range commands {
			s, err = cluster.Apply(s, c)
			require.NoError(t, err)
		}
		return s
	}
	group := func(name string) cluster.Command {
		return &cluster.CreateGroup{Group: cluster.Group{ID: name, Name: name, ResiliencyMode: cluster.Soft, ResourceLimits: map[string]float64{"cpu": 0.1}}}
	}
	trouble := func(share float64) cluster.Command {
		return &cluster.PutTrouble{Trouble: &cluster.Trouble{ID: "t", Kind: "throttled", Share: share, Until: 1}}
	}

	var snapshot bytes.Buffer
	require.NoError(t, cluster.EncodeState(&snapshot, after(group("a"))))
	restored, err := cluster.DecodeState(&snapshot)
	require.NoError(t, err)

	for name, row := range map[string]struct {
		m1, m3   *cluster.State
		diverged bool
	}{
		"restored from a snapshot": {after(group("a")), restored, false},
		"only the cluster ID":      {after(group("a")), after(group("a"), &cluster.SetUUID{UUID: "x"}), false},
		"one node lags":            {after(group("a")), after(group("a"), group("b")), false},
		"another group":            {after(group("a")), after(group("b")), true},
		"another injected failure": {after(trouble(1)), after(trouble(0.5)), true},
	} {
		var d Digester
		report := func(s *cluster.State) *Report {
			r := &Report{Published: s.Version()}
			r.Digest, r.Encoding = d.of(s)
			return r
		}
		s := &Status{Nodes: []NodeStatus{{Name: "m1", Report: report(row.m1)}, {Name: "m2"}, {Name: "m3", Report: report(row.m3)}}}

		if row.diverged {
			require.Regexp(t, `under version 1, .*\(m1 has \w{12}, m3 has \w{12}\)`, s.describeDivergence(), name)
			s.Nodes[2].Encoding = "of another build"
			require.Empty(t, s.describeDivergence(), name)
		} else {
			require.Empty(t, s.describeDivergence(), name)
		}
	}
}
