package expression

import (
	"maps"
	"reflect"
	"time"
)

// Failure is the error in a response: the type and reason of OpenSearch's error body. Both are "" if there was no
// error. If the request ended without a readable response, only Reason is set, and says why.
type Failure struct {
	Type   string `expr:"type"`
	Reason string `expr:"reason"`
}

// Answer is the response to a request, as the client saw it.
type Answer struct {
	// Status is the HTTP status. It is 0 if there is no response, for example because the request is pending or the
	// connection broke.
	Status int     `expr:"status"`
	Error  Failure `expr:"error"`
	// Node is the name of the node that received the request.
	Node string `expr:"node"`
	// Took is the time from request to response, as measured by the client.
	Took time.Duration `expr:"took"`
}

// SearchAnswer is the response to a search.
type SearchAnswer struct {
	Answer
	// Permit is true if the search acquired a throttle permit and succeeded. A failed search does not report its
	// permit.
	Permit bool `expr:"permit"`
	// Waited is how long the search waited in a request queue, whether or not it succeeded afterwards. If it has waited
	// in several clusters, this is the longest wait. It has no value if WhyWaitIsUnknown is set.
	Waited           time.Duration `expr:"waited"`
	WhyWaitIsUnknown string        `expr:"-"`

	TimedOut bool            `expr:"timed_out"`
	Shards   ShardsSummary   `expr:"shards"`
	Clusters ClustersSummary `expr:"clusters"`
}

// MultiAnswer is the response to a multi-search. Its status is 200 even if searches failed.
type MultiAnswer struct {
	Answer
	// Items holds the result of each search, in request order.
	Items []ItemAnswer `expr:"items"`
}

// ItemAnswer is the result of one search of a multi-search.
type ItemAnswer SearchAnswer

// ShardsSummary counts the shards of a search.
type ShardsSummary struct {
	Total      int `expr:"total"`
	Successful int `expr:"successful"`
	Failed     int `expr:"failed"`
	// FailedNodes lists the nodes on which a shard failed, sorted and without duplicates.
	FailedNodes []string `expr:"failed_nodes"`
}

// ClustersSummary counts the clusters of a cross-cluster search. It is zero for a local one.
type ClustersSummary struct {
	Total      int `expr:"total"`
	Successful int `expr:"successful"`
	Skipped    int `expr:"skipped"`
}

// GroupsAnswer is the response to get_groups.
type GroupsAnswer struct {
	Answer
	Groups []string `expr:"groups"` // Groups lists the names of the workload groups, sorted.
}

// StatsAnswer is the response to get_stats.
type StatsAnswer struct {
	Answer
	Stats
}

// PointAnswer is the response to opening or closing a point in time.
type PointAnswer struct {
	Answer
	// Successful is true if the point in time was opened or closed on all shards.
	Successful bool `expr:"successful"`
}

// AnswerVars returns one variable for each field of a response, such as status and took. Use it to
// evaluate an expectation that is written in the same step as the request.
func AnswerVars(answer any) map[string]any {
	vars := fieldsOfAnswer(answer)
	vars[responseVar] = answer
	return vars
}

func fieldsOfAnswer(answer any) map[string]any {
	vars := map[string]any{}
	for f, value := range reflect.ValueOf(answer).Fields() {
		if f.Anonymous {
			maps.Copy(vars, fieldsOfAnswer(value.Interface()))
		} else if name := f.Tag.Get("expr"); name != "-" {
			vars[name] = value.Interface()
		}
	}
	return vars
}
