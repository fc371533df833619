package survey_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

func TestLimitOnNativeMemoryIsLeftOut(t *testing.T) {
	f := steady()
	f.responses = object{"/_wlm/workload_group": object{"workload_groups": []object{
		{"_id": "a", "name": "a", "resiliency_mode": "soft", "resource_limits": object{"cpu": 0.1, "native_memory": 0.2}},
		{"_id": "b", "name": "b", "resiliency_mode": "soft", "resource_limits": object{"native_memory": 0.2}},
	}}}
	text := f.watch(t).Draft(0).Text()
	require.Contains(t, string(text), `group "a" never reaches its limit on "native_memory"`)
	require.Contains(t, string(text), `group "b" never reaches its limit on "native_memory"`)

	file, err := scenario.Parse("imported.yaml", text)
	require.NoError(t, err)
	require.Equal(t, map[string]float64{"cpu": 0.1}, file.Groups[0].ResourceLimits)
	require.Empty(t, file.Groups[1].ResourceLimits)
}
