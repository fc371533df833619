package survey_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/searchlog"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/sim/survey"
)

// records returns n lines of JSON, each with a time and the given members.
func records(n int, members string) string {
	return lines(n, func(i int) string {
		return fmt.Sprintf(`{"time":"2027-01-02T10:00:00.%03dZ",%s}`+"\n", 11+7*i*i, members)
	})
}

func importWith(t *testing.T, o searchlog.Options, text string) *scenario.File {
	r, err := survey.ReadLogs([]string{writeFile(t, text)}, survey.LogOptions{Options: o})
	require.NoError(t, err)
	return imported(t, r, nil)
}

// doubtsOf describes all doubts of a file, with the effects LITTLE and MUCH.
func doubtsOf(f *scenario.File) (all []string) {
	if f.Imported != nil {
		for _, d := range f.Imported.Doubts {
			all = append(all, d.Describe("LITTLE", "MUCH"))
		}
	}
	return all
}

func TestDoubtAboutLoggersIsSettledByChoosingThem(t *testing.T) {
	mdc := map[string]string{"user": "mdc.userId", "duration": "mdc.tookMs"}
	for _, row := range []struct {
		name, log string
		fields    map[string]string
		doubt     string
		choose    []string
		searches  int
	}{
		{
			name:   "one logger of searches displaces another",
			log:    records(4, `"logger":"shop","userId":"ann","tookMs":900`) + records(1, `"logger":"admin","userId":"ops","indexName":"a","tookMs":40`),
			doubt:  `searches: "admin" \(1 record\)\. These were left out: "shop" \(4 records\)\..* LITTLE$`,
			choose: []string{"shop", "admin"}, searches: 5,
		},
		{
			name:   "other timed work",
			log:    records(3, `"logger":"search","user_id":"ann","duration_ms":120`) + records(2, `"logger":"db","user_id":"ann","duration_ms":110`),
			doubt:  `searches: "search" \(3 records\), "db" \(2 records\)\. To choose [^.]*\. If [^.]* MUCH$`,
			choose: []string{"search"}, searches: 3,
		},
		{
			name:   "chosen fields",
			log:    records(3, `"loggerName":"auth","mdc":{"userId":"ann"}`) + records(2, `"loggerName":"search","mdc":{"userId":"ann","tookMs":"120"}`),
			fields: mdc,
			doubt:  `searches: "auth" \(3 records\), "search" \(2 records\)\..* MUCH$`,
			choose: []string{"search"}, searches: 2,
		},
		{
			name:   "another column names the loggers",
			log:    records(3, `"name":"search","user":"ann","took_ms":120`) + records(2, `"name":"db","user":"ann","took_ms":110`),
			fields: map[string]string{"logger": "name"},
			doubt:  `"db" \(2 records\).* MUCH$`,
			choose: []string{"search"}, searches: 3,
		},
		{
			name:   "messages in place of loggers",
			log:    records(3, `"msg":"search done","user":"ann","took_ms":120`) + records(2, `"msg":"select","user":"ann","took_ms":110`),
			fields: map[string]string{"logger": "msg"},
			doubt:  `"select" \(2 records\).* MUCH$`,
			choose: []string{"search done"}, searches: 3,
		},
		{
			name:   "records without a logger",
			log:    records(3, `"user":"ann","took_ms":120`) + records(2, `"logger":"db","user":"ann","took_ms":110`) + records(1, `"logger":"boot"`),
			doubt:  `searches: "" \(3 records\), "db" .* left out: "boot" .* LITTLE\. .* MUCH$`,
			choose: []string{""}, searches: 3,
		},
	} {
		t.Run(row.name, func(t *testing.T) {
			o := searchlog.Options{Fields: row.fields, DurationUnit: "ms"}
			doubts := doubtsOf(importWith(t, o, row.log))
			require.Len(t, doubts, 1)
			require.Regexp(t, row.doubt, doubts[0])

			o.Loggers = row.choose
			settled := importWith(t, o, row.log)
			require.Empty(t, doubtsOf(settled))
			require.Len(t, settled.Trace("requests"), row.searches)
		})
	}
}

