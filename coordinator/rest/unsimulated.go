package rest

import (
	"net"
	"net/http"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/cluster"
)

// otherParams are the query parameters that OpenSearch accepts for an API and that no handler
// reads, separated by spaces. In name=a|b, the values a and b ask for what wlmsim does anyway.
type otherParams struct {
	inert    string // cannot change the response of a simulated cluster
	skipped  string // get a warning
	rejected string // get an error, since ignoring them would change more than the client asked for
}

const (
	activeShardsParam = "wait_for_active_shards=0|1 "
	cacheParams       = "request_cache=false pre_filter_shard_size "
	statsDetailParams = "completion_fields fielddata_fields fields groups include_segment_file_sizes=false include_unloaded_segments=false "
	byQueryParams     = activeShardsParam + `_source _source_excludes _source_includes analyze_wildcard analyzer default_operator df lenient
		request_cache=false requests_per_second=-1 scroll scroll_size search_timeout search_type slices=1 sort stats version wait_for_completion=true| `
	narrowingParams = "from max_docs preference q routing size terminate_after "
	templateParams  = "cause flat_settings local order" // the template itself gets a warning
)

// otherParamsByAPI has keys in the form of [apiOf].
var otherParamsByAPI = map[string]otherParams{
	"/_search":             {skipped: cacheParams},
	"/_msearch":            {skipped: "pre_filter_shard_size allow_partial_results"},
	"/_cluster/health":     {inert: "ignore_throttled", skipped: "awareness_attribute ensure_node_weighed_in=false level=cluster|indices|shards expand_wildcards=open|all ignore_unavailable=false allow_no_indices=true"},
	"/_cluster/state":      {skipped: "wait_for_metadata_version wait_for_timeout"},
	"/_nodes/stats":        {skipped: statsDetailParams + "level=node types detailed=false"},
	"/_stats":              {inert: "forbid_closed_indices", skipped: statsDetailParams + "level=cluster|indices"},
	"/_cat/indices":        {inert: "include_unloaded_segments"},
	"/_cat/shards":         {inert: "cancel_after_time_interval"},
	"/_cat/tasks":          {skipped: "time wait_for_completion=false"},
	"/_cat/thread_pool":    {skipped: "size"},
	"/{index}":             {skipped: activeShardsParam},
	"/_settings":           {rejected: "preserve_existing=false"},
	"/_mapping":            {rejected: "write_index_only=false"},
	"/_forcemerge":         {skipped: "primary_only=false wait_for_completion=true|"},
	"/_index_template":     {inert: templateParams},
	"/_component_template": {inert: templateParams},
	"/_template":           {inert: templateParams},
	"/_bulk":               {skipped: activeShardsParam + "type"},
	"/_mget":               {skipped: "realtime=true|"},
	"/_doc":                {skipped: activeShardsParam + "realtime=true|"},
	"/_source":             {skipped: "realtime=true| version version_type"},
	"/_create":             {skipped: activeShardsParam, rejected: "op_type=create"},
	"/_update":             {skipped: activeShardsParam + "lang", rejected: "doc_as_upsert=false"},
	"/_delete_by_query":    {skipped: byQueryParams, rejected: narrowingParams},
	"/_update_by_query":    {skipped: byQueryParams + narrowingParams + "pipeline"},
}

// apiOf returns a route's pattern without its variable segments, unless it has no others.
func apiOf(pattern string) string {
	fixed := slices.DeleteFunc(segments(pattern), func(s string) bool { return strings.HasPrefix(s, "{") })
	if len(fixed) == 0 {
		return pattern
	}
	return "/" + strings.Join(fixed, "/")
}

func (p otherParams) names() (names []string) {
	for param := range strings.FieldsSeq(p.inert + " " + p.skipped + " " + p.rejected) {
		name, _, _ := strings.Cut(param, "=")
		names = append(names, name)
	}
	return names
}

// requested returns those of a list of [otherParams] that ask for something, in brackets.
func (c *call) requested(params string) (names []string) {
	for param := range strings.FieldsSeq(params) {
		name, neutral, hasNeutral := strings.Cut(param, "=")
		if c.query.Has(name) && (!hasNeutral || !slices.Contains(strings.Split(neutral, "|"), c.query.Get(name))) {
			names = append(names, "["+name+"]")
		}
	}
	return names
}

