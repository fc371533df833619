package rest

import (
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/coordinator"
)

// parseQuery parses and checks the query string: each parameter must be known and have a valid value. If
// a parameter is repeated, its last value counts. Once parseQuery has succeeded, c.flag, c.number and
// c.duration cannot fail.
func (c *call) parseQuery(route *route) error {
	if c.r.URL.RawQuery == "" {
		return nil
	}
	query, err := url.ParseQuery(c.r.URL.RawQuery)
	if err != nil {
		return cluster.Errorf(cluster.IllegalArgument, "query string is not percent-encoded: %v", err)
	}
	names := slices.Sorted(maps.Keys(query))
	if unknown := slices.DeleteFunc(slices.Clone(names), route.accepts); len(unknown) > 0 {
		return unrecognized(c.r.URL.Path, "parameter", unknown, route.known())
	}

	for _, name := range names {
		query[name] = query[name][len(query[name])-1:]
		// checkParam validates sort and order as parameters of _list/wlm_stats, and size as a number.
		// Skip checkParam where these names mean something else: a search's sort, a template's order, and
		// a _cat table's size unit. Those routes are recognized by the other parameters that they accept.
		searchSort := name == "sort" && route.accepts("q")
		templateOrder := name == "order" && !route.accepts("sort")
		tableUnit := name == "size" && route.accepts("h")
		if searchSort || templateOrder || tableUnit {
			continue
		}
		// Validate the parameter "preference" here only on the routes that get documents by ID, which are
		// recognized by their parameter "realtime". For a search, the coordinator validates it, after the
		// throttle has admitted the search.
		if name == "preference" && !route.accepts("realtime") {
			continue
		}
		if err := checkParam(name, query.Get(name)); err != nil {
			return err
		}
	}

	c.query = query
	if query.Has("index") && c.vars.get("index") == "" {
		inPath := c.vars
		c.vars = vars{"index": query.Get("index")}
		maps.Copy(c.vars, inPath)
	}
	if text := query.Get("filter_path"); text != "" {
		c.filter = parsePathFilter(text)
	}
	return nil
}

// rejectParams returns the error for unknown parameters if the request has any of these. It is for a route whose
// methods do not all accept the same parameters.
func (c *call) rejectParams(names ...string) error {
	given := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !c.query.Has(name) })
	if len(given) == 0 {
		return nil
	}
	return unrecognized(c.r.URL.Path, "parameter", given, commonParams)
}

// checkNames fails a write if a text in its URL that it may store is not UTF-8, since no JSON could name it
// again. The decoder of bodies does the same, and no header is stored.
func (c *call) checkNames(r *route) error {
	if c.isRead(r) {
		return nil
	}
	for _, text := range []string{c.r.URL.Path, c.query.Get("index"), c.query.Get("routing")} {
		if !utf8.ValidString(text) {
			return cluster.Errorf(cluster.IllegalArgument, "text in the URL is not UTF-8: %q", shorten(text))
		}
	}
	return nil
}

