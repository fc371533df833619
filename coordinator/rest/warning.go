package rest

import (
	"fmt"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/cluster"
)

// warn sets the header Warning.
func (c *call) warn(text string) {
	c.header("Warning", fmt.Sprintf("299 OpenSearch-%s-%s %+q", c.config.Version, buildHash, cut(text, maxReason/2)))
}

// skip names parts of the request that OpenSearch would evaluate and the simulator does not: in
// a warning, or with [Config.Strict] in an error.
func (c *call) skip(parts ...string) error {
	if len(parts) > 0 && c.config.Strict {
		return cluster.Errorf(cluster.IllegalArgument, "wlmsim does not evaluate %s; without --strict this is a warning", strings.Join(parts, ", "))
	}
	for _, part := range parts {
		if len(c.skipped) < maxShown && !slices.Contains(c.skipped, part) {
			c.skipped = append(c.skipped, part)
			c.warn("wlmsim has not evaluated " + strings.Join(c.skipped, " and ")) // some clients split at commas
		}
	}
	return nil
}

// skipParams is skip for those of some parameters that the request has.
func (c *call) skipParams(names ...string) error {
	var given []string
	for _, name := range names {
		if c.flag(name, false) {
			given = append(given, "["+name+"]")
		}
	}
	return c.skip(given...)
}

// ignored returns the methods of a template or a pipeline, which applications put when they start.
func ignored(what string) methods {
	accept := func(c *call) error {
		c.answer = acknowledged{true}
		return c.skip(what + " [" + c.vars.get("name") + "]")
	}
	missing := func(c *call) error {
		return cluster.Errorf(cluster.ResourceNotFound, "%s matching [%s] not found: wlmsim keeps none", what, c.vars.get("name"))
	}
	return methods{"PUT": accept, "POST": accept, "DELETE": accept, "GET": missing, "HEAD": missing}
}

// errNoRoute returns the error for an unknown path, which says if OpenSearch has it.
func (c *call) errNoRoute() error {
	text := fmt.Sprintf("no handler found for uri [%s] and method [%s]", shorten(c.r.URL.RequestURI()), shorten(c.r.Method))
	for api := range strings.FieldsSeq("_analyze _cache _clone _close _data_stream _explain _field_caps _open _plugins _reindex _rollover _scripts _shrink _snapshot _split _termvectors _validate") {
		if slices.Contains(segments(c.r.URL.Path), api) {
			text += ": wlmsim does not have OpenSearch's API " + api
		}
	}
	return cluster.Errorf(noHandler, "%s", text)
}
