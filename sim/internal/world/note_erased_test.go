package world_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/result"
)

func TestNoteOnAShardThatWasOnALostDisk(t *testing.T) {
	const (
		d1Lost = "{at: 1s, crash: d1, disk: lost, for: 3s}, "
		search = "{at: 40s, search: s, via: m1, index: "
	)
	for _, row := range []struct {
		name, steps string
		want        bool
	}{
		{"the only copy", d1Lost + search + "single}", true},
		{"both copies at once", d1Lost + "{at: 2s, crash: d2, disk: lost, for: 3s}, " + search + "replicated}", true},
		{"a replica is left", d1Lost + search + "replicated}", false},
		{"one copy after the other", d1Lost + "{at: 20s, crash: d2, disk: lost, for: 3s}, " + search + "replicated}", false},
		{"the disk is kept", "{at: 1s, crash: d1, for: 3s}, " + search + "single}", false},
		{"the node is still down", "{at: 1s, crash: d1, disk: lost, for: 1m}, " + search + "single}", false},
		{"a new index of that name", d1Lost + "{at: 20s, delete_index: single}, {at: 25s, create_index: single}, " + search + "single}", false},
	} {
		t.Run(row.name, func(t *testing.T) {
			r := run(t, "cluster: {managers: 1, data: 2, indices: {single: {shards: 2}, replicated: {replicas: 1}}}\nsteps: ["+row.steps+"]")
			noted := slices.ContainsFunc(r.Notes, func(n result.Warning) bool { return strings.Contains(n.Message, "on a lost disk") })
			require.Equal(t, row.want, noted, "%v", r.Notes)
		})
	}
}
