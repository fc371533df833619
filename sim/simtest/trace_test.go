package simtest_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/simtest"
)

func TestScenarioTextWithATraceNamesOptionsFile(t *testing.T) {
	r, _ := recorded(simtest.Options{Scenario: small + "load: {a: {trace: r.csv}}"}, func(*simtest.Cluster) {})
	require.Regexp(t, `load a had no effect: its trace r.csv .* Options.File`, r.log.String())
}
