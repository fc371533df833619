package world_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTimelineNamesTheSidesOfALinkOnce(t *testing.T) {
	for _, row := range []struct{ fault, want string }{
		{"latency: 9ms", `^link [^|]*: m1 \| d1$`},
		{"loss: 1", `^partition [^:]*m1[^:]*d1[^:]*$`},
	} {
		t.Run(row.fault, func(t *testing.T) {
			r := run(t, "cluster: {managers: 1, data: 1}\nsteps: [{at: 1s, link: [m1, d1], "+row.fault+", for: 100ms}]")
			require.Regexp(t, row.want, changesOf(r)[0])
		})
	}
}

func TestLatencyMayExceedADay(t *testing.T) {
	for _, latency := range []string{"25h", "8760h"} {
		for _, text := range []string{
			"cluster: {managers: 1, data: 2}\nsteps: [{at: 500ms, link: [d1, rest], latency: %s, for: 1s}]",
			"cluster: {nodes: 1}\nremotes: {far: {latency: %s, cluster: {nodes: 1}}}\nsteps: [{at: 1s, search: a}]",
			"cluster: {nodes: 1}\nremotes: {far: {cluster: {nodes: 1, latency: %s}}}\nsteps: [{at: 1s, search: a}]",
		} {
			holds(t, run(t, fmt.Sprintf(text, latency)))
		}
	}
}