// checkParam checks the value of a parameter. A parameter has the same type on
// every route; those not listed here are strings.
func checkParam(name, value string) (err error) {
	switch name {
	case "allow_no_indices", "allow_partial_pit_creation", "allow_partial_search_results", "ccs_minimize_roundtrips",
		"detailed", "error_trace", "flat_settings", "full_id", "help", "human", "ignore_unavailable",
		"include_defaults", "local", "pretty", "request_cache", "rest_total_hits_as_int", "ts", "typed_keys",
		"v", "wait_for_completion", "require_alias", "seq_no_primary_term", "track_scores", "ignore_throttled",
		"phase_took", "realtime":
		if value != "" && value != "true" && value != "false" {
			return cluster.Errorf(cluster.IllegalArgument,
				"Failed to parse value [%s] as only [true] or [false] are allowed.", shorten(value))
		}
	case "batched_reduce_size", "from", "max_concurrent_searches", "max_concurrent_shard_requests",
		"pre_filter_shard_size", "size":
		return checkNumber(name, value)
	case "cancel_after_time_interval", "cluster_manager_timeout", "master_timeout", "timeout", "keep_alive", "scroll":
		_, err = parseTime(value)
	case "expand_wildcards":
		_, err = cluster.ParseWildcards(shorten(value))
	case "format":
		// Reject only OpenSearch's two binary formats. An unknown format is ignored, as in OpenSearch.
		if value == "cbor" || value == "smile" {
			return cluster.Errorf(cluster.IllegalArgument,
				"format [%s] is not simulated: use one of [text, json, yaml]", value)
		}
	case "order":
		if !strings.EqualFold(value, "asc") && !strings.EqualFold(value, "desc") {
			return invalidPage("order", "'asc', 'desc'",
				"Invalid sort order: "+shorten(value)+". Allowed values: asc, desc")
		}
	case "refresh":
		if !slices.Contains([]string{"", "true", "false", "wait_for"}, value) {
			return cluster.Errorf(cluster.IllegalArgument, "Unknown value for refresh: [%s].", shorten(value))
		}
	case "preference":
		_, err = coordinator.ParsePreference(value)
	case "sort":
		if !strings.EqualFold(value, "node_id") && !strings.EqualFold(value, "workload_group") {
			return invalidPage("sort", "'node_id', 'workload_group'",
				"Invalid sort field: "+shorten(value)+". Allowed values: workload_group, node_id")
		}
	case "track_total_hits":
		if value != "" {
			err = new(trackTotal).UnmarshalJSON([]byte(value))
		}
	case "search_type":
		if value != "" && value != "query_then_fetch" && value != "dfs_query_then_fetch" {
			return cluster.Errorf(cluster.IllegalArgument, "No search type for [%s]", shorten(value))
		}
	}

	switch err.(type) {
	case mustBe, notTime:
		return invalidValue(name, err, value)
	}
	return err
}

// invalidPage returns OpenSearch's error for an invalid sort or order parameter of the WLM statistics.
func invalidPage(name, allowed, cause string) error {
	return &detailedError{
		err:      cluster.Errorf(parseException, "Invalid value for '%s'. Allowed: %s", name, allowed),
		causedBy: cluster.Errorf(cluster.IllegalArgument, "%s", cause),
	}
}

func checkNumber(name, value string) error {
	n, ok := plainInteger(value)
	switch {
	case !ok:
		return notInteger(value, cluster.Errorf(cluster.IllegalArgument,
			"Failed to parse int parameter [%s] with value [%s]", name, shorten(value)))
	case name == "batched_reduce_size" && n < 2:
		return cluster.Errorf(cluster.IllegalArgument, "batchedReduceSize must be >= 2")
	case name == "pre_filter_shard_size" && n < 1:
		return cluster.Errorf(cluster.IllegalArgument, "preFilterShardSize must be >= 1")
	case name == "max_concurrent_searches" && n < 1:
		return cluster.Errorf(cluster.IllegalArgument, "maxConcurrentSearchRequests must be positive")
	case name == "max_concurrent_shard_requests" && n < 1:
		return cluster.Errorf(cluster.IllegalArgument, "maxConcurrentShardRequests must be >= 1")
	}
	return nil
}

// flag returns a boolean query parameter, or fallback if it is absent. A parameter without a value, as
// in ?pretty, is true.
func (c *call) flag(name string, fallback bool) bool {
	if !c.query.Has(name) {
		return fallback
	}
	return c.query.Get(name) != "false"
}

// number returns an integer query parameter, or fallback if it is absent.
func (c *call) number(name string, fallback int) int {
	if !c.query.Has(name) {
		return fallback
	}
	n, _ := strconv.Atoi(c.query.Get(name)) // parseQuery has validated the value.
	return n
}

// duration returns a query parameter that is a time value such as "30s", or fallback if it is absent.
func (c *call) duration(name string, fallback time.Duration) time.Duration {
	if !c.query.Has(name) {
		return fallback
	}
	d, _ := cluster.ParseTime(c.query.Get(name)) // parseQuery has validated the value.
	return d
}

// list splits a comma-separated list. It returns nil for "".
func list(text string) []string {
	if text == "" {
		return nil
	}
	return strings.Split(text, ",")
}
