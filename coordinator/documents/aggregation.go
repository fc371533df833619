package documents

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

const noStats = `"count":0,"min":null,"max":null,"avg":null,"sum":0.0`

// emptyResults lists what each type of aggregation returns when no document matches: the JSON members of
// a result, and the space-separated aggregation types that return it.
//
// With the parameter typed_keys, a response labels each result with a type, by which clients decode it.
// If that label differs from the aggregation type, it follows a colon, as in terms:sterms.
var emptyResults = []struct{ members, aggregations string }{
	{`"doc_count_error_upper_bound":0,"sum_other_doc_count":0,"buckets":[]`, "terms:sterms multi_terms"},
	{`"doc_count":0,"bg_count":0,"buckets":[]`, "significant_terms:sigsterms significant_text:sigsterms"},
	{`"buckets":[],"interval":"1s"`, "auto_date_histogram"},
	{`"buckets":[]`, `adjacency_matrix composite date_histogram date_range filters geo_distance geohash_grid
		geohex_grid geotile_grid histogram ip_range range rare_terms:srareterms variable_width_histogram`},
	{`"doc_count":0`, `children diversified_sampler:sampler filter global missing nested parent reverse_nested
		sampler`},
	{`"doc_count":0,"fields":[]`, "matrix_stats"},
	{`"value":null`, `avg max min sum median_absolute_deviation scripted_metric weighted_avg
		avg_bucket:simple_value sum_bucket:simple_value
		bucket_script bucket_selector bucket_sort cumulative_sum derivative moving_avg moving_fn serial_diff`},
	{`"value":null,"keys":[]`, "max_bucket:bucket_metric_value min_bucket:bucket_metric_value"},
	// Clients decode the value of cardinality and value_count as an integer, so it is 0 instead of null.
	{`"value":0`, "cardinality value_count"},
	{`"values":{}`, "percentiles:tdigest_percentiles percentile_ranks:tdigest_percentile_ranks percentiles_bucket"},
	{noStats, "stats stats_bucket"},
	{
		noStats + `,"sum_of_squares":null,"variance":null,"variance_population":null,"variance_sampling":null,` +
			`"std_deviation":null,"std_deviation_population":null,"std_deviation_sampling":null`,
		"extended_stats extended_stats_bucket",
	},
	{`"hits":{"total":{"value":0,"relation":"eq"},"max_score":null,"hits":[]}`, "top_hits"},
	{`"count":0`, "geo_centroid"},
	{``, "geo_bounds"},
}

// Aggregate validates the aggregations of a request and returns placeholder results as JSON.
// Aggregations are not evaluated, so each result has empty buckets or no value. If typed is set (the
// parameter typed_keys), each name is prefixed with its result type. That type can depend on the type of
// the aggregated field, which is looked up in the mapping of views[0].
func (s *Search) Aggregate(aggregations any, typed bool, views []View) ([]byte, error) {
	c := compiler{Search: s}
	if len(views) > 0 {
		c.view = views[0]
	}
	answers := c.aggregate(aggregations, typed)
	return encode(answers), c.err
}

func (c *compiler) aggregate(aggregations any, typed bool) object {
	answers := object{}
	for name, v := range members(aggregations) {
		definition, _ := v.(object)
		notAType := func(key string) bool { return key == "aggs" || key == "aggregations" || key == "meta" }
		types := slices.DeleteFunc(slices.Sorted(maps.Keys(definition)), notAType)
		if len(types) != 1 {
			c.fail(malformed("Expected one definition for aggregation [%s] but found %v", name, types))
			continue
		}
		c.skip("aggregation [%s] of type [%s]", name, types[0])
		prefix, answer := c.emptyAnswer(types[0], definition[types[0]])
		for _, key := range []string{"aggs", "aggregations"} {
			inner := c.aggregate(definition[key], typed)
			if answer["doc_count"] != nil && answer["buckets"] == nil {
				maps.Copy(answer, inner)
			}
		}
		if definition["meta"] != nil {
			answer["meta"] = definition["meta"]
		}
		if typed {
			name = prefix + "#" + name
		}
		answers[name] = answer
	}
	return answers
}

// emptyAnswer validates the body v of one aggregation and returns its result for zero documents. prefix
// is the result type that the parameter typed_keys puts before the aggregation's name.
func (c *compiler) emptyAnswer(aggregation string, v any) (prefix string, answer object) {
	answer = object{}
	for _, shape := range emptyResults {
		for entry := range strings.FieldsSeq(shape.aggregations) {
			if name, other, _ := strings.Cut(entry, ":"); name == aggregation {
				prefix = cmp.Or(other, name)
				answer = Decode([]byte("{" + shape.members + "}")).(object)
			}
		}
	}

	body, ok := v.(object)
	_, named := body["filters"].(object)
	keyed := body["keyed"] == true || (named && aggregation == "filters")
	switch f := c.view.field(textOf(body["field"])); {
	case prefix == "":
		c.fail(malformed("Unknown aggregation type [%s]", aggregation))
	case !ok:
		c.fail(malformed("Expected [START_OBJECT] under [%s]", aggregation))
	case aggregation == "filter":
		c.compile(body) // The filter is compiled only to validate it.
	case f != nil && f.lacksFieldData() && aggregation != "significant_text":
		c.fail(errText(f))
	case answer["buckets"] != nil && keyed:
		answer["buckets"] = object{}
	case aggregation == "terms" && f != nil && f.isFloat():
		prefix = "dterms"
	case aggregation == "terms" && f != nil && f.hasNumericTerms():
		prefix = "lterms"
	}
	return prefix, answer
}
