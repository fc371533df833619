package world_test

import (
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
