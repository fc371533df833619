package searchlog

import (
	"maps"
	"regexp"
	"slices"
	"strings"
)

// apiPath matches a path, URL or request line of OpenSearch's common APIs, also as a JSON string.
var apiPath = regexp.MustCompile(
	`^\s*"?([A-Z]+ )?[^\s"]*/_(m?search|count|bulk|doc|create|mget|update|\w+_by_query|refresh|cluster|cat|nodes)\b`)

// enoughPaths is how many request paths identify their field. The rest of a log is not searched for more.
const enoughPaths = 1000

// pathFinder looks for request paths in the fields that are not read as such. If a proxy's log has them
// under an unknown name, its writes cannot be told from its searches.
type pathFinder struct {
	byField map[string]int
	found   int
	mapped  bool // The field that is read as the path has one.
}

func (p *pathFinder) searching() bool { return !p.mapped && p.found < enoughPaths }

func (p *pathFinder) see(name, value string) {
	if strings.Contains(value, "/_") && apiPath.MatchString(value) {
		p.byField[strings.TrimSpace(name)]++
		p.found++
	}
}

// unmappedField returns the field with the most request paths, or "".
func (p *pathFinder) unmappedField() string {
	if p.mapped || p.found == 0 {
		return ""
	}
	return slices.MaxFunc(slices.Sorted(maps.Keys(p.byField)), func(a, b string) int { return p.byField[a] - p.byField[b] })
}
