package scenario_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

func TestCheckWork(t *testing.T) {
	const limited, instant = "groups: {g: {node_limit: 1}}\n", "cluster: {latency: 0s}\n"
	const wide = "cluster: {indices: {a: {shards: 1000}}}\n"
	const stands = "load a could loop forever without advancing the clock: think"
	for _, row := range []struct{ text, want string }{
		{"load: {a: {rate: 10000000/s, for: 1h}}", "about 36000000000 searches and other requests: the maximum is 20000000"},
		{"load: {a: {every: 1ns, for: 1s}}", "about 1000000000 "},
		{"load: {a: {rate: 1000/s, burst: 1000, for: 1m}}", "about 60000000 "},
		{"load: {a: {rate: 5000/s, for: 1h}, b: {rate: 5000/s, for: 1h}}", "about 36000000 "},
		{"steps: [{at: 0s, every: 1ms, times: 1000000, search: a, searches: 1000}]", "about 1000000000 "},
		{"load: {a: {burst: 1000000}}", "1000000 concurrent searches: the maximum is 50000"},
		{"load: {a: {clients: 100000, for: 1ms}, b: {clients: 1, for: 1ms}}", "100001 concurrent clients"},
		{"load: {a: {rate: 100/s, searches: 1000, for: 1h}}", "about 360000000 "},
		{limited + "load: {a: {burst: 100, searches: 1000, group: g}}", "100000 concurrent searches: the maximum is 50000"},
		{"load: {a: {clients: 101, searches: 1000, for: 1ms}}", "101000 concurrent searches (clients times searches)"},
		{"steps: [{at: 8760h, search: a}]", "would last 8760h: the maximum is 744h"},
		{"steps: [{at: 500h, search: a}, {after: a, at: 500h, search: b}]", "would last 1000h"},
		{instant + limited + "load: {a: {clients: 2, via: d1, for: 1s, group: g}}", stands},
		{instant + limited + "rules: {r: {group: g, users: [u]}}\nload: {a: {clients: 2, for: 1s, user: u, index: logs}}", stands},
		{instant + "load: {a: {clients: 1, for: 1s, takes: 0s}}", stands},
		{instant + "load: {a: {clients: 1, for: 2s}}\nsteps: [{at: 1s, crash: d1}]", stands},
		{instant + limited + "load: {a: {clients: 2, via: d1, for: 1s, group: g, think: 1ns}}", "about 1000000000 "},
		{instant + limited + "load: {a: {burst: 100, group: g, retry: {attempts: 1000000}}}", "about 100000000 "},
		{wide + "load: {a: {burst: 50000}}", "about 50000000 shard searches per burst: the maximum is 10000000"},
		{wide + "load: {a: {rate: 5000/s, for: 1h}}", "about 18000000000 shard searches: the maximum is 10000000000"},
		{limited + "load: {a: {rate: 100/s, for: 1h, takes: 1h, group: g, retry: {attempts: 1000000, wait: 1ms}}}", "retries: the maximum is 1000000000"},
		{"load: {a: {burst: 100, retry: {attempts: 1000000, timeout: 1ms}}}", "about 100000000 "},
		{"load: {a: {clients: 100, for: 1s, takes: 1s, retry: {attempts: 1000000, timeout: 500ms}}}", "about 100000000 "},
		{instant + "load: {a: {clients: 1, for: 1s, retry: {attempts: 2, timeout: 1ns}}}", "about 1000000000 "},

		{wide + limited + "load: {a: {burst: 50000, group: g}}", ""},
		{limited + "load: {a: {rate: 100/s, for: 1h, group: g, retry: {attempts: 1000000, wait: 1ms}}}", ""},
		{instant + limited + "load: {a: {clients: 1, for: 1s, group: g}}", ""},
		{instant + limited + "load: {a: {clients: 2, for: 1s, group: g, think: 1ms}}", ""},
		{limited + "load: {a: {burst: 1000000, group: g}}", ""},
		{limited + "load: {a: {clients: 1, searches: 30, for: 1h, takes: 1s, group: g}}", ""},
		{"load: {a: {clients: 500, for: 24h, takes: 1s}}", ""},
		{"load: {a: {burst: 100, retry: {attempts: 1000000, timeout: 1s}}}", ""},
		{"load: {a: {burst: 100, cancel_after: 1s, retry: {attempts: 1000000, timeout: 1ms}}}", ""},
		{"load: {a: {rate: 5000/s, for: 1h}}", ""},
	} {
		err := parse(t, row.text).CheckWork()
		if row.want == "" {
			require.NoError(t, err, row.text)
		} else {
			require.ErrorContains(t, err, row.want, row.text)
		}
	}
}

