package urlsecret_test

import (
	"cmp"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/urlsecret"
)

func TestMaskHidesLoginsAndValues(t *testing.T) {
	for _, row := range []struct{ name, text, want string }{
		{"a token as the user", "https://SECRET:x-oauth-basic@db/a", "https://xxxxx@db/a"},
		{"any parameter", "http://db:9200/?sig=SECRET&pretty&code=SECRET: EOF", "http://db:9200/?sig=xxxxx&xxxxx&code=xxxxx: EOF"},
		{"a login and a query", `Get "http://a:***@db/?p=SECRET": EOF`, `Get "http://xxxxx@db/?p=xxxxx": EOF`},
		{"an @ in a value", "at http://db:9200/?p=SECRET@SECRET, and", "at http://xxxxx, and"},
		{"an empty value first", "http://db/?a=&b=SECRET", "http://db/?xxxxx&b=xxxxx"},
		{"a name without a value first", "http://db/?a&b=SECRET", "http://db/?xxxxx&b=xxxxx"},
		{"a token as the query", "at http://db/?SECRET: EOF", "at http://db/?xxxxx: EOF"},
		{"a padded token without a scheme", "db:9200?SECRET==", "db:9200?xxxxx"},
		{"a URL at the end of a question", "(did you mean http://db:9200?)", ""},
		{"a fragment", "http://db/#access_token=SECRET", "http://db/#access_token=xxxxx"},
		{"a quoted line of a log", `"\"GET /logs/_search?q=it's=SECRET\" 200"`, `"\"GET /logs/_search?q=xxxxx\" 200"`},
		{"an expression", "expect: a&&b==1 #c=2", ""},
		{"a question", "did you mean a? Use --set b=1", ""},
		{"a pattern and a link", "logs/a?.log, https://db/limits.md#names", ""},
	} {
		t.Run(row.name, func(t *testing.T) {
			want := cmp.Or(row.want, row.text)
			require.Equal(t, want, urlsecret.Mask(row.text))
			require.Equal(t, want, urlsecret.Mask(want), "masked twice")
		})
	}
}