func TestLoggersAreCountedOverAllFiles(t *testing.T) {
	later := strings.ReplaceAll(records(2, `"logger":"auth","userId":"ann"`), "T10", "T11")
	doubts := doubtsOf(importFiles(t, records(3, `"logger":"search","userId":"ann","took":120`), later))
	require.Len(t, doubts, 1)
	require.Contains(t, doubts[0], `searches: "search" (3 records), "auth" (2 records).`)
}

func TestChosenLoggerWithoutASearchIsAnError(t *testing.T) {
	for _, row := range []struct{ log, want string }{
		{records(2, `"logger":"search","took":9`) + records(1, `"logger":"db","took":9`), `The log has "search" (2 records), "db" (1 record).`},
		{records(2, `"name":"search","took":9`), "The log names no loggers."},
	} {
		o := survey.LogOptions{Options: searchlog.Options{Loggers: []string{"serch", "search"}}}
		_, err := survey.ReadLogs([]string{writeFile(t, row.log)}, o)
		require.ErrorContains(t, err, `--logger "serch": no record of this logger looks like a search. `+row.want)
	}
}

func TestEmptyLogIsNotBlamedOnTheChosenLogger(t *testing.T) {
	o := survey.LogOptions{Options: searchlog.Options{Loggers: []string{"search"}}}
	_, err := survey.ReadLogs([]string{writeFile(t, "time,logger,took\n")}, o)
	require.ErrorContains(t, err, "has no searches")
}

func TestDoubtAboutTheUnitHasItsDirection(t *testing.T) {
	const tooLittle, tooMuch = `ns\. If the durations are seconds, LITTLE`, `\. If the durations are microseconds or nanoseconds, MUCH$`
	for _, row := range []struct{ duration, doubt, unit string }{
		{`"took":0.120`, tooLittle + "$", "s"},
		{`"took":120000`, "ns" + tooMuch, "us"},
		{`"took":1.2E+05`, "ns" + tooMuch, "us"},
		{`"duration":120`, tooLittle + tooMuch, "ms"},
		{`"requestTime":120`, tooLittle + tooMuch, "ms"},
		{`"request_time":120`, `ns\. If the durations are milliseconds, MUCH$`, "ms"},
	} {
		t.Run(row.duration, func(t *testing.T) {
			log := records(3, `"user":"ann",`+row.duration)
			doubts := doubtsOf(importFiles(t, log))
			require.Len(t, doubts, 1)
			require.Regexp(t, row.doubt, doubts[0])

			settled := importWith(t, searchlog.Options{DurationUnit: row.unit}, log)
			require.Empty(t, doubtsOf(settled))
			require.EqualValues(t, 120*time.Millisecond, settled.Trace("requests")[0].Duration)
		})
	}
}

func TestDurationsInTwoFieldsAreInDoubtUnlessTheirUnitsAgree(t *testing.T) {
	for _, row := range []struct{ first, second, unit, doubt string }{
		{`"took_ms":120`, `"duration_us":9000`, "", `again\. If some durations are in a smaller unit, MUCH$`},
		{`"duration_us":9000`, `"took_ms":120`, "", `again\. If some durations are in a larger unit, LITTLE$`},
		{`"took_ms":120`, `"duration_us":9000`, "us", `again\. If some durations are in a larger unit, LITTLE$`},
		{`"took_ms":120`, `"took":90`, "", `LITTLE\. .* MUCH$`},
		{`"took_ms":120`, `"took":90`, "ms", ""},
		{`"took_ms":120`, `"duration_ms":90`, "", ""},
		{`"took_ms":"120ms"`, `"duration_us":"9000us"`, "", ""},
	} {
		t.Run(row.first+row.second+row.unit, func(t *testing.T) {
			doubts := doubtsOf(importWith(t, searchlog.Options{DurationUnit: row.unit}, records(1, row.first)+records(2, row.second)))
			if row.doubt == "" {
				require.Empty(t, doubts)
				return
			}
			require.Len(t, doubts, 1)
			require.Regexp(t, row.doubt, doubts[0])
		})
	}
}

