package searchlog_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/searchlog"
)

// collected is when a collector saw a line: not the time of any search.
const collected = "2026-03-18T01:02:03.456789012Z"

func quote(text string) string {
	quoted, _ := json.Marshal(text) // a string always encodes
	return string(quoted)
}

// wrapper renders lines as a log collector does.
type wrapper struct {
	line                  func(string) string
	head, separator, tail string
}

func (w wrapper) wrap(text string) string {
	var lines []string
	for line := range strings.Lines(text) {
		lines = append(lines, w.line(strings.TrimSuffix(line, "\n")))
	}
	return w.head + strings.Join(lines, w.separator+"\n") + w.tail + "\n"
}

func prefixed(prefix string) wrapper {
	return wrapper{line: func(line string) string { return prefix + line }}
}

func inJSON(layout string) func(string) string {
	return func(line string) string { return fmt.Sprintf(layout, quote(line)) }
}

func inCSV(header, layout string) wrapper {
	return wrapper{head: header + "\n", line: func(line string) string {
		return fmt.Sprintf(layout, `"`+strings.ReplaceAll(line, `"`, `""`)+`"`)
	}}
}

func docker(line string) string {
	return inJSON(`{"log":%s,"stream":"stdout","time":"` + collected + `"}`)(line + "\n")
}

// inParts splits each line, and renders the last part differently.
func inParts(size int, part, last func(string) string) wrapper {
	return wrapper{line: func(line string) (text string) {
		for ; len(line) > size; line = line[size:] {
			text += part(line[:size]) + "\n"
		}
		return text + last(line)
	}}
}

var (
	cloudWatchEvent = inJSON(`{"logStreamName":"a","timestamp":1773799999000,"message":%s,"eventId":"3"}`)
	fluentBit       = inJSON(`{"date":1773799999.5,"log":%s,"stream":"stdout","kubernetes":{"pod_name":"os-0"}}`)
	wrappers        = map[string]wrapper{
		"RFC 3164":          prefixed("<30>Mar 18 01:02:03 host opensearch[812]: "),
		"RFC 5424":          prefixed(`<30>1 ` + collected + ` host opensearch 812 - [meta sequenceId="1"] `),
		"RFC 5424 bare":     prefixed(`<30>1 ` + collected + ` host opensearch - - - `),
		"journalctl":        prefixed("Mar 18 01:02:03 host systemd-entrypoint[812]: "),
		"kubectl":           prefixed("[pod/os-0/opensearch] " + collected + " "),
		"compose":           prefixed("\x1b[36mlog  |\x1b[0m "),
		"bracketed time":    prefixed("[2026-03-18 01:02:03] "),
		"CloudWatch to S3":  prefixed(collected + " "),
		"CRI":               inParts(61, prefixed(collected+" stdout P ").line, prefixed(collected+" stdout F ").line),
		"Fluent Bit parts":  inParts(150, inJSON(`{"_p":"P","stream":"stdout","log":%s}`), inJSON(`{"_p":"F","stream":"stdout","log":%s}`)),
		"Docker":            {line: docker},
		"Fluent Bit":        {line: fluentBit},
		"journald JSON":     {line: inJSON(`{"__REALTIME_TIMESTAMP":"1773799999000000","_PID":"812","MESSAGE":%s}`)},
		"CloudWatch lines":  {line: cloudWatchEvent},
		"CloudWatch events": {cloudWatchEvent, `{"events":[`, ",", `],"searchedLogStreams":[]}`},
		"CloudWatch array":  {cloudWatchEvent, "[", ",", "]"},
		"Logs Insights":     {inJSON(`[{"field":"@timestamp","value":"2026-03-18 01:02:03.456"},{"field":"@message","value":%s}]`), "{\n\"results\":[", ",", "]}"},
		"nested":            {line: func(line string) string { return cloudWatchEvent(fluentBit(line)) }},
		"search hits":       {inJSON(`{"_index":"logs","_source":{"@timestamp":"` + collected + `","message":%s}}`), `{"hits":{"hits":[`, ",", "]}}"},
		"CloudWatch CSV":    inCSV("@timestamp,@message", "2026-03-18 01:02:03.456,%s"),
		"message column":    inCSV("message;host", "%s;a"),
	}
)

// otherRecords are what shares a container with a log, by a word of the reason for skipping it.
var otherRecords = map[string][]string{
	"server": {
		`[2026-03-17T09:00:00,001][INFO ][o.o.n.Node               ] [n1] started, with [a] "b" {"time":1}`,
		`[2026-03-17T09:00:00,001][DEPRECATION][o.o.d.c.m.Service] [n1] this request accesses system indices`,
		`[2026-03-17T09:00:00.001+0000][812][gc,start] GC(3) Pause Young (Normal) (G1 Evacuation Pause)`,
		`{"type":"server","timestamp":"2026-03-17T09:00:00,001Z","level":"INFO","component":"o.o.n.Node","node.name":"n1","message":"a {\"time\":1}"}`,
		`{"type":"deprecation","timestamp":"2026-03-17T09:00:00,001Z","component":"o.o.d.c.m.Service","message":"b"}`,
		`{"@timestamp":"2026-03-17T09:00:00.001Z","log.level":"INFO","message":"c","event.dataset":"elasticsearch.server"}`,
	},
	"indexing": {
		`[2026-03-17T09:00:00,001][WARN ][i.i.s.index] [n1] [logs/u1] took[9ms], took_millis[9], id[d], routing[], source[{"a":1}]`,
		`{"type":"index_indexing_slowlog","timestamp":"2026-03-17T09:00:00,001Z","component":"i.i.s.index","message":"[logs/u1]","took_millis":"9"}`,
		`{"@timestamp":"2026-03-17T09:00:00.001Z","elasticsearch.slowlog.took_millis":9,"event":{"dataset":"elasticsearch.index_indexing_slowlog"}}`,
	},
	"shard slow log": {
		`[2026-03-17T09:00:00,001][WARN ][i.s.s.query] [n1] [logs][0] took[9ms], took_millis[9], stats[], total_shards[2], source[{}], id[], `,
		`{"type":"index_search_slowlog","timestamp":"2026-03-17T09:00:00,001Z","message":"[logs][0]","took_millis":"9","total_shards":"2"}`,
		`{"@timestamp":"2026-03-17T09:00:00.001Z","log.logger":"index.search.slowlog.query","elasticsearch.slowlog.took_millis":9}`,
	},
	"Elasticsearch audit": {
		`{"type":"audit","timestamp":"2026-03-17T09:00:00,001+0000","event.action":"access_granted","user.name":"ann","indices":["logs"]}`,
		`{"@timestamp":"2026-03-17T09:00:00,001","event.action":"authentication_success","origin.type":"rest","user.name":"ann"}`,
	},
}

