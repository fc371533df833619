package world_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// withSteps returns a small file with one step per line, from line 4. rest follows them.
func withSteps(t *testing.T, steps []string, rest string) *scenario.File {
	t.Helper()
	text := "cluster: {managers: 1, data: 1}\ngroups: {g: {node_limit: 1}}\nsteps:\n  - {" + strings.Join(steps, "}\n  - {") + "}\n" + rest
	f, err := scenario.Parse("f.yaml", []byte(text))
	require.NoError(t, err)
	return f
}

func warningsOf(r *result.Result) (text string) {
	for _, w := range r.Warnings {
		text += fmt.Sprintf("%d: %s\n", w.Line, w.Message)
	}
	return text
}

// Each case lists its warnings as a pattern. Those about a step go away with allow_no_effect.
func TestStepWithoutEffectWarns(t *testing.T) {
	testenv.Slow(t)
	const (
		invalid = "at: 1s, put_group: h, id: w, resource_limits: {cpu: 1}"
		write   = "at: 2s, put_group: g, node_limit: 2"
		search  = "at: 2s, search: a, group: g, via: m1"
		crash   = "at: 1s, crash: d1, for: 2s"
		burst   = "at: 2s, search: a, group: g, via: m1, takes: 1s, every: 1ms, times: 2"
	)
	for name, c := range map[string]struct {
		steps      []string
		rest, want string
	}{
		"invalid write":               {[]string{invalid}, "", "4: put_group h failed, and no expectation checks for that: status 400, Total resource.*set allow_no_effect: true"},
		"read beside":                 {[]string{invalid + ", expect: 400"}, "", ""},
		"holds for a success too":     {[]string{invalid + ", expect: status != 429"}, "", "4: put_group h failed"},
		"failure is tolerated":        {[]string{invalid + ", expect: 'status in [200, 400]'"}, "", ""},
		"any failure is required":     {[]string{invalid}, "expect: [never: w == 200]", ""},
		"short circuit":               {[]string{invalid, search}, "expect: [a == 200 or w == 200]", "4: put_group h failed"},
		"no response is below 400":    {[]string{crash, write + ", via: d1, expect: status < 400"}, "", "5: .* no response"},
		"no response is no 429":       {[]string{crash, "at: 2s, search: a, via: d1"}, "expect: [never: a == 429]", "5: search a failed"},
		"no response is expected":     {[]string{crash, "at: 2s, search: a, via: d1"}, "expect: [a == 0 or a == 200]", ""},
		"get_stats after a restart":   {[]string{burst, "at: 4s, crash: m1, for: 1s", "at: 9s, get_stats: g, via: m1, expect: total_throttled == 0"}, "", "6: .*stats.m1.g lost counters.*crashed"},
		"get_stats of another node":   {[]string{burst, "at: 4s, crash: m1, for: 1s", "at: 9s, get_stats: g, via: d1, expect: total_throttled == 0"}, "", ""},
		"get_stats, deleted group":    {[]string{"at: 1s, delete_group: g", "at: 2s, get_stats: g, via: m1, expect: total_throttled == 0"}, "", "5: .*node m1 has no group g"},
		"stats of a recreated group":  {[]string{burst, "at: 4s, delete_group: g", "at: 5s, put_group: g"}, "expect: [stats.m1.g.total_throttled == 0]", "7: stats.m1.g lost counters.*deleted"},
		"delay by nothing":            {[]string{"at: 1s, delay: datanode.answer, node: d1, by: 0s, for: 2s", search}, "", "4: .* by is 0s"},
		"link to a crashed node":      {[]string{"at: 0s, crash: d1, for: 4s", "at: 1s, link: [m1, d1], latency: 9ms, for: 2s"}, "", "5: .* no message crossed"},
		"rule without a match":        {[]string{"at: 1s, put_rule: r, group: g, indices: [lgos]", search + ", index: logs"}, "", `4: rule "r" .* matches no search`},
		"load before its group":       {[]string{"at: 2s, put_group: h"}, "load: {a: {group: h, burst: 2}}", "5: load a sent all its searches before group h existed"},
		"load without a user":         {[]string{"at: 1s, put_group: g, by: username", search + ", user: u"}, "load: {l: {group: g, from: 2s, burst: 2}}", "6: load l is never throttled"},
		"load before by is set":       {[]string{"at: 1s, put_group: g, by: username", search + ", user: u"}, "load: {l: {group: g, burst: 2}}", ""},
		"read by a step":              {[]string{invalid, "at: 2s, expect: w.status == 400"}, "", ""},
		"read at the end":             {[]string{invalid}, "expect: [w == 400]", ""},
		"only its duration is read":   {[]string{invalid + ", expect: took < 1s"}, "expect: [w.took < 1s]", "4: put_group h failed"},
		"another status is read":      {[]string{invalid, search}, "expect: [w.took < 1s and a == 200]", "4: put_group h failed"},
		"a field has its name":        {[]string{"at: 1s, create_index: logs, id: failed", search}, "expect: [a.shards.failed == 0]", "4: create_index logs failed"},
		"write via a crashed node":    {[]string{crash, write + ", via: d1"}, "", "5: .* no response, connection refused"},
		"one repetition succeeds":     {[]string{crash, write + ", via: d1, every: 5s, times: 2"}, "", ""},
		"search via a crashed node":   {[]string{crash, "at: 2s, search: a, via: d1"}, "", "5: search a failed"},
		"search cut off by a crash":   {[]string{crash, "at: 0s, search: a, via: d1, takes: 5s"}, "", ""},
		"search of a deleted index":   {[]string{"at: 1s, delete_index: logs", search + ", index: logs"}, "", "5: search a failed.* status 404"},
		"multi-search, the same":      {[]string{"at: 1s, delete_index: logs", search + ", index: logs, searches: 2"}, "", "5: search a failed.* status 404"},
		"join with a name in use":     {[]string{"at: 1s, join: d1"}, "", "4: join d1 failed.* status 409"},
		"lead without a successor":    {[]string{"at: 1s, lead: any"}, "", "4: lead any had no effect: "},
		"lead by the leader":          {[]string{"at: 1s, lead: m1"}, "", ""},
		"hold of an unknown listener": {[]string{"at: 1s, delay: applier.notify, listener: wml, node: d1, for: 2s", write}, "", "4: delay applier.notify had no effect: nothing that matches"},
		"hold":                        {[]string{"at: 1s, delay: applier.notify, listener: wlm, node: d1, for: 2s", write}, "", ""},
		"hold until a crash":          {[]string{"at: 1s, delay: applier.notify, node: d1, for: 3s", write, "at: 3s, crash: d1, for: 2s"}, "", ""},
		"hold across a restart":       {[]string{"at: 0s, delay: datanode.answer, node: d1, for: 20s", crash, "at: 15s, search: a"}, "", "4: .* the restart of d1 ended it early"},
		"delay on the wrong node":     {[]string{"at: 1s, delay: datanode.answer, node: m1, by: 1s, for: 2s", search}, "", "4: .* nothing reached this step on node m1"},
		"delay on any node":           {[]string{"at: 1s, delay: datanode.answer, node: all, by: 1s, for: 2s", search}, "", ""},
		"idle slow disk":              {[]string{"at: 1s, delay: disk, node: m1, by: 1ms, for: 500ms"}, "", "4: .* nothing was written"},
		"slow disk":                   {[]string{"at: 1s, delay: disk, node: m1, by: 1ms, for: 2s", write}, "", ""},
		"idle full disk":              {[]string{"at: 1s, fail: disk, node: d1, for: 500ms"}, "", "4: .* nothing was written"},
		"full disk":                   {[]string{"at: 1s, fail: disk, node: d1, for: 2s", write}, "", ""},
		"no gossip":                   {[]string{"at: 1s, delay: gossip, node: d1, for: 1ns"}, "", "4: .* no gossip arrived"},
		"gossip":                      {[]string{"at: 1s, delay: gossip, node: d1, for: 2s"}, "", ""},
		"nothing to count":            {[]string{"at: 1s, fail: counts, node: m1, for: 2s", search}, "", "4: .* no throttled search"},
		"counting fails":              {[]string{"at: 1s, fail: counts, node: m1, for: 2s", burst}, "", ""},
		"empty rest":                  {[]string{"at: 1s, link: [[m1, d1], rest], loss: 1, for: 2s"}, "", "4: .* rest is empty"},
		"partition":                   {[]string{"at: 1s, link: [m1, rest], loss: 1, for: 2s"}, "", ""},
		"partition without traffic":   {[]string{"at: 1s, link: [m1, rest], loss: 1, for: 1ns"}, "", "4: .* no message crossed"},
		"overridden latency":          {[]string{"at: 1s, link: [m1, d1], latency: 9ms, for: 1s", "at: 1s, link: [m1, d1], latency: 5ms, for: 2s"}, "", "4: .* overrode it"},
		"link faults combine":         {[]string{"at: 1s, link: [m1, d1], latency: 400ms, for: 3s", "at: 1s, link: [m1, d1], duplicate: 0.01, for: 4s", search + ", expect: took > 800ms"}, "", ""},
		"crash of a crashed node":     {[]string{crash, "at: 2s, crash: d1, disk: lost, for: 1s"}, "", "5: crash d1 had no effect: already down: d1"},
		"a disk is not lost":          {[]string{crash, "at: 2s, crash: all, disk: lost"}, "", "5: .* part of its effect: already down: d1"},
		"end of an ended fault":       {[]string{crash + ", id: c", "at: 4s, end: c"}, "", "5: end c had no effect"},
		"end of a fault":              {[]string{crash + ", id: c", "at: 2s, end: c"}, "", ""},
		"end of a finished search":    {[]string{search, "at: 4s, end: a"}, "", "5: end a had no effect"},
		"end of a search":             {[]string{search + ", takes: 5s", "at: 4s, end: a"}, "", ""},
		"end of no links":             {[]string{"at: 1s, end: all links"}, "", "4: .* nothing to end"},
		"leave and clock":             {[]string{"at: 1s, leave: d1", "at: 0s, clock: m1, by: 1h", write + ", via: m1", "at: 5s, clock: m1, by: 0s"}, "", ""},
		"clock that nothing reads":    {[]string{"at: 1s, clock: d1, by: 1h"}, "", "4: clock d1 had no effect: .* no timestamp"},
		"clock set twice":             {[]string{"at: 1s, clock: m1, by: 1h", "at: 2s, clock: m1, by: 1h", "at: 3s, put_group: g, via: m1"}, "", "5: .* already had"},
		"no user":                     {[]string{write + ", by: username", search}, "", `4: the limit of group "g" throttles nothing`},
		"no role":                     {[]string{write + ", by: role", search + ", user: u"}, "", "4: .* it is per role"},
		"one user":                    {[]string{write + ", by: username", search, "at: 3s, search: b, group: g, user: u"}, "", ""},
		"empty load":                  {[]string{write}, "load: {a: {rate: 1/h, for: 1s}}", "5: load a had no effect"},
		"failed load":                 {[]string{crash}, "load: {a: {via: d1, from: 2s, burst: 2}}\nexpect: [load.a.throttled == 0]", "5: all searches of load a failed"},
		"failed load, read":           {[]string{crash}, "load: {a: {via: d1, from: 2s, burst: 2}}\nexpect: [load.a.failed == 2]", ""},
		"empty load, allowed":         {[]string{write}, "load: {a: {rate: 1/h, for: 1s, allow_no_effect: true}}", ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := withSteps(t, c.steps, c.rest)
			r, err := world.Run(f, world.Options{Bare: true})
			require.NoError(t, err)
			if c.want == "" {
				require.Equal(t, check.Passed, r.Verdict, r.Summary)
				require.Empty(t, r.Warnings)
				return
			}
			require.Regexp(t, "^"+c.want+".*\n$", warningsOf(r))
			if i := r.Warnings[0].Line - 4; i < len(c.steps) {
				c.steps[i] += ", allow_no_effect: true"
				r, err = world.Run(withSteps(t, c.steps, c.rest), world.Options{Bare: true})
				require.NoError(t, err)
				require.Empty(t, r.Warnings)
			}
		})
	}
}

