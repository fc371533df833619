package rest

import "slices"

var (
	readParams = slices.Concat(sourceParams, []string{"routing", "refresh", "preference", "realtime", "stored_fields"})
	bulkParams = slices.Concat(sourceParams, []string{
		"routing", "refresh", "timeout", "wait_for_active_shards", "pipeline", "require_alias",
	})
	writeParams   = slices.Concat(bulkParams, []string{"if_seq_no", "if_primary_term", "version", "version_type"})
	byQueryParams = slices.Concat(indexParams, []string{"refresh", "conflicts", "timeout", "wait_for_completion"})

	realtimeParam = unsimulatedParam{name: "realtime", unless: []string{"true", ""}}

	skippedByQueryParams = []unsimulatedParam{
		activeShardsParam,
		{name: "_source"},
		{name: "_source_excludes"},
		{name: "_source_includes"},
		{name: "analyze_wildcard"},
		{name: "analyzer"},
		{name: "default_operator"},
		{name: "df"},
		{name: "lenient"},
		{name: "request_cache", unless: []string{"false"}},
		{name: "requests_per_second", unless: []string{"-1"}},
		{name: "scroll"},
		{name: "scroll_size"},
		{name: "search_timeout"},
		{name: "search_type"},
		{name: "slices", unless: []string{"1"}},
		{name: "sort"},
		{name: "stats"},
		{name: "version"},
		{name: "wait_for_completion", unless: []string{"true", ""}},
	}

	// narrowingParams restrict the documents that a delete or update by query affects.
	narrowingParams = []unsimulatedParam{
		{name: "from"},
		{name: "max_docs"},
		{name: "preference"},
		{name: "q"},
		{name: "routing"},
		{name: "size"},
		{name: "terminate_after"},
	}
)

// documentAPIs returns the routes that read and write documents.
func documentAPIs() []api {
	return []api{
		{
			patterns:  []string{"/_bulk", "/{index}/_bulk"},
			documents: documentsOfBody,
			handlers: methods{
				"POST": {anyUser, withStore((*call).bulk)},
				"PUT":  {anyUser, withStore((*call).bulk)},
			},
			params:  slices.Concat(bulkParams, []string{"index"}),
			skipped: []unsimulatedParam{activeShardsParam, {name: "type"}},
		},
		{
			patterns:  []string{"/_mget", "/{index}/_mget"},
			documents: documentsOfBody,
			handlers: methods{
				"GET":  {anyUser, withStore((*call).getDocuments)},
				"POST": {anyUser, withStore((*call).getDocuments)},
			},
			params:  slices.Concat(readParams, []string{"index", "source", "source_content_type"}),
			skipped: []unsimulatedParam{realtimeParam},
		},
		{
			patterns:  []string{"/{index}/_doc"},
			documents: documentsOfPath,
			handlers:  methods{"POST": {anyUser, writeHandler("index")}},
			params:    slices.Concat(writeParams, []string{"op_type"}),
			skipped:   []unsimulatedParam{activeShardsParam, realtimeParam},
		},
		{
			patterns:  []string{"/{index}/_doc/{id}"},
			documents: documentsOfPath,
			handlers: methods{
				"GET":    {anyUser, withStore((*call).getDocument)},
				"HEAD":   {anyUser, withStore((*call).getDocument)},
				"PUT":    {anyUser, writeHandler("index")},
				"POST":   {anyUser, writeHandler("index")},
				"DELETE": {anyUser, writeHandler("delete")},
			},
			params:  slices.Concat(writeParams, []string{"op_type", "preference", "realtime", "stored_fields"}),
			skipped: []unsimulatedParam{activeShardsParam, realtimeParam},
		},
		{
			patterns:  []string{"/{index}/_create/{id}"},
			documents: documentsOfPath,
			handlers: methods{
				"PUT":  {anyUser, writeHandler("create")},
				"POST": {anyUser, writeHandler("create")},
			},
			params:   writeParams,
			skipped:  []unsimulatedParam{activeShardsParam},
			rejected: []unsimulatedParam{{name: "op_type", unless: []string{"create"}}},
		},
		{
			patterns:  []string{"/{index}/_update/{id}"},
			documents: documentsOfPath,
			handlers:  methods{"POST": {anyUser, writeHandler("update")}},
			params:    slices.Concat(writeParams, []string{"retry_on_conflict"}),
			skipped:   []unsimulatedParam{activeShardsParam, {name: "lang"}},
			rejected:  []unsimulatedParam{{name: "doc_as_upsert", unless: []string{"false"}}},
		},
		{
			patterns:  []string{"/{index}/_source/{id}"},
			documents: documentsOfPath,
			handlers: methods{
				"GET":  {anyUser, withStore((*call).getSource)},
				"HEAD": {anyUser, withStore((*call).getSource)},
			},
			params:  readParams,
			skipped: []unsimulatedParam{realtimeParam, {name: "version"}, {name: "version_type"}},
		},
		{
			patterns:  []string{"/{index}/_delete_by_query"},
			documents: documentsOfPath,
			handlers:  methods{"POST": {anyUser, withStore((*call).deleteByQuery)}},
			params:    byQueryParams,
			skipped:   skippedByQueryParams,
			rejected:  narrowingParams,
		},
		{
			patterns:  []string{"/{index}/_update_by_query"},
			documents: documentsOfPath,
			handlers:  methods{"POST": {anyUser, withStore((*call).updateByQuery)}},
			params:    byQueryParams,
			skipped:   slices.Concat(skippedByQueryParams, narrowingParams, []unsimulatedParam{{name: "pipeline"}}),
		},
	}
}
