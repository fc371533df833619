package result

import "regexp"

// meanings has words for parts of expressions that results often show.
var meanings = []struct {
	part  *regexp.Regexp
	words string
}{
	{regexp.MustCompile(`^(\w+)\.status$`), "status of $1"},
	{regexp.MustCompile(`\bload\.(\w+)\.latency\.(\w+)`), "$2 latency of $1"},
	{regexp.MustCompile(`\bload\.(\w+)\.throttled_share`), "throttled share of $1"},
	{regexp.MustCompile(`\bstats\.(\w+)\.(\w+)\.total_throttled`), `throttled count of group "$2" on $1`},
	{regexp.MustCompile(`\bstats\.(\w+)\.total_throttled`), `throttled count of group "$1"`},
	{regexp.MustCompile(`\bpermits\.(\w+)\.(\w+)\.peak`), `peak permits of group "$2" on $1`},
	{regexp.MustCompile(`\bpermits\.(\w+)\.peak`), `peak permits of group "$1"`},
}

// InWords returns an expression, or a message with one, with its usual parts in words:
// "p99 latency of quiet" for load.quiet.latency.p99.
func InWords(text string) string {
	for _, m := range meanings {
		text = m.part.ReplaceAllString(text, m.words)
	}
	return text
}
