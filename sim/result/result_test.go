package result_test

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/result"
)

func TestOrdersSaysWhatWasExecuted(t *testing.T) {
	none, one, two := 0, 1, 2
	for want, e := range map[string]*result.Exploration{
		"":                     nil,
		"all 4,092 schedules":  {Schedules: 4092, Complete: true},
		"the only schedule":    {Schedules: 1, Complete: true},
		"no schedule executed": {},
		"1 schedule":           {Schedules: 1},
		"stopped after 500 schedules; preemption bound not covered":                {Schedules: 500},
		"all 1,890 schedules with up to 2 preemptions; higher bounds not explored": {Schedules: 1890, Complete: true, Preemptions: &two},
		"all 12 schedules with up to 1 preemption; higher bounds not explored":     {Schedules: 12, Complete: true, Preemptions: &one},
		"all 2 schedules without preemptions; higher bounds not explored":          {Schedules: 2, Complete: true, Preemptions: &none},
		"stopped after 1,000,000 schedules; preemption bound not covered":          {Schedules: 1_000_000, Preemptions: &two},
		"100 schedules sampled from seed 7":                                        {Schedules: 100, Drawn: true},
	} {
		require.Equal(t, want, (&result.Result{Seed: 7, Exploration: e}).Orders())
	}
}

func TestObservedValuesKeepTheirOrderAndKinds(t *testing.T) {
	const text = `{"second":429,"first":0.5,"by":"bob, \"eve\"","done":true}`
	var o result.Observed
	require.NoError(t, json.Unmarshal([]byte(text), &o))
	require.Equal(t, result.Observed{{"second", 429}, {"first", 0.5}, {"by", `bob, "eve"`}, {"done", true}}, o)
	back, err := json.Marshal(o)
	require.NoError(t, err)
	require.Equal(t, text, string(back))
	for _, wrong := range []string{`[]`, `{"a": null}`, `{"a": [1]}`, `{"a": 1e999}`} {
		require.Error(t, json.Unmarshal([]byte(wrong), &o), wrong)
	}
}