func TestClusterDelayWithoutEffectWarns(t *testing.T) {
	f, err := scenario.Parse("f.yaml", []byte("cluster: {managers: 1, data: 1, delays: {wlm.shared_ask: 1s, datanode.answer: 1s}}\nsteps: [{at: 1s, search: a}]"))
	require.NoError(t, err)
	r, err := world.Run(f, world.Options{Bare: true})
	require.NoError(t, err)
	require.Regexp(t, "^1: cluster.delays.wlm.shared_ask had no effect.*\n$", warningsOf(r))
}

func TestGroupIsAbsentUntilCreated(t *testing.T) {
	for _, metric := range []string{"stats.h.total_throttled", "permits.m1.h.peak", "outcomes.m1.h.failed"} {
		r, err := world.Run(withSteps(t, []string{"at: 1s, expect: " + metric + " == 0", "at: 2s, put_group: h"}, ""), world.Options{Bare: true})
		require.NoError(t, err)
		require.Equal(t, check.Inconclusive, r.Verdict, metric)
		require.Contains(t, r.Summary, "group h has not been created")
	}
}

func TestBodyStepsRecordEffects(t *testing.T) {
	r, err := world.Drive(withSteps(t, []string{"at: 0s, search: a"}, ""), world.Options{}, func(c *world.Cluster) {
		for _, id := range []string{"awaited", "checked", "unread"} {
			if _, err := c.Begin("put_group: " + id + ", resource_limits: {cpu: 1}, id: " + id); err != nil {
				t.Error(err)
			}
		}
		if _, err := c.Await(c.Context(), "awaited"); err != nil {
			t.Error(err)
		}
		time.Sleep(time.Second) // of simulated time, for the response
		if _, _, err := c.Holds("checked.status == 400"); err != nil {
			t.Error(err)
		}
	})
	require.NoError(t, err)
	require.Regexp(t, "^0: put_group unread failed.*\n$", warningsOf(r))
}

func TestLiveStepsRecordEffects(t *testing.T) {
	testenv.Slow(t)
	r, err := world.RunLive(context.Background(), withSteps(t, []string{
		"at: 0s, delay: datanode.answer, node: m1", "at: 0s, link: [[m1, d1], rest], loss: 1", "at: 0s, link: [m1, d1], latency: 1ms", "at: 0s, search: a",
		"after: a, crash: d1, id: down", "after: a, search: noticed, via: m1", "after: noticed, link: [m1, d1], loss: 1, id: cut",
		"after: noticed, search: b, via: m1, timeout: 50ms", "after: b, end: cut", "after: cut, end: down",
	}, ""), world.Options{})
	require.NoError(t, err)
	require.Regexp(t, "^4: .* nothing reached.*\n5: .* rest is empty.*\n10: .* no message crossed.*\n$", warningsOf(r))
}
