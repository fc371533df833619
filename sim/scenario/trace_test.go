package scenario_test

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

const columns = "time,user,roles,index,takes\n"

func TestParseTrace(t *testing.T) {
	rows, err := scenario.ParseTrace("t.csv", []byte(columns+"0s,alice,analyst;admin,logs,50ms\n1.5s,\"a,b\",,,\n"))
	require.NoError(t, err)
	require.Equal(t, []scenario.Traced{
		{At: 0, User: "alice", Roles: []string{"analyst", "admin"}, Index: "logs", ServiceTime: 50 * time.Millisecond},
		{At: 1500 * time.Millisecond, User: "a,b", ServiceTime: -1},
	}, rows)
}

func TestErrorsOfATrace(t *testing.T) {
	for _, test := range []struct{ text, want string }{
		{"", "t.csv:1:1: the trace is empty"},
		{"user,index\n", "t.csv:1:1: unknown format"},
		{columns + "1s,a,,,,x\n", "t.csv:2:1: more cells than columns"},
		{columns + "1s,a,,,-1s\n", "t.csv:2:1: takes: want a duration of up to 24h"},
		{columns + "1s,a,,,25h\n", "t.csv:2:1: takes: want a duration of up to 24h"},
		{columns + "9999h,a,,,\n", "t.csv:1:1: the trace is longer than 8760h"},
		{columns + "2s,\"a,,,\n", "t.csv:2:"},
	} {
		_, err := scenario.ParseTrace("t.csv", []byte(test.text))
		require.IsType(t, scenario.ValidationErrors{}, err)
		require.ErrorContains(t, err, test.want)
	}
}

// A mistake that many lines repeat, such as a missing unit, is reported once.
func TestRepeatedErrorsOfATraceAreCounted(t *testing.T) {
	_, err := scenario.ParseTrace("t.csv", []byte(columns+"1,a,,,\n2,a,,,5\n3,a,,,6\n"))
	require.Len(t, err, 1)
	require.ErrorContains(t, err, `t.csv:3:1: takes: want a duration of up to 24h, such as 120ms, but got "5" (and 1 more)`)
}

func TestReadFindsTracesInTheFolderOfTheFile(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "s.yaml")
	write := func(name, text string) {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644))
	}
	write("s.yaml", "load: {replay: {trace: day.csv}}\n")

	_, err := scenario.Read(path)
	require.ErrorContains(t, err, path+":1:24: open "+filepath.Join(dir, "day.csv"))

	write("day.csv", columns+"x,,,,\n")
	_, err = scenario.Read(path)
	require.ErrorContains(t, err, `day.csv:2:1: invalid time "x"`)

	write("day.csv", "\uFEFFIndex;Time\r\nlogs ;0s\r\nlgos;1s\r\n")
	_, err = scenario.Read(path)
	require.ErrorContains(t, err, `unknown index "lgos"`)

	write("day.csv", "time,status\n0s,200\n1s,403\n2s,404\n")
	f, err := scenario.Read(path)
	require.NoError(t, err)
	require.ErrorContains(t, f.Warnings(), "s.yaml:1:24: warning: the replay skips 2 of the records in day.csv: denied")
	require.Regexp(t, "^the replay skips 2 ", f.StaticWarnings()[0].Message)

	write("day.csv", columns+"1s,,,,\n")
	f, err = scenario.Read(path, "cluster.data=3")
	require.NoError(t, err)
	require.Empty(t, f.Warnings())
	require.Equal(t, 3, f.Cluster.Data)
	require.Equal(t, []scenario.Traced{{At: time.Second, ServiceTime: -1}}, f.Trace("replay"))
	require.Nil(t, f.Trace("other"))
	require.Nil(t, (&scenario.File{}).Trace("replay"))

	set, err := f.Set("seed=1")
	require.NoError(t, err)
	require.Equal(t, f.Trace("replay"), set.Trace("replay"))
	changed, err := f.Changed(func(f *scenario.File) { f.Seed = 1 })
	require.NoError(t, err)
	require.Equal(t, f.Trace("replay"), changed.Trace("replay"))

	_, err = scenario.Read(path, "cluster.data=0")
	require.IsType(t, scenario.ValidationErrors{}, err)
	_, err = scenario.Read(filepath.Join(dir, "none.yaml"))
	require.ErrorIs(t, err, os.ErrNotExist)
}

func FuzzParseTrace(f *testing.F) {
	f.Add(columns + "0s,alice,analyst;admin,logs,50ms\n")
	f.Add(columns + "0s,\"")
	f.Fuzz(func(t *testing.T, text string) {
		rows, err := scenario.ParseTrace("t.csv", []byte(text))
		if err != nil {
			require.IsType(t, scenario.ValidationErrors{}, err)
			return
		}
		for _, row := range rows {
			require.GreaterOrEqual(t, row.At, time.Duration(0))
		}
	})
}

func TestTraceCannotNameANodeThatJoins(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "s.yaml")
	text := "load: {replay: {trace: day.csv, via: trace}}\nsteps: [{at: 1s, join: c1}]\n"
	require.NoError(t, os.WriteFile(path, []byte(text), 0o644))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "day.csv"), []byte("time,node\n2s,c1\n"), 0o644))
	_, err := scenario.Read(path)
	require.ErrorContains(t, err, "via: trace uses only the nodes that the local cluster starts with")
}
