package searchlog

import (
	"maps"
	"regexp"
	"slices"
	"strings"
)

// apiPath matches a path, URL or request line of OpenSearch's common APIs.
var apiPath = regexp.MustCompile(
	`^\s*([A-Z]+ )?[^\s"]*/_(m?search|count|bulk|doc|create|mget|update|\w+_by_query|refresh|cluster|cat|nodes)\b`)

// enoughPaths lets [pathFinder] stop early. It stops once a field meets two conditions. The field has held this
// many request paths. And at least one record was counted as a search although the field did not hold a search's
// path.
const enoughPaths = 1000

// pathFinder looks for request paths, such as /logs/_search, in fields that are not read as the path, so that the
// user can be told about such a field. If a proxy's log has its paths under an unknown name, even a write counts as
// a search.
type pathFinder struct {
	byField  map[string]*pathCounts
	current  map[string]string // the paths of the record that is being read, by field
	searches int               // records that count as searches
	mapped   bool              // The field that is read as the path has held an API path, so no other is needed.
	decided  bool
}

// pathCounts describes the paths of one field, in the records that count as searches.
type pathCounts struct {
	all       int
	searches  int
	unchanged int // searches whose path adds nothing, such as an index, to the other fields
}

func newPathFinder() pathFinder {
	return pathFinder{byField: map[string]*pathCounts{}, current: map[string]string{}}
}

func (p *pathFinder) searching() bool { return !p.mapped && !p.decided }

func (p *pathFinder) see(name, value string) {
	if strings.Contains(value, "/_") && apiPath.MatchString(value) {
		p.current[strings.TrimSpace(name)] = strings.TrimSpace(value)
	}
}

// countSearch is called when the current record is counted as a search. For each field in which the record has a
// path, it counts how the record would have been read with that field as its path.
func (p *pathFinder) countSearch(rec *record) {
	p.searches++
	for name, path := range p.current {
		counts := p.byField[name]
		if counts == nil {
			counts = &pathCounts{}
			p.byField[name] = counts
		}
		withPath := *rec
		withPath[requestField].text = path
		req := requestOf(&withPath)
		counts.all++
		if req.search {
			counts.searches++
		}
		addsIndex := req.index != "" && !rec.has(indexField)
		if req.search && req.kind == Plain && !addsIndex {
			counts.unchanged++
		}
		p.decided = p.decided || (counts.all >= enoughPaths && counts.searches < p.searches)
	}
}

// unmappedField returns the field with the most request paths, for [Log].UnmappedPaths. onlySearches is true if
// every record that was read as a search has a search's path in that field. name is "" if there is no such field,
// or if reading it as the path would change nothing.
func (p *pathFinder) unmappedField() (name string, onlySearches bool) {
	if p.mapped || len(p.byField) == 0 {
		return "", false
	}
	name = slices.MaxFunc(slices.Sorted(maps.Keys(p.byField)), func(a, b string) int { return p.byField[a].all - p.byField[b].all })
	if p.byField[name].unchanged == p.searches {
		return "", false
	}
	return name, p.byField[name].searches == p.searches
}
