package searchlog_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/searchlog"
)

// logsWith returns the same records as JSON and as CSV. Each row has a value for each of the names.
// Names and values are separated by "|".
func logsWith(names string, rows ...string) []string {
	json, csv := "", "time;took;"+strings.ReplaceAll(names, "|", ";")+"\n"
	for i, row := range rows {
		json += fmt.Sprintf(`{"time":%d,"took":5`, i)
		for j, name := range strings.Split(names, "|") {
			json += fmt.Sprintf(",%q:%q", name, strings.Split(row, "|")[j])
		}
		json += "}\n"
		csv += fmt.Sprintf("%d;5;%s\n", i, strings.ReplaceAll(row, "|", ";"))
	}
	return []string{json, csv}
}

// fates has a letter for each of n records of [logsWith]: s if it was served, t if it was throttled,
// and d if it was denied.
func fates(t *testing.T, log *textLog, n int) string {
	letters := []byte(strings.Repeat("d", n))
	for _, s := range log.Searches {
		require.Equal(t, s.Status429, s.Duration == searchlog.Unknown)
		letters[s.Start/(1000*ms)] = map[bool]byte{false: 's', true: 't'}[s.Status429]
	}
	require.Equal(t, n-len(log.Searches), log.Ignored["denied, redirected or invalid requests"])
	return string(letters)
}

func TestStatusIsReadByValue(t *testing.T) {
	for _, c := range []struct {
		want   string
		values []string
	}{
		{"t", []string{"429", "429.0", "429,00", "4.29E+02", "4,29E+02", " 429 ", "[429]", "502, 429", "502,429", "- : 429"}},
		{"t", []string{"429 Too Many Requests", "HTTP/1.1 429 Too Many Requests", "429: over 200 searches", "TOO_MANY_REQUESTS"}},
		{"d", []string{"401", "401.0", "403 Forbidden", "300", "405", "3xx"}},
		{"s", []string{"200.0", "429, 200", "406", "503", "0", "-", "ok", "4290", "429.5", "429ms", "-429", "took 429"}},
	} {
		for _, value := range c.values {
			for _, text := range logsWith("status", value) {
				require.Equal(t, c.want, fates(t, read(t, text, searchlog.Options{}), 1), text)
			}
		}
	}
}

func TestStatusIsFoundUnderTheNamesOfProxies(t *testing.T) {
	for name := range strings.FieldsSeq(`DownstreamStatus OriginStatus http.response.status_code http.status_code
		httpRequest.status EdgeResponseStatus elb_status_code target_status_code sc-status res.statusCode
		responseCode upstream_status http_status http_code attributes.http.response.status_code proxy_status`) {
		for _, text := range logsWith(name, "429", "401.0", "200", "200") {
			log := read(t, text, searchlog.Options{})
			require.Equal(t, "tdss", fates(t, log, 4), text)
			require.Contains(t, log.Fields, fmt.Sprintf("status from field %q", name))
			require.Nil(t, log.Unused)
		}
	}
	const nested = `{"time":0,"took":5,"http":{"response":{"status_code":429.0}}}`
	require.Equal(t, "t", fates(t, read(t, nested, searchlog.Options{}), 1))
}

func TestStatusIsChosenAmongSeveralFields(t *testing.T) {
	for _, c := range []struct {
		name, fields string
		rows         []string
		want         string
	}{
		{"the plain name first", "http_status|status", []string{"429|200", "200|429"}, "st"},
		{"downstream before upstream", "OriginStatus|DownstreamStatus", []string{"429|200", "0|429", "304|200", "0|401"}, "stsd"},
		{"upstream before an unfamiliar name", "x_status|upstream_status", []string{"429|200", "200|200", "401|-"}, "ssd"},
		{"a log level", "status|status_code", []string{"info|429", "error|403"}, "td"},
		{"words", "cache_status|lb_status", []string{"MISS|429", "HIT|200"}, "ts"},
		{"other numbers", "exit_status|lb_status", []string{"0|429", "401|200", "1|200"}, "tss"},
		{"another service's status", "auth_status|lb_status", []string{"200|429", "200|200"}, "ts"},
		{"another service's status, with a better name", "auth_status|nginx.upstream_status", []string{"200|429", "200|200"}, "ts"},
		{"an outage", "log.response_code", []string{"200", "429", "503", "503", "401"}, "stssd"},
		{"two unfamiliar names", "a.upstream_status|b.status", []string{"429|200", "429|429"}, "st"},
	} {
		t.Run(c.name, func(t *testing.T) {
			for _, text := range logsWith(c.fields, c.rows...) {
				require.Equal(t, c.want, fates(t, read(t, text, searchlog.Options{}), len(c.rows)), text)
			}
		})
	}
}

func TestFieldThatOnlyEndsLikeAStatusChangesNothing(t *testing.T) {
	for _, c := range []struct{ name, values string }{
		{"order_status", "100 200 300 400"},
		{"account_status", "200 300 200 300"},
		{"sc-win32-status", "0 0 429 401"},
		{"upstream_cache_status", "HIT MISS HIT HIT"},
		{"body.query.term.status", "200 200 429 404"},
		{"status_text", "200 200 429 404"},
	} {
		for _, text := range logsWith(c.name, strings.Fields(c.values)...) {
			log := read(t, text, searchlog.Options{})
			require.Equal(t, "ssss", fates(t, log, 4), text)
			require.Equal(t, []string{c.name}, log.Unused)
			require.NotContains(t, fmt.Sprint(log.Fields), "status")
		}
	}
}

func TestStatusOfAnInvalidLineIsNotThatOfTheNext(t *testing.T) {
	log, err := parse(strings.NewReader(`{"time":0,"took":5,"lb_status":429,`+"\n"+`{"time":1,"took":5}`), searchlog.Options{})
	require.NoError(t, err)
	require.Len(t, log.Invalid, 1)
	require.False(t, log.Searches[0].Status429)
}

func TestStatusCanBeNamed(t *testing.T) {
	named := func(name string) searchlog.Options {
		return searchlog.Options{Fields: map[string]string{"status": name}}
	}
	for _, text := range logsWith("status|Code|level|lb_status", "200|429|a|200", "429|-|b|429", "200|401|c|200") {
		log := read(t, text, named("code"))
		require.Equal(t, "tsd", fates(t, log, 3), text)
		require.Contains(t, log.Fields, `status from field "Code"`)
		for _, name := range []string{"level", "absent"} {
			_, err := parse(strings.NewReader(text), named(name))
			require.EqualError(t, err, "--field status="+name+": no search has an HTTP status, 100 to 599, in this field")
		}
	}
	const nginx = `192.0.2.1 - ann [17/Mar/2026:09:00:00 +0000] "GET /a/_search HTTP/1.1" 503 5 "-" "curl" us="502, 429"`
	require.False(t, read(t, nginx, searchlog.Options{}).Searches[0].Status429)
	require.True(t, read(t, nginx, named("us")).Searches[0].Status429)
}
