package result

import "regexp"

// meanings has plain descriptions for the parts of scenario expressions that results often show.
var meanings = []struct {
	part  *regexp.Regexp
	words string
}{
	{regexp.MustCompile(`^(\w+)\.status$`), "status of $1"},
	{regexp.MustCompile(`^(\w+)\.permit$`), `whether search "$1" held a permit`},
	{regexp.MustCompile(`^(\w+)\.error\.type$`), `error type in the response to "$1"`},
	{regexp.MustCompile(`^(\w+)\.shards\.failed$`), `failed shards of search "$1"`},
	{regexp.MustCompile(`^(\w+) in (\w+)\.groups$`), `whether get_groups "$2" listed group "$1"`},
	{regexp.MustCompile(`^len\((\w+)\.groups\)$`), `number of groups that get_groups "$1" listed`},
	{regexp.MustCompile(`^outcomes\.(\w+)\.uncounted$`), "429s on $1 that are missing from their group's total_throttled"},
	{regexp.MustCompile(`^outcomes\.(\w+)\.(completed|failed|cancelled|throttled)$`), "$2 searches on $1"},
	{regexp.MustCompile(`^permits\.(\w+)\.(\w+)\.held$`), `permits of group "$2" in use on $1`},
	{regexp.MustCompile(`^permits\.(\w+)\.(\w+)\.shared$`), `shared permits of group "$2" that $1 has granted and still counts`},
	{regexp.MustCompile(`^permits\.(\w+)\.(\w+)\.buckets$`), `buckets of group "$2" with permits in use on $1 (a bucket counts one user, one role or the whole group)`},
	{regexp.MustCompile(`^state\.(\w+)\.leader$`), "the leader, according to $1"},
	{regexp.MustCompile(`\bload\.(\w+)\.latency\.(\w+)`), "$2 latency of $1"},
	{regexp.MustCompile(`\bload\.(\w+)\.throttled_share`), "throttled share of $1"},
	{regexp.MustCompile(`\bstats\.(\w+)\.(\w+)\.total_throttled`), `throttled count of group "$2" on $1`},
	{regexp.MustCompile(`\bstats\.(\w+)\.total_throttled`), `throttled count of group "$1"`},
	{regexp.MustCompile(`\bpermits\.(\w+)\.(\w+)\.peak`), `peak permits of group "$2" on $1`},
	{regexp.MustCompile(`\bpermits\.(\w+)\.peak`), `peak permits of group "$1"`},
}

// InWords replaces the common parts of a scenario expression with plain words. For example, load.quiet.latency.p99
// becomes "p99 latency of quiet". text can also be a message that contains an expression.
func InWords(text string) string {
	for _, m := range meanings {
		text = m.part.ReplaceAllString(text, m.words)
	}
	return text
}
