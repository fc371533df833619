package rest

import (
	"maps"
	"net/url"
	"slices"
	"strings"
)

// Route describes one path of the API.
type Route struct {
	Pattern string   // Pattern is the URL path. A segment in braces, such as {index}, is a variable.
	Methods []string // Methods lists the supported HTTP methods, sorted.
	// Params lists the route's query parameters, sorted. It omits those that every route accepts, such as
	// pretty.
	Params []string
}

// methods maps each HTTP method of a route to who may use it and to its handler.
type methods = map[string]struct {
	access access
	handle func(*call) error // handle sets the call's response, or returns an error.
}

// route is one URL pattern, with the [api] declaration that has its handlers and parameters. An api with
// several patterns has a route for each.
type route struct {
	Route
	*api
	segments []string // segments is Pattern, split at its slashes.
	number   int      // number is the route's index in Handler.routes and Handler.counts.
}

// commonParams are accepted by every route. error_trace has no effect, since
// errors have no stack traces here.
var commonParams = []string{"error_trace", "filter_path", "format", "human", "pretty"}

// vars maps the variables of a route's pattern, such as {index}, to their values in a request's path.
type vars map[string]string

func (v vars) get(name string) string { return v[name] }

// find returns the first route that matches a path, or nil.
func (h *Handler) find(u *url.URL) (*route, vars) {
	path := segments(u.EscapedPath())
	for i, segment := range path {
		if plain, err := url.PathUnescape(segment); err == nil { // net/http has already rejected invalid escapes.
			path[i] = plain
		}
	}
	for _, r := range h.routes {
		if v, ok := r.match(path); ok {
			return r, v
		}
	}
	return nil, nil
}

// match reports whether a path matches the route's pattern, and returns the values of its variables. A
// variable in the first segment is an index name, so it matches nothing that starts with an underscore,
// except _all.
func (r *route) match(path []string) (vars, bool) {
	if len(path) != len(r.segments) {
		return nil, false
	}
	var v vars
	for i, segment := range r.segments {
		name, variable := strings.CutPrefix(segment, "{")
		switch {
		case !variable && path[i] != segment,
			variable && i == 0 && path[0] != "_all" && strings.HasPrefix(path[0], "_"):
			return nil, false
		case variable && slices.Contains(r.reserved, path[i]):
			return nil, false
		case variable:
			if v == nil {
				v = vars{}
			}
			v[strings.TrimSuffix(name, "}")] = path[i]
		}
	}
	return v, true
}

// segments splits a path at its slashes and ignores a trailing one.
func segments(path string) []string { return strings.Split(strings.Trim(path, "/"), "/") }

// newRoutes returns a route for each URL pattern of each API, in the same order. It panics if an HTTP
// method of an API is declared as neither anyUser nor adminOnly.
func newRoutes(apis []api) []*route {
	var routes []*route
	for _, a := range apis {
		for method, endpoint := range a.handlers {
			if endpoint.access == 0 {
				panic("rest: " + method + " " + a.patterns[0] + " declares no access: add anyUser or adminOnly")
			}
		}
		for _, pattern := range a.patterns {
			routes = append(routes, &route{
				Pattern:  pattern,
				Methods:  slices.Sorted(maps.Keys(a.handlers)),
				Params:   a.paramNames(),
				api:      &a,
				segments: segments(pattern),
				number:   len(routes),
			})
		}
	}
	return routes
}

// paramNames returns the sorted names of the API's query parameters, except for commonParams, which every
// route accepts.
func (a *api) paramNames() []string {
	names := slices.Concat(a.params, a.inert)
	for _, param := range slices.Concat(a.skipped, a.rejected) {
		names = append(names, param.name)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// accepts reports whether the route allows a query parameter. As in OpenSearch, the name of a path
// variable such as {index} is allowed too, although the value in the path takes precedence.
func (r *route) accepts(param string) bool {
	return slices.Contains(r.Params, param) ||
		slices.Contains(commonParams, param) ||
		(r.paramPrefix != "" && strings.HasPrefix(param, r.paramPrefix)) ||
		slices.Contains(r.segments, "{"+param+"}")
}

// known returns the names to suggest for a misspelt parameter. As in OpenSearch,
// they include the variable segments of the path.
func (r *route) known() []string {
	names := slices.Concat(r.Params, commonParams)
	for _, segment := range r.segments {
		if strings.HasPrefix(segment, "{") {
			names = append(names, strings.Trim(segment, "{}"))
		}
	}
	return names
}
