package rest

import (
	"bytes"
	"context"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/task"
	"github.com/wlmsim/wlmsim/coordinator"
)

// MaxSubSearches is the maximum number of searches in a multi-search. OpenSearch
// limits only the length of the body.
const MaxSubSearches = 10000

// subSearch is one search of a multi-search, and its result.
type subSearch struct {
	*search
	response *coordinator.Response
	err      error
}

// runMultiSearch handles _msearch. Each search of it may need a permit, and a
// rejected one is an error item in a response with status 200. The multi-search
// itself needs none.
func (c *call) runMultiSearch() error {
	data, err := c.body()
	if err != nil {
		return err
	}
	searches, err := c.readSubSearches(data)
	if err != nil {
		return err
	}
	if err := c.ready(); err != nil {
		return err
	}
	ctx, listed := c.config.Tasks.Begin(c.searchContext(), task.Spec{
		Action: coordinator.ActionMultiSearch, Parent: task.From(c.r.Context()), OpaqueID: c.id, Describe: func(int) string { return "requests[" + itoa(len(searches)) + "]" },
	})
	defer listed.End()
	began := time.Now()
	for _, s := range searches { // in order, so that it is the first ones
		if s.err = c.trouble(&s.request); s.err == errDisconnect {
			return s.err
		}
	}
	limit := c.number("max_concurrent_searches", coordinator.ConcurrentSearches(c.config.Cluster.State()))
	coordinator.RunEach(len(searches), limit, func(i int) { searches[i].run(ctx, c.config.Searcher) })
	if ctx.Err() != nil { // the client has disconnected or cancelled the task
		return context.Cause(ctx)
	}
	c.header(HeaderPermit, permitsOf(searches))
	return c.reply(c.newMultiAnswer(searches, time.Since(began)))
}

// permitsOf returns the [HeaderPermit] of each search, separated by commas. It is cut off
// after 1,000 searches, since clients limit the size of a header.
func permitsOf(searches []*subSearch) string {
	permits := make([]string, min(len(searches), 1000))
	for i := range permits {
		permits[i] = strconv.FormatBool(searches[i].response != nil && searches[i].response.Permit)
	}
	return strings.Join(permits, ",")
}

// run runs one search and stores its result, unless it has one.
func (s *subSearch) run(ctx context.Context, searcher Searcher) {
	if s.err != nil {
		return
	}
	s.err = cluster.Errorf(cluster.IllegalState, "the search ended unexpectedly; the node's log says why") // replaced unless Search panics
	s.response, s.err = searcher.Search(ctx, s.request)
}

// readSubSearches parses the lines of a body, headers and bodies in turn. An
// error in one search fails the whole request.
func (c *call) readSubSearches(data []byte) ([]*subSearch, error) {
	if len(data) == 0 {
		return nil, parseFailure("request body or source parameter is required")
	}
	if data[len(data)-1] != '\n' {
		return nil, cluster.Errorf(cluster.IllegalArgument, "The msearch request must be terminated by a newline [\n]")
	}
	var searches []*subSearch
	for len(data) > 0 {
		header, rest, _ := bytes.Cut(data, []byte("\n"))
		if len(bytes.TrimSpace(header)) == 0 && len(bytes.TrimSpace(rest)) == 0 {
			break // blank lines at the end
		}
		body, after, complete := bytes.Cut(rest, []byte("\n"))
		if !complete {
			break // as in OpenSearch, a header without a body is ignored
		}
		if len(searches) == MaxSubSearches {
			return nil, cluster.Errorf(cluster.IllegalArgument, "a multi search has at most %d searches, this one has more", MaxSubSearches)
		}
		s, err := c.readSubSearch(header, body)
		if err != nil {
			return nil, err
		}
		searches, data = append(searches, s), after
	}
	if len(searches) == 0 {
		return nil, invalid("no requests added")
	}
	return searches, nil
}

func (c *call) readSubSearch(headerLine, bodyLine []byte) (*subSearch, error) {
	header := c.searchHeader()
	if len(bytes.TrimSpace(headerLine)) > 0 {
		if err := unmarshal(headerLine, header); err != nil {
			return nil, err
		}
	}
	if len(bytes.TrimSpace(bodyLine)) == 0 {
		return nil, errNoBody
	}
	body := newSearchBody()
	if err := unmarshal(bodyLine, body); err != nil {
		return nil, err
	}
	s, err := c.newSearch(body, header)
	return &subSearch{search: s}, err
}

// searchHeader selects the shards of a search. In a multi-search it is the line
// before the body, where some names may be in camel case.
type searchHeader struct {
	Index             names          `json:"index"`
	Preference        string         `json:"preference"`
	Routing           string         `json:"routing"`
	SearchType        string         `json:"search_type"`
	AllowPartial      *bool          `json:"allow_partial_search_results"`
	CancelAfter       *time.Duration `json:"cancel_after_time_interval"`
	IgnoreUnavailable quotedBool     `json:"ignore_unavailable,case:ignore"`
	AllowNoIndices    quotedBool     `json:"allow_no_indices,case:ignore"`
	ExpandWildcards   names          `json:"expand_wildcards,case:ignore"`
	RequestCache      quotedBool     `json:"request_cache"`           // has no effect, like the parameter
	Roundtrips        quotedBool     `json:"ccs_minimize_roundtrips"` // the same
}

// searchHeader returns the header from the path and the query string.
func (c *call) searchHeader() *searchHeader {
	h := &searchHeader{
		Index: list(c.vars.get("index")), Preference: c.query.Get("preference"), Routing: c.query.Get("routing"),
		IgnoreUnavailable: quotedBool(c.flag("ignore_unavailable", false)), AllowNoIndices: quotedBool(c.flag("allow_no_indices", true)),
		ExpandWildcards: list(c.query.Get("expand_wildcards")),
	}
	if c.query.Has("allow_partial_search_results") {
		h.AllowPartial = new(c.flag("allow_partial_search_results", true))
	}
	if c.query.Has("cancel_after_time_interval") {
		h.CancelAfter = new(c.duration("cancel_after_time_interval", 0))
	}
	return h
}

// options returns the options for resolving index names.
func (h *searchHeader) options() (o cluster.IndexOptions, err error) {
	o.IgnoreUnavailable, o.RequireMatch = bool(h.IgnoreUnavailable), !bool(h.AllowNoIndices)
	if h.ExpandWildcards != nil {
		o.Wildcards, err = cluster.ParseWildcards(shorten(joined(h.ExpandWildcards)))
	}
	return o, err
}

// quotedBool is true or false, with or without quotes.
type quotedBool bool

// UnmarshalJSON implements [json.Unmarshaler].
func (b *quotedBool) UnmarshalJSON(text []byte) error {
	value := plain(text)
	if value != "true" && value != "false" {
		return mustBe("true or false")
	}
	*b = value == "true"
	return nil
}

type multiAnswer struct {
	Took      int64 `json:"took"`
	Responses []any `json:"responses"` // a *searchAnswer or an *errorAnswer each
}

func (c *call) newMultiAnswer(searches []*subSearch, took time.Duration) *multiAnswer {
	answer := &multiAnswer{Took: took.Milliseconds()}
	for _, s := range searches {
		var found *searchAnswer
		if s.err == nil {
			found, s.err = c.answerOf(s.search, s.response)
		}
		if s.err != nil {
			_, failed := answerTo(s.err)
			answer.Responses = append(answer.Responses, failed)
			continue
		}
		found.Status = http.StatusOK
		answer.Responses = append(answer.Responses, found)
	}
	return answer
}