func TestClearLogsRaiseNoDoubt(t *testing.T) {
	const path = `"uri":"/a/_search","took_ms":9`
	others := records(2, `"logger":"auth","userId":"ann"`) + records(1, `"logger":"boot"`)
	for _, row := range []struct {
		name, log string
		searches  int
	}{
		{"nginx", access("ann", "/logs/_search", 200, 1, 50), 1},
		{"nginx's JSON beside other loggers", records(2, `"path":"/a/_search","request_time":0.009`) + others, 2},
		{"a slow log of slow searches", slow("n1", 0, 9000, 0), 1},
		{"a slow log beside other loggers", slow("n1", 0, 9, 0) + others, 1},
		{"a slow log after bare times", records(2, `"level":"INFO"`) + slow("n1", 0, 9, 0), 1},
		{"a proxy's loggers with paths", records(1, `"logger":"log0",`+path) + records(1, `"logger":"log1",`+path) + records(1, `"logger":"tls"`), 2},
		{"one logger in two regions", records(1, `"logger":"a","region":"eu","took":9`) + records(1, `"logger":"a","region":"us","took":9`), 2},
		{"a logger of system indices", records(2, `"logger":"a","took":9`) + records(2, `"logger":"b","index":".kibana","took":9`), 2},
		{"took of 2600", records(2, `"took":2600`), 2},
		{"took of 0 or 1", records(2, `"took":0`) + records(1, `"took":1`), 3},
		{"took with decimals", records(2, `"took":119.8207`), 2},
		{"a large took_ms", records(2, `"took_ms":21449`), 2},
		{"a small took_ms", records(2, `"took_ms":0.12`), 2},
	} {
		t.Run(row.name, func(t *testing.T) {
			f := importFiles(t, row.log)
			require.Empty(t, doubtsOf(f))
			require.Len(t, f.Trace("requests"), row.searches)
		})
	}
}

func TestDoubtsHaveEveryRecordThatMayBeMisread(t *testing.T) {
	admin := records(1, `"logger":"admin","user":"ops","index":"a","took_ms":40`)
	for _, row := range []struct{ name, log, want string }{
		{
			"searches with the application's own path",
			records(4, `"logger":"shop","user":"ann","path":"/api/search","took_ms":900`) + admin,
			`left out: "shop" \(4 records\).* LITTLE$`,
		},
		{
			"records without a duration after one with shards",
			records(1, `"logger":"admin","userId":"ops","tookMs":40,"nodeId":"n1","totalShards":3`) + records(4, `"logger":"shop","user":"ann"`),
			`left out: "shop" \(4 records\).* LITTLE$`,
		},
		{
			"records without a duration in the only counted logger",
			admin + records(3, `"logger":"admin","user":"ann"`) + records(1, `"logger":"db","userId":"ann","elapsedMs":9`),
			`left out: "db" .* LITTLE the records without a duration .* MUCH$`,
		},
		{
			"many brief records of another logger",
			admin + records(9, `"logger":"cache","user":"ann","took_ms":0`),
			`brief records .* LITTLE.* MUCH$`,
		},
		{"a path that looks like OpenSearch's", admin + records(2, `"logger":"shop","user":"ann","path":"/api/_find"`), `left out: "shop"`},
		{
			"three units",
			records(1, `"took_ms":120`) + records(1, `"duration_s":0.9`) + records(1, `"duration_us":900`),
			`"took_ms", "duration_s" and "duration_us" were read`,
		},
		{
			"paths identify every search, beside a record that has only a user",
			records(2, `"logger":"access","path":"/a/_search","took_ms":900`) + records(1, `"logger":"auth","userId":"ann"`),
			`^$`,
		},
	} {
		t.Run(row.name, func(t *testing.T) {
			require.Regexp(t, row.want, strings.Join(doubtsOf(importWith(t, searchlog.Options{}, row.log)), " "))
		})
	}
}

func TestDoubtAboutTheUnitOfOneFileSaysThatTheFlagAppliesToAll(t *testing.T) {
	seconds := strings.ReplaceAll(records(3, `"took":0.377`), "T10", "T11")
	require.NotContains(t, doubtsOf(importFiles(t, seconds))[0], "all files")
	require.Contains(t, doubtsOf(importFiles(t, records(3, `"took":377`), seconds))[0], "applies to all files")
}

func TestLoggerThatIsSkippedWithoutADoubtIsStillNamed(t *testing.T) {
	log := records(2, `"logger":"access","path":"/a/_search","took_ms":900`) + records(3, `"logger":"auth","userId":"ann"`)
	require.Contains(t, strings.Join(readLog(t, log).Replay(nil, "").Read, " "), `left out: "auth" (3 records)`)
}
