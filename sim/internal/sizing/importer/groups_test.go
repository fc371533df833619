package importer_test

import (
	"strings"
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
	text := f.watch(t).Draft(0, true).Text()
	require.Contains(t, string(text), `group "a" never reaches its limit on "native_memory"`)
	require.Contains(t, string(text), `group "b" never reaches its limit on "native_memory"`)

	file, err := scenario.Parse("imported.yaml", text)
	require.NoError(t, err)
	require.Equal(t, map[string]float64{"cpu": 0.1}, file.Groups[0].ResourceLimits)
	require.Empty(t, file.Groups[1].ResourceLimits)
}

// wlmsim size would otherwise refuse an all-clear, because the limit may have throttled.
func TestImportSaysIfTheClusterEnforcesNoLimit(t *testing.T) {
	limited := object{
		"_id": "a", "name": "a", "resiliency_mode": "enforced", "resource_limits": object{"cpu": 0.1}, "throttling": object{"node_limit": 2},
	}
	for _, mode := range []string{"enabled", "monitor_only"} {
		f := steady()
		f.responses = object{
			"/_cluster/settings":   object{"persistent": object{"wlm.workload_group.mode": mode}},
			"/_wlm/workload_group": object{"workload_groups": []object{limited}},
		}
		text := string(f.watch(t).Draft(0, true).Text())
		require.Equal(t, mode != "enabled", strings.Contains(text, "limits_not_enforced: true"), text)
	}
}
