package scenariov1

// These tables list the keys of a version 1 file, and how each key is translated. The keys of steps
// are in actions.go.
var (
	fileForm = form{keys: same("seed").with(keys{
		"version":  {required: true, rewrite: checkVersion},
		"name":     {prose: true, rewrite: keepText},
		"about":    {prose: true, rewrite: keepText},
		"profile":  {rewrite: renameProfile},
		"switches": anyMapping,
		"cluster":  {keys: clusterKeys},
		"users":    {entries: &form{keys: keys{"roles": {inline: true, items: &form{}}}, rewrite: listRoles}},
		"groups":   {items: &form{keys: groupKeys}, rewrite: keyByName},
		"rules":    {items: &form{keys: ruleKeys}, rewrite: keyRules},
		"load":     {items: &form{keys: loadKeys, rewrite: requestNoHits}, rewrite: keyByName},
		"steps":    {items: &form{keys: stepKeys}},
		"expect":   expressions,
		"breaks":   anyList,
		"under": {entries: &form{keys: keys{
			"breaks":  anyList,
			"expect":  expressions,
			"forbid":  expressions,
			"require": expressions,
		}}},
		"explore": {keys: exploreKeys},
	})}

	clusterKeys = same("managers", "data", "storage", "workers", "queue").with(keys{
		"settings": anyMapping,
		"delays":   anyMapping,
		"network":  {inline: true, keys: networkKeys},
		"indices":  {entries: &form{keys: indexKeys}},
	})
	networkKeys = same("latency", "loss", "duplicate", "reorder")
	indexKeys   = keys{"shards": {}, "service_time": serviceTime}
	serviceTime = form{as: "takes", orScalar: true, keys: keys{
		"exponential": {inline: true, keys: keys{"mean": required}},
		"lognormal":   {inline: true, keys: keys{"p50": required, "p99": required}},
		"pareto":      {inline: true, keys: keys{"min": required, "alpha": required}},
	}}

	groupKeys = keys{
		"name":            required,
		"resiliency_mode": {},
		"resource_limits": anyMapping,
		"settings":        anyMapping,
		"throttling": {
			inline:  true,
			keys:    keys{"attribute": {as: "by"}, "node_limit": {}},
			rewrite: clearEmptyThrottling,
		},
	}
	ruleKeys = keys{
		"name":               {},
		"workload_group":     {as: "group", required: true},
		"index_pattern":      {as: "indices"},
		"principal.username": {as: "users"},
		"principal.role":     {as: "roles"},
	}

	loadKeys = same("user", "group", "index", "via", "from", "for", "timeout", "allow_partial", "cancel_after").with(keys{
		"name":         required,
		"service_time": serviceTime,
		"arrive": {inline: true, required: true, rewrite: checkArrival, keys: same("think", "trace").with(keys{
			"poisson":  {as: "rate"},
			"constant": {as: "every", rewrite: rateToInterval},
			"burst":    {inline: true, keys: keys{"size": {as: "burst", required: true}, "every": required}},
			"closed":   {as: "clients"},
		})},
		"retry": {keys: keys{
			"on":       {as: "statuses", required: true},
			"attempts": required,
			"backoff":  {inline: true, keys: same("factor", "max", "jitter").with(keys{"initial": {as: "wait"}})},
		}},
	})

	exploreKeys = same("node", "together").with(keys{
		"before":  actionList,
		"actors":  {required: true, entries: &actionList},
		"observe": {required: true, entries: expressions.items},
		"forbid":  expressions,
		"require": expressions,
	})
	actionList = form{items: &form{keys: actionKeys}}

	expressions = form{items: &form{rewrite: rewriteExpression}}
	required    = form{required: true}
	anyList     = form{items: &form{}}
	anyMapping  = form{entries: &form{}}
)
