package rest

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
)

// warn adds a Warning header to the response, unless it has one with this text.
func (c *call) warn(text string) {
	if !slices.Contains(c.warnings, text) {
		c.warnings = append(c.warnings, text)
	}
}

// writeWarnings sets one header per warning, in OpenSearch's format. The ignored parts of the request
// share the first.
func (c *call) writeWarnings() {
	texts := c.warnings
	if len(c.unevaluated) > 0 {
		// The parts are joined with "and" because some clients split the header at commas.
		texts = slices.Insert(texts, 0, "wlmsim did not evaluate "+strings.Join(c.unevaluated, " and "))
	}
	for _, text := range texts {
		c.w.Header().Add("Warning",
			fmt.Sprintf("299 OpenSearch-%s-%s %+q", c.config.Version, buildHash, cut(text, maxReason/2)))
	}
}

// skip reports parts of the request that OpenSearch would evaluate and wlmsim does not. It adds them to
// the Warning header, or returns an error if [Config.Strict] is set.
func (c *call) skip(parts ...string) error {
	if len(parts) > 0 && c.config.Strict {
		return cluster.Errorf(cluster.IllegalArgument,
			"wlmsim does not evaluate %s; without --strict this is a warning", strings.Join(parts, ", "))
	}
	c.note(parts...)
	return nil
}

// note adds ignored parts of the request to the Warning header. Unlike [call.skip], it never fails, even
// with [Config.Strict]. It is for omissions that should not stop a request, such as a _cat table that
// lacks a default column.
func (c *call) note(parts ...string) {
	for _, part := range parts {
		if len(c.unevaluated) < maxShown && !slices.Contains(c.unevaluated, part) {
			c.unevaluated = append(c.unevaluated, part)
		}
	}
}

// skipParams warns that wlmsim ignores the named query parameters, if the request sets them to anything
// but "false". With [Config.Strict] it returns an error instead.
func (c *call) skipParams(names ...string) error {
	var given []string
	for _, name := range names {
		if c.flag(name, false) {
			given = append(given, "["+name+"]")
		}
	}
	return c.skip(given...)
}

// acceptWithoutStoring returns the endpoints of a template or pipeline API. Applications create these at
// start-up, so writes succeed with a warning. Nothing is stored, so reads get a 404.
func acceptWithoutStoring(what string) methods {
	accept := func(c *call) error {
		c.answer = acknowledged{true}
		return c.skip(what + " [" + c.vars.get("name") + "]")
	}
	missing := func(c *call) error {
		return cluster.Errorf(cluster.ResourceNotFound, "%s matching [%s] not found: wlmsim does not store them",
			what, c.vars.get("name"))
	}
	return methods{
		"PUT":    {anyUser, accept},
		"POST":   {anyUser, accept},
		"DELETE": {anyUser, accept},
		"GET":    {anyUser, missing},
		"HEAD":   {anyUser, missing},
	}
}

// skipMetrics warns about each requested metric (a section of a response, such as jvm) that is not in
// simulated. With [Config.Strict] it returns an error instead.
func (c *call) skipMetrics(requested []string, simulated ...string) error {
	var skipped []string
	for _, metric := range requested {
		if metric != "_all" && !slices.Contains(simulated, metric) {
			skipped = append(skipped, "metric ["+shorten(metric)+"]")
		}
	}
	return c.skip(skipped...)
}

// noteTimeouts warns if a timeout parameter of a cluster state update, which wlmsim ignores, would have
// changed the outcome in OpenSearch. Either the update took longer than the parameter allows, or it
// timed out in the leader's queue although the parameter allows a longer wait.
func (c *call) noteTimeouts(took time.Duration, err error) {
	for _, name := range changeParams {
		limit := c.duration(name, -1)
		expiredEarly := cluster.KindOf(err) == cluster.QueueTimeout && name != "timeout" && took < limit
		if limit >= 0 && took > limit || expiredEarly {
			c.note("[" + name + "]")
		}
	}
}
