package scenario_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

func TestInvalidRampsAndPeriodsSayWhatToWrite(t *testing.T) {
	const file = "load: {a: {rate: 1/s, for: 9s}}\nsteps: [{at: 1s, crash: d1, id: down}]\n"
	for text, want := range map[string]string{
		file + "expect: [load.a.from(3).sent > 0]":                             "load.NAME.from(15s).until(30s)",
		file + "expect: [load.a.during(dwn).sent > 0]":                         `did you mean "down"`,
		file + "expect: [load.a.from(down).sent > 0]":                          "from needs a time",
		file + "expect: [load.a.until(-1s).sent > 0]":                          "until needs a time",
		file + "expect: [load.a.latency.from(1s).p50 > 0s]":                    "a period of a load is written",
		"load: {a: {rate: 0/s, ramp: [{to: 1/s, for: 1s}]}}":                   "omit rate",
		file + "expect: [load.a.from.sent > 0]":                                "load.NAME.from(15s).until(30s)",
		file + "expect: ['load.a.between(1s, 2s).sent > 0']":                   "load.NAME.from(15s).until(30s)",
		file + "expect: [load.a.from(1s).snt > 0]":                             `did you mean "sent"`,
		"load: {a: {burst: 1}}\nexpect: [load.a.during(x).sent > 0]":           "add id to its step",
		"load: {a: {stages: [{to: 1/s, for: 1s}]}}":                            "use ramp",
		"load: {a: {ramp: [{target: 1/s, duration: 1s}]}}":                     "use to",
		"load: {a: {ramp: [{to: 5, for: 1s}]}}":                                "invalid rate",
		"load: {a: {ramp: [{to: -1/s, for: 1s}]}}":                             "out of range",
		"load: {a: {ramp: [{to: 1/s}]}}":                                       `missing "for"`,
		"load: {a: {ramp: [{to: 1/s, for: 0s}]}}":                              `missing "for"`,
		"load: {a: {ramp: [{to: 1/s, for: 1s}], clients: 2}}":                  "mutually exclusive",
		"load: {a: {ramp: [{to: 1/s, for: 1s}], burst: 2, every: 1s}}":         "mutually exclusive",
		"load: {a: {ramp: [{to: 1/s, for: 8000h}, {to: 1/s, for: 8000h}]}}":    "too long",
		"groups: {g: {node_limit: 1, by: role, attribute: username}}":          "attribute is another name for by",
		"steps: [{at: 1s, put_group: g, node_limit: 1, attribute: usernames}]": `did you mean "username"`,
	} {
		_, err := scenario.Parse("f.yaml", []byte(text))
		require.ErrorContains(t, err, want, text)
	}
}

func TestRampPrintsAsItParsesAndCountsAsWork(t *testing.T) {
	f := parse(t, "load: {a: {ramp: [{to: 60/m, for: 0s}, {to: 9/s, for: 10s}, {to: 0/s, for: 4s}]}}")
	require.True(t, scenario.Equal(f, parse(t, string(scenario.Print(f)))))
	require.InDelta(t, 50+18, f.EstimatedRequests(), 1e-9)
	require.ErrorContains(t, parse(t, "load: {a: {ramp: [{to: 1000000/s, for: 1h}]}}").CheckWork(), "the maximum is")
}

func TestAttributeIsAnotherNameForBy(t *testing.T) {
	want := parse(t, "groups: {g: {node_limit: 1, by: role}}")
	require.Equal(t, want.Groups, parse(t, "groups: {g: {node_limit: 1, attribute: role}}").Groups)
	require.Equal(t, want.Groups, parse(t, "groups: {g: {node_limit: 1}}", "groups.g.attribute=role").Groups)
}

func TestRuleThatMatchesAfterAnEditGetsNoWarning(t *testing.T) {
	tooLate := parse(t, "groups: {g: {}}\nrules: {r: {group: g, indices: [lgos]}}\nload: {a: {index: logs, every: 1s, for: 5s}}\n"+
		"steps: [{at: 30s, put_rule: r, group: g, indices: [logs]}]")
	require.Len(t, tooLate.Warnings(), 1, "no search follows the edit")
	for users, warnings := range map[[2]string]int{{"alice", "bob"}: 0, {"bob", "alice"}: 1, {"alice", "carol"}: 2} {
		f := parse(t, "groups: {g: {}}\nrules: {r: {group: g, users: ["+users[0]+"]}}\n"+
			"steps: [{at: 1s, put_rule: r, group: g, users: ["+users[1]+"]}, {at: 9s, search: s, user: bob, index: logs}]")
		require.Len(t, f.Warnings(), warnings, users)
	}
}
