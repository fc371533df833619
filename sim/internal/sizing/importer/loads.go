package importer

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

// Draft returns a scenario with the cluster's nodes, indices, groups and rules, and with generated loads
// at the measured search rates. The searches are spread evenly over the given number of made-up users. The
// users and roles in the rules become pseudonyms, unless keepNames is true.
func (c *Cluster) Draft(users int, keepNames bool) *Draft {
	d := c.newDraft()
	d.auditRules(nil)
	if !keepNames {
		// Rename first, so that the loads which stand for a rule's users get the pseudonyms too.
		pseudonymize(nil, d.File.Rules)
	}
	d.File.About = fmt.Sprintf("The searches that a cluster served in %v.", c.Watched.Round(time.Second))
	d.File.Cluster.Latency = &scenario.Range{
		Min: scenario.Duration(100 * time.Microsecond),
		Max: scenario.Duration(500 * time.Microsecond),
	}
	d.notes["cluster.latency"] = "assumed"
	d.notes["load"] = "the rates are measured; the users are assumed"
	d.notes["cluster.indices"] = "shards and mean times are measured; the spread is fitted"

	via := d.via(d.copyNodes())
	d.keepSearched(maps.Keys(d.shardTimes))
	d.setShardTimes(1, 1)

	tagger := d.File.Tagger()
	streams := c.streams()
	// For each index expression, rates has its searches per second, and samples has one of its indices.
	rates, samples := map[string]float64{}, map[string]Index{}
	for _, s := range streams {
		expression := d.expressionOf(s, tagger)
		rates[expression] += s.rate
		samples[expression] = s.indices[len(s.indices)-1]
	}

	for _, f := range d.flows(rates, tagger) {
		f.Via = via
		f.For = loadLength(streams)
		if f.User == "" {
			f.Users = users
		}
		d.addLoad(f, samples[f.Index])
	}
	if users > 0 {
		d.assumeUsers(users)
	}
	d.noteThrottledShares(c.Watched.Seconds())
	return d
}

// loadLength returns how long the generated loads run: long enough for about 600 random arrivals, so that
// the simulated rate is within a few percent of the measured one. The result is in whole minutes, and at
// most an hour.
func loadLength(streams []stream) scenario.Duration {
	const arrivals, maxMinutes = 600, 60
	perMinute := 0.0
	for _, s := range streams {
		perMinute += 60 * s.rate / max(1, s.indices[0].Burst)
	}
	return scenario.Duration(min(math.Ceil(arrivals/perMinute), maxMinutes) * float64(time.Minute))
}

// addLoad adds a load for the traffic f to the scenario. The burst size, and whether searches fetch
// documents, are taken from the measurements of index x.
func (d *Draft) addLoad(f flow, x Index) {
	f.Name = d.loadName(f)
	f.Rate = scenario.Rate{Count: significant(f.rate), Per: time.Second}
	text := fmt.Sprintf("%s %v searches/s, %s per shard", f.Name, f.Rate.Count, millis(x.Shard))
	if x.Burst > 1 {
		f.Burst = int(math.Round(x.Burst))
		f.Rate = scenario.Rate{Count: significant(60 * f.rate / float64(f.Burst)), Per: time.Minute}
		text += fmt.Sprintf(", in bursts of %d", f.Burst)
	}
	if !x.Hits {
		f.Size = new(0)
	}
	if f.roles != nil {
		if d.File.Users == nil {
			d.File.Users = map[string][]string{}
		}
		d.File.Users[f.User] = f.roles
	}
	d.File.Load = append(d.File.Load, f.Load)
	d.Measured = append(d.Measured, text)
	d.trafficByGroup[f.target] += f.rate
}

var notIdentifier = regexp.MustCompile(`[^a-z0-9_]+`)

// loadName returns an unused name for a load, based on its indices. If a load and a group are both named
// logs, the goal "logs.throttled < 2%" refers to the load. So a load gets the name of a group only if it
// is that group's only load.
func (d *Draft) loadName(f flow) string {
	base := strings.Trim(notIdentifier.ReplaceAllString(cmp.Or(d.commonSeries(f.Index), "mixed"), "-"), "-")
	// Parsing a tiny scenario tests whether base is a valid load name. It is not if it is a reserved word
	// or starts with a digit.
	if _, err := scenario.Parse("", fmt.Appendf(nil, "load: {%q: {burst: 1}}", base)); err != nil {
		base = "index-" + base
	}
	for name, n := base, 1; ; name, n = base+"-"+strconv.Itoa(n), n+1 {
		namesGroup := slices.ContainsFunc(d.File.Groups, func(g scenario.Group) bool { return g.Name == name })
		hidesGroup := namesGroup && !(f.sole && f.target == name)
		if !hidesGroup && !slices.ContainsFunc(d.File.Load, func(l scenario.Load) bool { return l.Name == name }) {
			return name
		}
	}
}
