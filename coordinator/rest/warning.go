package rest

import (
	"fmt"
	"slices"
	"strings"
	"time"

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
	c.note(parts...)
	return nil
}

// note is skip for what the client has not asked for explicitly: it is never an error.
func (c *call) note(parts ...string) {
	for _, part := range parts {
		if len(c.skipped) < maxShown && !slices.Contains(c.skipped, part) {
			c.skipped = append(c.skipped, part)
			c.warn("wlmsim did not evaluate " + strings.Join(c.skipped, " and ")) // some clients split at commas
		}
	}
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
		return cluster.Errorf(cluster.ResourceNotFound, "%s matching [%s] not found: wlmsim does not store them", what, c.vars.get("name"))
	}
	return methods{"PUT": {anyUser, accept}, "POST": {anyUser, accept}, "DELETE": {anyUser, accept}, "GET": {anyUser, missing}, "HEAD": {anyUser, missing}}
}

// skipMetrics is skip for the requested metrics that are not among the simulated ones.
func (c *call) skipMetrics(requested []string, simulated ...string) error {
	var skipped []string
	for _, metric := range requested {
		if metric != "_all" && !slices.Contains(simulated, metric) {
			skipped = append(skipped, "metric ["+shorten(metric)+"]")
		}
	}
	return c.skip(skipped...)
}

// noteTimeouts warns of the timeouts that a change of the cluster state has outlasted, and of those
// with which it would have stayed in OpenSearch's queue for longer.
func (c *call) noteTimeouts(took time.Duration, err error) {
	for _, name := range changeParams {
		limit := c.duration(name, -1)
		expiredEarly := cluster.KindOf(err) == cluster.QueueTimeout && name != "timeout" && took < limit
		if limit >= 0 && took > limit || expiredEarly {
			c.note("[" + name + "]")
		}
	}
}
