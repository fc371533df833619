package opensearch

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

func TestUpdateKeepsTheResourceLimitsOfADeclaredGroup(t *testing.T) {
	f, err := scenario.Parse("groups.yaml", []byte(`
groups:
  kept: {resource_limits: {cpu: 0.1}}
  deleted: {}
steps:
  - {at: 1s, put_group: kept, node_limit: 2}
  - {at: 2s, put_group: new, node_limit: 2}
  - {at: 3s, delete_group: deleted}
  - {at: 4s, put_group: deleted, node_limit: 2}
`))
	require.NoError(t, err)
	filled := f.Filled()
	roomForTasks(filled, f)

	wholeCPU := map[string]float64{"cpu": 1}
	require.Equal(t, map[string]float64{"cpu": 0.1}, filled.Groups[0].ResourceLimits)
	require.Equal(t, wholeCPU, filled.Groups[1].ResourceLimits)
	require.Nil(t, filled.Steps[0].PutGroup.ResourceLimits)
	require.Equal(t, wholeCPU, filled.Steps[1].PutGroup.ResourceLimits)
	require.Equal(t, wholeCPU, filled.Steps[3].PutGroup.ResourceLimits)
}
