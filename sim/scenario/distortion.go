package scenario

import (
	"strconv"
	"strings"
)

// Distortion is one way in which the log behind a trace differs from the real load.
type Distortion struct {
	// Kind names what the log lacks or distorts.
	Kind DistortionKind `yaml:"kind" jsonschema:"required,enum=retries,enum=multi_searches,enum=unknown_scrolls,enum=truncated,enum=top_n,enum=threshold,enum=unreadable,enum=durations,enum=coarse_times,enum=nodes,enum=unlogged,enum=mean_durations,enum=scroll_pages,enum=skipped_shards,enum=overlap"`
	// Count is how many requests are affected or missing. Default: unknown.
	Count int `yaml:"count" jsonschema:"minimum=1,maximum=1000000000000"`
	// Time is the slow log's threshold, or the resolution of coarse times.
	Time Duration `yaml:"time"`
	// EndTimes is true if coarse times mark the end of a search instead of its start.
	EndTimes bool `yaml:"end_times"`
}

// DistortionKind is the kind of a [Distortion].
type DistortionKind string

// Distortions that leave wlmsim size with a lower bound or a range.
const (
	LogRetries        DistortionKind = "retries"
	LogMultiSearches  DistortionKind = "multi_searches"
	LogUnknownScrolls DistortionKind = "unknown_scrolls"
	LogTruncated      DistortionKind = "truncated"
	LogTopN           DistortionKind = "top_n"
	LogThreshold      DistortionKind = "threshold"
	LogUnreadable     DistortionKind = "unreadable"
	LogDurations      DistortionKind = "durations"
	LogCoarseTimes    DistortionKind = "coarse_times"
	LogNodes          DistortionKind = "nodes"
)

// Distortions that are only possible, and those that wlmsim import has corrected.
const (
	LogUnlogged      DistortionKind = "unlogged"
	LogMeanDurations DistortionKind = "mean_durations"
	LogScrollPages   DistortionKind = "scroll_pages"
	LogSkippedShards DistortionKind = "skipped_shards"
	LogOverlap       DistortionKind = "overlap"
)

const logEverySearch = "import a search request slow log with a threshold of 0ms"

// distortionTexts has the reason and the remedy of each kind.
var distortionTexts = map[DistortionKind][2]string{
	LogRetries:        {"{requests} got a 429, and retries, which would inflate the limit, cannot be told from new searches", "import a period without 429s"},
	LogMultiSearches:  {"the log has one search per _msearch ({requests}), but each item needs a permit", logEverySearch + ", which has each item"},
	LogUnknownScrolls: {"the group of some scroll pages is unknown ({requests})", "import a log that has the start of each scroll"},
	LogTruncated:      {"the export has only some of its hits, and lacks {requests}", "export every page of hits"},
	LogTopN:           {"Query Insights keeps only the top N searches of each window", logEverySearch},
	LogThreshold:      {"the slow log seems to have a threshold of {time}, which hides faster searches", logEverySearch},
	LogUnreadable:     {"{requests} could not be read", "fix the lines that import lists as skipped"},
	LogDurations:      {"the log lacks the duration of {requests}", "log durations, or import the cluster with --requests"},
	LogCoarseTimes:    {"a timestamp resolution of {time} hides which searches arrived together", "log milliseconds, such as nginx's $msec"},
	LogNodes:          {"the log does not name its nodes, and node_limit applies per node", "log the coordinator, such as nginx's $upstream_addr"},
	LogUnlogged:       {"a slow log lacks scroll pages, throttled and failed searches, and any under its threshold", "if there are many, import a proxy's access log"},
	LogMeanDurations:  {"the cluster's mean times stand in for the duration of {requests}, which hides slow users", "log durations"},
	LogScrollPages:    {"scroll pages belong to the index and group of their scroll ({requests})"},
	LogSkippedShards:  {"skipped shards do no work ({requests})"},
	LogOverlap:        {"the files overlap, and their common searches count once ({requests})"},
}

// Describe returns what is wrong with the log, and how to get a better one. The remedy is "" if
// the trace has been corrected.
func (d Distortion) Describe() (reason, remedy string) {
	requests := strconv.Itoa(d.Count) + " requests"
	switch d.Count {
	case 0:
		requests = "an unknown number of requests"
	case 1:
		requests = "1 request"
	}
	texts := distortionTexts[d.Kind]
	return strings.NewReplacer("{requests}", requests, "{time}", d.Time.String()).Replace(texts[0]), texts[1]
}
