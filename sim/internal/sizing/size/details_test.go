package size_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOmittedWarningsOfTheFileAreCounted(t *testing.T) {
	file := "cluster: {managers: 1, data: 1}\ngroups: {g: {node_limit: 3}}\nload:\n"
	for i := range 7 { // Each load has a warning, since rate overrides every.
		file += fmt.Sprintf("  l%d: {group: g, burst: 1, rate: 1/s, every: 1s, for: 2s}\n", i)
	}
	said := strings.Join(answer(t, writeFile(t, file), goal("l0.throttled < 2%")).Sizing.Answer, "\n")
	require.Equal(t, 5, strings.Count(said, "every is ignored"), said)
	require.Contains(t, said, "the file has 2 more warnings, which wlmsim validate prints")
}