func TestCostlyExpressionsAreInvalid(t *testing.T) {
	doubling := func(step string) string {
		text := `let a0 = "xxxxxxxx"; `
		for i := range 35 {
			text += fmt.Sprintf("let a%d = %s; ", i+1, strings.ReplaceAll(step, "$", fmt.Sprint("a", i)))
		}
		return text + "a35 == a35"
	}
	f := parse(t, "steps: [{at: 1s, search: a, searches: 3}]")
	for _, e := range []string{
		doubling("$ + $"), doubling("[$, $]"), doubling("{a: $, b: $}"), doubling("toJSON($)"), doubling(`replace($, "x", "xx")`),
		`reduce(1..40, #acc + #acc, "x") != ""`, `let r = 1..9999; all(r, all(r, all(r, # > 0)))`, `repeat(repeat("x", 999999), 999999) != ""`,
	} {
		_, err := f.Compile(scenario.Expression(e), scenario.InRun)
		require.ErrorContains(t, err, "memory budget exceeded", e)
	}
	for _, e := range []string{`reduce(1..1000, #acc + #, 0) > 0`, `let n = count(a.items, .status == 429); all(a.items, any(a.items, .status > n * n))`} {
		_, err := f.Compile(scenario.Expression(e), scenario.InRun)
		require.NoError(t, err, e)
	}
}

func TestPathologicalFilesGetShortErrors(t *testing.T) {
	path := filepath.Join(t.TempDir(), "a.yaml")
	for _, row := range []struct{ text, want string }{
		{strings.Repeat("#", 5_000_000), "5000000 bytes long: the maximum is 4194304"},
		{strings.Repeat("]", 700_000), "punctuation marks: the maximum is 600000"},
		{"a: " + strings.Repeat("<", 2000), "consecutive <"},
		{strings.Repeat("-\n", 2000), "have no value"},
		{strings.Repeat("- a:\n", 2000), "have no value"},
		{"{" + strings.Repeat("a,", 2000) + "}", "have no value"},
		{strings.Repeat("k", 100_000) + ": [" + strings.Repeat("a,", 1000) + "]", "keys are too long"},
		{"profile: " + strings.Repeat("k", 100_000), "unknown profile"},
		{"cluster: {indices: {a: {shards: 1024, replicas: 199}}}", "204800 shards, including replicas: the maximum is 200000"},
	} {
		require.NoError(t, os.WriteFile(path, []byte(row.text), 0o600))
		_, err := scenario.Read(path)
		require.ErrorContains(t, err, row.want)
		require.Less(t, len(err.Error()), 1000)
	}
	parse(t, "steps:\n"+strings.Repeat("-\n  at:\n    1s\n  expect:\n  - 1 < 2\n", 1100))
}

func TestTooManyRemotesAreNotBuilt(t *testing.T) {
	text := "remotes:\n"
	for i := range 500 {
		text += fmt.Sprintf("  r%d: {cluster: {data: 200}}\n", i)
	}
	path := filepath.Join(t.TempDir(), "a.yaml")
	require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	_, err := scenario.Read(path)
	require.ErrorContains(t, err, "500 remote clusters: the maximum is 10")
}
