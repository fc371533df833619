package searchlog

import (
	"cmp"
	"math"
	"net/url"
	"strconv"
	"strings"
)

// record holds the best field for each meaning in one entry of a log.
type record [meanings]struct {
	*field
	text string
}

func (rec *record) set(f *field, text string) {
	if f == nil || text == "" {
		return
	}
	if v := &rec[f.meaning]; v.field == nil || f.rank < v.rank {
		v.field, v.text = f, text
	}
}

func (rec *record) nameEndsWith(m meaning, suffix string) bool {
	return rec[m].field != nil && strings.HasSuffix(rec[m].name, suffix)
}

// The actions in an audit log that acquire a permit. Each search of an _msearch has its own event.
const (
	searchAction = "indices:data/read/search"
	scrollAction = "indices:data/read/scroll"
)

// Reasons in [Log].Ignored.
const (
	notSearches  = "not searches"
	shardEntries = "shard slow log entries (to log whole searches, set cluster.search.request.slowlog.threshold.trace to 0ms)"
)

// addRecord counts a record as a search, as ignored or as invalid.
func (r *reader) addRecord(rec *record) {
	req := requestOf(rec)
	if reason := r.whyIgnored(rec, req); reason != "" {
		r.Ignored[reason]++
		return
	}
	if !r.hasRoom() {
		return
	}
	r.deriveFields(rec, req)
	s := Search{
		User: r.names.Of(rec[userField].text), Roles: r.roleList(rec[rolesField].text), Index: r.names.Of(indexList(rec[indexField].text)),
		Node: r.names.Of(rec[nodeField].text), Group: r.names.Of(rec[groupField].text), Duration: Unknown, Takes: Unknown,
		Kind: req.kind, Status429: rec[statusField].text == "429",
	}
	if rec[privilegeField].text == scrollAction {
		s.Kind = ScrollPage
	}
	if text := rec[shardsField].text; text != "" {
		total, searched := countShards(text)
		index := r.names.Text(s.Index)
		s.Shards, r.Shards[index] = searched, max(r.Shards[index], total)
	}
	if rec[categoryField].text != "" && rec[privilegeField].text == "" {
		r.restEvents = append(r.restEvents, len(r.Searches))
	}
	r.Searches = append(r.Searches, s)
	cellOf := func(m meaning) cell { return cell{len(r.Searches) - 1, r.line, strings.TrimSpace(rec[m].text)} }
	r.addTime(cellOf(timeField))
	r.addDuration(cellOf(durationField))
	r.addTakes(cellOf(takesField))
	for m := range rec {
		r.used[m] = cmp.Or(r.used[m], rec[m].field)
	}
}

func (r *reader) whyIgnored(rec *record, req request) string {
	privilege, category, status := rec[privilegeField].text, rec[categoryField].text, rec[statusField].text
	switch {
	case rec[typeField].text == "index_search_slowlog":
		return shardEntries
	case privilege != "" && privilege != searchAction && privilege != scrollAction,
		privilege == "" && !req.search && (category != "" || r.Format == Nginx || strings.Contains(rec[requestField].text, "/")),
		r.Format == SlowLog && rec[durationField].text == "":
		return notSearches
	case category != "" && category != "GRANTED_PRIVILEGES" && category != "AUTHENTICATED" && category != "REQUEST_AUDIT",
		len(status) == 3 && status >= "300" && status <= "405":
		return "denied, redirected or invalid requests"
	case r.Format == Insights && r.repeats(rec[idField].text, rec), r.repeats(rec[taskField].text, rec):
		return "duplicates"
	}
	return ""
}

func (r *reader) repeats(id string, rec *record) bool {
	if id == "" {
		return false
	}
	key := id + " " + rec[timeField].text // task IDs start over when a node restarts
	seen := r.seen[key]
	r.seen[key] = true
	return seen
}

