package rest

import (
	"net"
	"net/http"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/cluster"
)

// unsimulatedParam is a query parameter that OpenSearch evaluates and wlmsim does not.
type unsimulatedParam struct {
	name string
	// unless lists the values that cause no warning or error, because wlmsim already behaves as they ask.
	unless []string
}

// requested returns the names, formatted as "[name]", of the params that the request sets to a value
// that wlmsim does not simulate.
func (c *call) requested(params []unsimulatedParam) (names []string) {
	for _, param := range params {
		if c.query.Has(param.name) && !slices.Contains(param.unless, c.query.Get(param.name)) {
			names = append(names, "["+param.name+"]")
		}
	}
	return names
}

// checkSimulated looks for features in the request's URL that wlmsim does not simulate. It adds a
// warning for those that are safe to ignore, and returns an error for the others.
func (c *call) checkSimulated(r *route) error {
	if names := c.requested(r.rejected); names != nil {
		return errNotSimulated(strings.Join(names, " and "), "nothing was changed")
	}
	skipped := c.requested(r.skipped)
	for _, node := range append(list(c.vars.get("node")), list(c.query.Get("nodes"))...) {
		if (strings.Contains(node, ":") && !isRoleFilter(node)) || net.ParseIP(node) != nil {
			skipped = append(skipped, "node filter ["+shorten(node)+"]")
		}
	}
	if err := c.skip(skipped...); err != nil {
		return err
	}
	return c.checkIndexExpression(c.vars.get("index"), c.isRead(r))
}

// isRead reports whether the request is known to change nothing.
func (c *call) isRead(r *route) bool {
	return c.r.Method == http.MethodGet || c.r.Method == http.MethodHead || r.onlyReads
}

// checkIndexExpression returns an error if an index expression uses what wlmsim does not simulate: date
// math, or an exclusion such as logs*,-logs-old. A wildcard exclusion is allowed if it matches no index.
// In a read-only request (reads), any other wildcard exclusion is ignored with a warning.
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
	what := "the exclusion [-" + shorten(excluded) + "]"
	pattern := strings.Contains(excluded, "*")
	// The error can be ignored: matches is used only for a wildcard pattern, for which MatchIndices
	// cannot fail.
	matches, _ := c.config.Cluster.State().MatchIndices(excluded)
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

// missingAPIs identifies the OpenSearch APIs that wlmsim does not implement. Each entry is a part of a
// URL path.
var missingAPIs = strings.Fields(`
	_analyze _block _cache _clone _close _dangling _data_stream _explain _field_caps _insights _ltr
	_mtermvectors _open _opendistro _plugins _rank_eval _recovery _reindex _remotestore _render _resolve
	_rethrottle _rollover _script_context _script_language _scripts _search_shards _segments
	_shard_stores _shrink _simulate _simulate_index _snapshot _split _termvectors _upgrade _validate
	_aliases _bulk/stream _component_template _index_template _ingest _template ingestion _mapping/field
	_msearch/template _search/pipeline _search/template _cat/allocation _cat/fielddata _cat/nodeattrs
	_cat/pending_tasks _cat/pit_segments _cat/plugins _cat/recovery _cat/repositories
	_cat/segment_replication _cat/segments _cat/snapshots _cat/templates _list/indices _list/shards
	hot_threads hotthreads reload_secure_settings usage _cluster/allocation _cluster/decommission
	_cluster/pending_tasks _cluster/reroute _cluster/routing _cluster/settings/_describe _cluster/stats
	_cluster/voting_config_exclusions`)

// errNoRoute returns the error for an unknown path. If the path is an API of OpenSearch, the message
// says that wlmsim lacks it.
func (c *call) errNoRoute() error {
	path := strings.Trim(c.r.URL.Path, "/")
	if parts := segments(path); parts[0] == "_rules" && (len(parts) == 2 || len(parts) == 3) {
		return cluster.Errorf(cluster.ResourceNotFound,
			"Couldn't find a feature type with name: %s. Make sure you have registered it.", shorten(parts[1]))
	}
	inPath := func(api string) bool { return strings.Contains("/"+path+"/", "/"+api+"/") }
	hint := ""
	if path == "_cat" || path == "_list" || slices.ContainsFunc(missingAPIs, inPath) {
		hint = ": wlmsim does not implement this OpenSearch API"
	}
	return cluster.Errorf(noHandler, "no handler found for uri [%s] and method [%s]%s",
		shorten(c.r.URL.RequestURI()), shorten(c.r.Method), hint)
}