func TestWrappedLogsGiveTheSameSearches(t *testing.T) {
	noise := "WARNING: Using incubator modules\njava.io.IOException: closed\n\tat a.b.C.d(C.java:1)\n"
	for _, reason := range slices.Sorted(maps.Keys(otherRecords)) {
		noise += strings.Join(otherRecords[reason], "\n") + "\n"
	}
	for _, name := range []string{"slowlog.log", "slowlog.json", "audit.jsonl", "nginx.log", "nginx-1.22/labelled.log", "nginx-1.22/json.log"} {
		text := sample(t, name)
		want := read(t, text, searchlog.Options{})
		all := maps.Clone(wrappers)
		all["none"] = prefixed("")
		for wrapperName, w := range all {
			t.Run(name+"/"+wrapperName, func(t *testing.T) {
				for _, text := range []string{text, noise + text + noise} {
					got := read(t, w.wrap(text), searchlog.Options{})
					require.Equal(t, want.Searches, got.Searches)
					require.Equal(t, []any{want.Format, want.Unused, false}, []any{got.Format, got.Unused, got.TimeOnly})
				}
			})
		}
	}
}

func TestDockerSplitsLongLines(t *testing.T) {
	w := inParts(16<<10, inJSON(`{"log":%s,"stream":"stdout","time":"`+collected+`"}`), docker)
	for _, name := range []string{"slowlog.log", "slowlog.json"} {
		text := strings.ReplaceAll(sample(t, name), "size", strings.Repeat("größe", 9000))
		require.Greater(t, len(text), 200_000)
		require.Equal(t, read(t, text, searchlog.Options{}).Searches, read(t, w.wrap(text), searchlog.Options{}).Searches)
	}
}

func TestOtherRecordsAreNamed(t *testing.T) {
	for reason, lines := range otherRecords {
		for _, line := range lines {
			for name, w := range wrappers {
				log := read(t, w.wrap(line), searchlog.Options{})
				require.Empty(t, log.Searches, "%s: %s", name, line)
				require.Contains(t, fmt.Sprint(log.Ignored), reason, "%s: %s", name, line)
			}
		}
	}
}

func TestDamagedSearchesAreNotOtherRecords(t *testing.T) {
	text := sample(t, "slowlog.log")
	cut, _, _ := strings.Cut(text, "_millis")
	for name, w := range wrappers {
		log, err := parse(strings.NewReader(w.wrap(text+cut)), searchlog.Options{})
		require.NoError(t, err, name)
		require.Len(t, log.Invalid, 1, name)
	}
}

func TestSlowLogInTheMessageOfAJSONLayout(t *testing.T) {
	text := `{"type":"server","timestamp":"2026-03-17T09:00:02,080Z","component":"c.s.r.slowlog","node.name":"n1","message":" took[80ms], took_millis[80], indices[a], source[{}], id[]"}`
	want := `[2026-03-17T09:00:02,080][TRACE][c.s.r.slowlog] [n1] took[80ms], took_millis[80], indices[a], source[{}], id[]`
	require.Equal(t, read(t, want, searchlog.Options{}).Searches, read(t, text, searchlog.Options{}).Searches)
}

func TestPlainRecordsStillImport(t *testing.T) {
	for text, timeOnly := range map[string]bool{
		`{"time":1,"message":"search"}`:                                   true,
		"time,user,message\n1,ann,\"{\"\"time\"\":2}\"":                   true,
		`{"time":1,"index":"a","message":"{\"time\":2}"}`:                 false,
		`{"time":1,"took":5,"type":"audit","logger":"app","message":"a"}`: false,
		`{"time":1,"took":5,"events":[{"a":1}],"message":"b"}`:            false,
	} {
		log := read(t, text, searchlog.Options{})
		require.Len(t, log.Searches, 1, text)
		require.Equal(t, timeOnly, log.TimeOnly, text)
		require.Contains(t, log.Unused, "message", text)
	}
}

func TestTwoLogsOfSearchesInOneFileAreRejected(t *testing.T) {
	_, err := parse(strings.NewReader(sample(t, "slowlog.log")+sample(t, "audit.jsonl")), searchlog.Options{})
	require.ErrorContains(t, err, "mixes two logs of searches (search request slow log, security audit log)")
}

func FuzzWrappers(f *testing.F) {
	for _, name := range slices.Sorted(maps.Keys(wrappers)) {
		first, _, _ := strings.Cut(sample(f, "slowlog.log"), "\n")
		f.Add(wrappers[name].wrap(first + "\n" + otherRecords["server"][3]))
	}
	f.Fuzz(checkAnyInput)
}
