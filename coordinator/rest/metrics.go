package rest

import (
	"errors"
	"net/http"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/common/expfmt"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/wlm"
)

// routeCounts counts the responses of a route by the first digit of their status.
type routeCounts struct {
	byClass   [6]atomic.Uint64
	throttled atomic.Uint64 // throttled counts the 429s, which byClass[4] also includes.
}

func (n *routeCounts) add(status int) {
	if class := status / 100; class < len(n.byClass) {
		n.byClass[class].Add(1)
	}
	if status == http.StatusTooManyRequests {
		n.throttled.Add(1)
	}
}

// searchCounts counts a node's searches by HTTP status: success, user error (4xx) or system failure
// (5xx). [SearchStatus] is a snapshot of it.
type searchCounts struct{ success, userError, systemFailure atomic.Uint64 }

// Searches returns the number of searches that this handler has received, by response status.
func (h *Handler) Searches() SearchStatus {
	n := &h.searches
	return SearchStatus{n.success.Load(), n.userError.Load(), n.systemFailure.Load()}
}

func (n *searchCounts) add(err error) {
	if err == nil {
		n.success.Add(1)
		return
	}
	status := http.StatusTooManyRequests
	if _, throttled := errors.AsType[*wlm.Rejection](err); !throttled {
		status, _ = answerTo(err)
	}
	if status < http.StatusInternalServerError {
		n.userError.Add(1)
	} else {
		n.systemFailure.Add(1)
	}
}

// showMetrics handles /_wlmsim/metrics, in Prometheus' text format. The Prometheus metrics are built on
// each scrape, so that searches do not pay for updating them.
func (c *call) showMetrics() error {
	registry := prometheus.NewRegistry()
	registry.MustRegister(collector{c.Handler})
	families, err := registry.Gather()
	if err != nil {
		return err
	}
	var text strings.Builder
	for _, family := range families {
		if _, err := expfmt.MetricFamilyToText(&text, family); err != nil {
			return err
		}
	}
	return c.reply(plainText(text.String()))
}

// collector collects a node's Prometheus metrics. User names never appear in labels.
type collector struct{ h *Handler }

// Describe implements [prometheus.Collector]. It sends no descriptors, which makes this an unchecked
// collector, because the set of metrics changes as workload groups come and go.
func (collector) Describe(chan<- *prometheus.Desc) {}

// Collect implements [prometheus.Collector]. The counters of 429s and the series of a group are sent
// even while they are 0: increase() misses a counter's first value, and avg_over_time() skips the time
// in which a gauge is absent.
func (m collector) Collect(ch chan<- prometheus.Metric) {
	type labels = prometheus.Labels
	send := func(kind prometheus.ValueType, name, help string, v float64, l labels) {
		ch <- prometheus.MustNewConstMetric(prometheus.NewDesc("wlmsim_"+name, help, nil, l), kind, v)
	}

	for i, r := range m.h.routes {
		counts := &m.h.counts[i]
		for class := range counts.byClass {
			if n := counts.byClass[class].Load(); n > 0 {
				send(prometheus.CounterValue, "http_answers_total", "Responses by route and status class.",
					float64(n), labels{"route": r.Pattern, "class": strconv.Itoa(class) + "xx"})
			}
		}
		// Every route has this series, since the circuit breaker can reject any request.
		send(prometheus.CounterValue, "http_throttled_total", "Responses with status 429 by route.",
			float64(counts.throttled.Load()), labels{"route": r.Pattern})
	}

	status := m.h.config.Cluster.Status()
	alive := 0
	for _, member := range status.Members {
		if member.Alive {
			alive++
		}
	}
	send(prometheus.GaugeValue, "state_version", "Cluster state version published on this node.",
		float64(status.Version), nil)
	send(prometheus.GaugeValue, "rules_version", "Version of the cluster state whose rules this node uses.",
		float64(status.RulesVersion), nil)
	send(prometheus.GaugeValue, "members_alive", "Members that are alive in this node's view.", float64(alive), nil)

	permits, outcomes := m.byGroup()
	for group, p := range permits {
		send(prometheus.GaugeValue, "permits_held", "Permits held under node_limit, by workload group.",
			float64(p.Held), labels{"group": group})
		send(prometheus.GaugeValue, "permit_buckets", "Buckets that hold permits under node_limit, by workload group.",
			float64(p.Buckets), labels{"group": group})
		send(prometheus.GaugeValue, "shared_permits_held",
			"Permits held under shared_limit in the buckets that this node owns, by workload group.",
			float64(p.Shared), labels{"group": group})
		if m.h.config.Switches.Queue == wlm.QueueWaits {
			send(prometheus.GaugeValue, "searches_waiting", "Searches that wait in a request queue, by workload group.",
				float64(p.Waiting), labels{"group": group})
		}
	}
	for group, o := range outcomes {
		byOutcome := map[string]uint64{
			"completed": o.Completed,
			"failed":    o.Failed,
			"throttled": o.Throttled,
			"cancelled": o.Cancelled,
		}
		for outcome, n := range byOutcome {
			send(prometheus.CounterValue, "searches_total", "Searches by workload group and outcome.",
				float64(n), labels{"group": group, "outcome": outcome})
		}
	}
}

// byGroup returns the node's permits and outcomes by group ID, with zeros for a group that has none.
// The groups are those of the published cluster state, because searches can be throttled before the
// throttle has registered their group. A deleted group appears only where it still has an entry.
func (m collector) byGroup() (map[string]wlm.GroupPermits, map[string]coordinator.GroupOutcomes) {
	permits := map[string]wlm.GroupPermits{cluster.DefaultGroupID: {}}
	outcomes := map[string]coordinator.GroupOutcomes{cluster.DefaultGroupID: {}}
	for _, g := range m.h.config.Cluster.State().Groups() {
		permits[g.ID] = wlm.GroupPermits{}
		outcomes[g.ID] = coordinator.GroupOutcomes{}
	}
	for _, p := range m.h.config.Permits() {
		permits[p.Group] = p
	}
	for _, o := range m.h.config.Outcomes() {
		outcomes[o.Group] = o
	}
	return permits, outcomes
}
