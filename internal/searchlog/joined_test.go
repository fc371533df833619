package searchlog_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/searchlog"
)

func TestJoinedRecordsAreReadOrReported(t *testing.T) {
	const (
		slow   = `[2026-10-26T07:33:20,913][TRACE][c.s.r.slowlog] [n] took[9ms], took_millis[9], indices[a], source[{"size":1}], id[]`
		access = `10.9.0.4 - a [26/Oct/2026:07:33:20 +0000] "POST /a/_search HTTP/1.1" 200 512 rt=0.900 "-" "py"`
		object = `{"time":"1s","took":9}`
	)
	for _, row := range []struct {
		line              string
		records, imported int
	}{
		{slow + "\t" + slow + "\t\t" + slow, 3, 3},
		{strings.Replace(slow, `":1}`, "", 1) + "\t" + slow, 2, 2},
		{access + "\t" + access, 2, 2},
		{slow + " " + slow, 2, 1},
		{access + ";" + access, 2, 1},
		{object + ", " + object, 2, 1},
		{object + `\n` + object, 2, 1},
		{object + `, {"took":9,"time":"2s"}`, 2, 1},
		{access + ` upstream [26/Oct/2026:07:33:20 +0000] "POST /a/_search HTTP/1.1" 200`, 1, 1},
		{`{"user":"a","time":"1s","took":9}, ` + object, 2, 1},
		{strings.ReplaceAll(access+";"+access, " - a", " a"), 2, 1},
		{`{"time":"1s","took":9,"kind":"pod"}, {"pod":"a"}`, 1, 1},
		{`{"time":"1s","took":9,"k8s":{"pod":"a"}}, {"pod":"a"}`, 1, 1},
		{object + ",", 1, 1},
		{object + ` tags={"pod":"a"}`, 1, 1},
		{"EVENTS\t1\t" + slow + "\t2", 1, 1},
		{"EVENTS\t1\t" + access + "\t2", 1, 1},
		{strings.Replace(slow, `"size"`, fmt.Sprintf("%q", "\t"+slow), 1), 1, 1},
	} {
		imported := read(t, row.line, searchlog.Options{})
		require.Len(t, imported.Searches, row.imported, row.line)
		require.Equal(t, row.imported < row.records, imported.Joined.Lines == 1, row.line)
	}

	lastOfThreeIsUnread := `{"user":"a","time":"1s","took":9}` + object + ", " + object
	require.Equal(t, 1, read(t, lastOfThreeIsUnread, searchlog.Options{}).Joined.Lines)
}