// deriveFields fills in the fields that follow from others.
func (r *reader) deriveFields(rec *record, req request) {
	if rec[indexField].text == "" && req.index != "" {
		rec[indexField].field, rec[indexField].text = rec[requestField].field, req.index
	}
	if req.kind == MultiSearch {
		r.MultiSearches++
	}
	if r.Format == SlowLog && rec[userField].text == "" && rec[idField].text != "" {
		rec[userField], r.OpaqueUsers = rec[idField], true
	}
	if rec[statusField].text == "429" { // part of the demand, but it never ran
		rec[durationField].text = ""
	}
	switch t := &rec[timeField]; {
	case t.text == "":
		*t = rec[dateField]
	case rec[dateField].text != "" && strings.Contains(t.text[:min(3, len(t.text))], ":"):
		t.text = rec[dateField].text + " " + t.text
	}
}

// request is what the path of a record says.
type request struct {
	search bool
	kind   Kind
	index  string
}

// requestOf reads a path or an HTTP request line, and the fields that hold its other parts.
func requestOf(rec *record) request {
	method, path, found := strings.Cut(rec[requestField].text, "/")
	method = cmp.Or(rec[methodField].text, strings.TrimSpace(method))
	if !found || method == "DELETE" || method == "OPTIONS" || method == "HEAD" {
		return request{}
	}
	path, _, _ = strings.Cut(path, " ")
	path, query, _ := strings.Cut(path, "?")
	before, endpoint, _ := strings.Cut(strings.Replace("/"+path, "/_all/", "/%5Fall/", 1), "/_")
	req := request{search: true, index: before[strings.LastIndexByte(before, '/')+1:]}
	switch endpoint = strings.TrimSuffix(strings.TrimSuffix(endpoint, "/"), "/template"); {
	case endpoint == "search/scroll", strings.HasPrefix(endpoint, "search/scroll/"):
		return request{search: true, kind: ScrollPage}
	case endpoint == "msearch":
		req.kind = MultiSearch
	case endpoint != "search" && endpoint != "count":
		return request{}
	case strings.Contains("&"+cmp.Or(query, rec[queryField].text), "&scroll="), rec.nameEndsWith(queryField, "scroll"):
		req.kind = OpensScroll
	}
	if decoded, err := url.PathUnescape(req.index); err == nil {
		req.index = decoded
	}
	return req
}

// countShards reads a number, or the slow log's {total:6, successful:6, skipped:4, failed:0}.
// What is unknown is 0.
func countShards(text string) (total int, searched uint16) {
	number := func(text string) int {
		text, _, _ = strings.Cut(text, ",")
		n, _ := strconv.Atoi(strings.TrimSuffix(text, ".0"))
		return max(0, n)
	}
	total = number(strings.TrimPrefix(text, "{total:"))
	skipped := 0
	if _, rest, found := strings.Cut(text, "skipped:"); found {
		skipped = number(rest)
	}
	return total, uint16(min(total, max(1, total-skipped), math.MaxUint16))
}

func indexList(text string) string {
	if !strings.ContainsAny(text, "[\",; \t") {
		return text
	}
	return strings.Join(splitList(text, ",; "), ",")
}

func (r *reader) roleList(text string) Name {
	name := r.names.Of(text)
	if r.verbatim || name == 0 {
		return name
	}
	list, known := r.roles[name]
	if !known {
		separators := ",;|"
		if !strings.ContainsAny(text, separators+"[") {
			separators = " "
		}
		list = r.names.Of(strings.Join(splitList(r.names.Text(name), separators), ";"))
		r.roles[name] = list
	}
	return list
}

// splitList splits a list that may be written as in Java or JSON.
func splitList(text, separators string) (items []string) {
	for item := range strings.FieldsFuncSeq(text, func(c rune) bool { return strings.ContainsRune(separators, c) }) {
		if item = strings.Trim(item, "[]\" \t\r\n"); item != "" {
			items = append(items, item)
		}
	}
	return items
}