// checkSimulated reports what the path and the query string ask for and wlmsim does not simulate.
func (c *call) checkSimulated(r *route) error {
	if names := c.requested(r.others.rejected); names != nil {
		return errNotSimulated(strings.Join(names, " and "), "nothing was changed")
	}
	skipped := c.requested(r.others.skipped)
	for _, node := range append(list(c.vars.get("node")), list(c.query.Get("nodes"))...) {
		if strings.Contains(node, ":") || net.ParseIP(node) != nil {
			skipped = append(skipped, "node filter ["+shorten(node)+"]")
		}
	}
	if err := c.skip(skipped...); err != nil {
		return err
	}
	reads := c.r.Method == http.MethodGet || c.r.Method == http.MethodHead || slices.Contains(searchAPIs, r.api)
	return c.checkIndexExpression(c.vars.get("index"), reads)
}

var searchAPIs = []string{"/_search", "/_count", "/_msearch", "/_search/point_in_time"}

// checkIndexExpression reports date math, and exclusions that would make a difference. Only a
// request that reads may go on without an exclusion.
func (c *call) checkIndexExpression(expression string, reads bool) error {
	afterWildcard := false
	for part := range strings.SplitSeq(expression, ",") {
		if strings.HasPrefix(part, "<") && strings.HasSuffix(part, ">") {
			return errNotSimulated("date math in the index name ["+shorten(part)+"]", "send the resolved name")
		}
		if _, remote, _ := strings.Cut(part, ":"); strings.HasPrefix(remote, "-") || strings.HasPrefix(remote, "<") {
			return errNotSimulated("exclusions and date math on a remote cluster", "name the indices")
		}
		if excluded, minus := strings.CutPrefix(part, "-"); minus && afterWildcard {
			if err := c.checkExclusion(excluded, reads); err != nil {
				return err
			}
		}
		afterWildcard = afterWildcard || strings.Contains(part, "*")
	}
	return nil
}

func (c *call) checkExclusion(excluded string, reads bool) error {
	what, pattern := "the exclusion [-"+shorten(excluded)+"]", strings.Contains(excluded, "*")
	matches, _ := c.config.Cluster.State().MatchIndices(excluded) // a pattern cannot fail
	switch {
	case pattern && len(matches) == 0:
		return nil
	case pattern && reads:
		return c.skip(what)
	}
	return errNotSimulated(what, "name the indices")
}

func errNotSimulated(what, advice string) error {
	return cluster.Errorf(cluster.IllegalArgument, "wlmsim does not simulate %s: %s", what, advice)
}

// missingAPIs are consecutive path segments that identify the APIs which wlmsim does not have.
var missingAPIs = strings.Fields(`_analyze _block _cache _clone _close _dangling _data_stream _explain _field_caps _insights _ltr _mtermvectors
	_open _opendistro _plugins _rank_eval _recovery _reindex _remotestore _render _resolve _rethrottle _rollover _script_context
	_script_language _scripts _search_shards _segments _shard_stores _shrink _simulate _simulate_index _snapshot _split _termvectors _upgrade _validate
	_aliases _bulk/stream _component_template _index_template _ingest _template ingestion _mapping/field _msearch/template _search/pipeline _search/template
	_cat/allocation _cat/fielddata _cat/nodeattrs _cat/pending_tasks _cat/pit_segments _cat/plugins _cat/recovery _cat/repositories
	_cat/segment_replication _cat/segments _cat/snapshots _cat/templates _list/indices _list/shards hot_threads hotthreads reload_secure_settings usage
	_cluster/allocation _cluster/decommission _cluster/pending_tasks _cluster/reroute _cluster/routing _cluster/settings/_describe _cluster/stats _cluster/voting_config_exclusions`)

// isMissingAPI reports whether a request is for an API that wlmsim does not have, although a
// route with a variable segment matches its path.
func isMissingAPI(r *route, v vars) bool {
	switch r.api {
	case "/_nodes":
		return slices.Contains(missingAPIs, v.get("node")) || slices.Contains(missingAPIs, v.get("metric"))
	case "/_index_template", "/_ingest/pipeline":
		return v.get("name") == "_simulate"
	}
	return false
}

// errNoRoute returns the error for an unknown path, which says if OpenSearch has it.
func (c *call) errNoRoute() error {
	path, hint := strings.Trim(c.r.URL.Path, "/"), ""
	if path == "_cat" || path == "_list" || slices.ContainsFunc(missingAPIs, func(api string) bool { return strings.Contains("/"+path+"/", "/"+api+"/") }) {
		hint = ": wlmsim does not implement this OpenSearch API"
	}
	return cluster.Errorf(noHandler, "no handler found for uri [%s] and method [%s]%s", shorten(c.r.URL.RequestURI()), shorten(c.r.Method), hint)
}
