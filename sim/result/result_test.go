package result_test

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/result"
)

func TestOrdersSaysWhatWasExecuted(t *testing.T) {
	none, one, two := 0, 1, 2
	const (
		noStall = "; timeouts not explored (set explore.stall in the scenario to explore them)"
		bounded = "; schedules with more preemptions not explored" + noStall
		stopped = "; bound not covered" + noStall
	)
	type e = result.Exploration
	rows := []struct {
		exploration *e
		want        string
	}{
		{nil, ""},
		{&e{}, "no schedule executed"},
		{&e{Schedules: 1}, "1 schedule"},
		{&e{Schedules: 4092, Complete: true}, "all 4,092 schedules" + noStall},
		{&e{Schedules: 4092, Complete: true, Stall: "2s"}, "all 4,092 schedules; one stall of up to 2s"},
		{&e{Schedules: 1, Complete: true}, "the only schedule without a stall" + noStall},
		{&e{Schedules: 500}, "stopped after 500 schedules" + stopped},
		{&e{Schedules: 1890, Complete: true, Preemptions: &two}, "all 1,890 schedules with up to 2 preemptions" + bounded},
		{&e{Schedules: 12, Complete: true, Preemptions: &one}, "all 12 schedules with up to 1 preemption" + bounded},
		{&e{Schedules: 2, Complete: true, Preemptions: &none}, "all 2 schedules without preemptions" + bounded},
		{&e{Schedules: 1_000_000, Preemptions: &two}, "stopped after 1,000,000 schedules" + stopped},
		{&e{Schedules: 100, Drawn: true}, "100 schedules sampled with seed 7" + noStall},
	}
	for _, row := range rows {
		require.Equal(t, row.want, (&result.Result{Seed: 7, Exploration: row.exploration}).Orders())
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
