package rest

import "slices"

var (
	metadataParams = slices.Concat(indexParams, changeParams, []string{
		"index", "local", "flat_settings", "include_defaults", "wait_for_active_shards",
	})
	// templateParams are query parameters of the template APIs. They are ignored silently, because a
	// request that writes a template already gets a warning that the whole template is ignored.
	templateParams = []string{"cause", "flat_settings", "local", "order"}
)

const aliasInBody = "an alias whose index or name is in the body: use POST /_aliases"

// indexAPIs returns the routes of indices, with their settings and mappings.
func indexAPIs() []api {
	return []api{
		{
			patterns: []string{"/{index}"},
			handlers: methods{
				"GET":    {anyUser, describeIndex("aliases", "mappings", "settings")},
				"HEAD":   {anyUser, (*call).headIndex},
				"PUT":    {anyUser, (*call).createIndex},
				"DELETE": {adminOnly, (*call).deleteIndex},
			},
			params:       metadataParams,
			skipped:      []unsimulatedParam{activeShardsParam},
			listsIndices: true,
		},
		{
			patterns: []string{"/_settings", "/{index}/_settings"},
			handlers: methods{
				"GET": {anyUser, describeIndex("settings")},
				"PUT": {adminOnly, (*call).putIndexSettings},
			},
			params:       metadataParams,
			rejected:     []unsimulatedParam{{name: "preserve_existing", unless: []string{"false"}}},
			listsIndices: true,
		},
		{
			patterns:     []string{"/_settings/{name}", "/{index}/_settings/{name}"},
			handlers:     methods{"GET": {anyUser, describeIndex("settings")}},
			params:       metadataParams,
			rejected:     []unsimulatedParam{{name: "preserve_existing", unless: []string{"false"}}},
			listsIndices: true,
		},
		{
			patterns:     []string{"/_mapping"},
			handlers:     methods{"GET": {anyUser, describeIndex("mappings")}},
			params:       metadataParams,
			rejected:     []unsimulatedParam{{name: "write_index_only", unless: []string{"false"}}},
			listsIndices: true,
		},
		{
			patterns: []string{"/{index}/_mapping"},
			handlers: methods{
				"GET":  {anyUser, describeIndex("mappings")},
				"PUT":  {anyUser, withStore((*call).putMapping)},
				"POST": {anyUser, withStore((*call).putMapping)},
			},
			params:       metadataParams,
			rejected:     []unsimulatedParam{{name: "write_index_only", unless: []string{"false"}}},
			listsIndices: true,
		},
		{
			patterns: []string{"/_refresh", "/{index}/_refresh"},
			handlers: methods{
				"GET":  {anyUser, withStore((*call).refresh)},
				"POST": {anyUser, withStore((*call).refresh)},
			},
			params: slices.Concat(indexParams, []string{"index"}),
		},
		{
			patterns: []string{"/_flush", "/{index}/_flush"},
			handlers: methods{
				"GET":  {anyUser, withStore((*call).refresh)},
				"POST": {anyUser, withStore((*call).refresh)},
			},
			params: slices.Concat(indexParams, []string{"index", "force", "wait_if_ongoing"}),
		},
		{
			patterns: []string{"/_forcemerge", "/{index}/_forcemerge"},
			handlers: methods{"POST": {anyUser, withStore((*call).refresh)}},
			params:   slices.Concat(indexParams, []string{"index", "flush", "max_num_segments", "only_expunge_deletes"}),
			skipped: []unsimulatedParam{
				{name: "primary_only", unless: []string{"false"}},
				{name: "wait_for_completion", unless: []string{"true", ""}},
			},
		},
	}
}

// aliasAPIs returns the routes of index aliases.
func aliasAPIs() []api {
	return []api{
		{
			patterns:     []string{"/_alias", "/{index}/_alias"},
			handlers:     methods{"GET": {anyUser, (*call).getAliases}},
			params:       metadataParams,
			listsIndices: true,
			noteOnWrite:  aliasInBody,
		},
		{
			patterns: []string{"/_aliases"},
			handlers: methods{
				"GET":  {anyUser, (*call).getAliases},
				"POST": {anyUser, (*call).changeAliases},
			},
			params:       metadataParams,
			listsIndices: true,
		},
		{
			patterns: []string{"/_alias/{name}"},
			handlers: methods{
				"GET":  {anyUser, (*call).getAliases},
				"HEAD": {anyUser, (*call).getAliases},
			},
			params:       metadataParams,
			listsIndices: true,
			noteOnWrite:  aliasInBody,
		},
		{
			patterns: []string{"/{index}/_alias/{name}"},
			handlers: methods{
				"GET":    {anyUser, (*call).getAliases},
				"HEAD":   {anyUser, (*call).getAliases},
				"PUT":    {anyUser, (*call).changeAlias},
				"POST":   {anyUser, (*call).changeAlias},
				"DELETE": {anyUser, (*call).changeAlias},
			},
			params:       metadataParams,
			listsIndices: true,
		},
		{
			patterns: []string{"/{index}/_aliases/{name}"},
			handlers: methods{
				"PUT":    {anyUser, (*call).changeAlias},
				"POST":   {anyUser, (*call).changeAlias},
				"DELETE": {anyUser, (*call).changeAlias},
			},
			params: changeParams,
		},
	}
}

// templateAPIs returns the routes of templates and pipelines, which are accepted but not stored.
func templateAPIs() []api {
	return []api{
		{
			patterns: []string{"/_index_template/{name}"},
			handlers: acceptWithoutStoring("index template"),
			params:   slices.Concat(changeParams, []string{"create"}),
			inert:    templateParams,
			reserved: []string{"_simulate"},
		},
		{
			patterns: []string{"/_component_template/{name}"},
			handlers: acceptWithoutStoring("component template"),
			params:   slices.Concat(changeParams, []string{"create"}),
			inert:    templateParams,
		},
		{
			patterns: []string{"/_template/{name}"},
			handlers: acceptWithoutStoring("template"),
			params:   slices.Concat(changeParams, []string{"create"}),
			inert:    templateParams,
		},
		{
			patterns: []string{"/_ingest/pipeline/{name}"},
			handlers: acceptWithoutStoring("pipeline"),
			params:   changeParams,
			reserved: []string{"_simulate"},
		},
	}
}
