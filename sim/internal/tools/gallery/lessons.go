package main

// A lesson is a run or an exploration, and what a visitor learns from its page.
type lesson struct{ title, text, command string }

// lessons are in the order of the index. To add a lesson, add it here.
var lessons = []lesson{
	{
		"Without a limit, one user slows everyone down",
		"A noisy user overloads the cluster for five seconds. A quiet user's searches queue up, and many are rejected.",
		"run scenarios/load/without-a-limit-everybody-waits.yaml",
	},
	{
		"A per-user limit contains a noisy neighbor",
		"The same load, with each user limited to three concurrent searches per node. The excess is throttled.",
		"run scenarios/load/a-noisy-neighbour-stays-outside.yaml",
	},
	{
		"Without jitter, clients retry in lockstep",
		"Two bursts have the same retry budget. With jitter, the burst gets through; without it, many clients run out of attempts.",
		"run scenarios/load/a-retry-storm-with-jitter.yaml",
	},
	{
		"A skewed load balancer wastes permits",
		"The load and the per-node limit are the same, but sending most searches to one node throttles far more of them.",
		"run scenarios/load/a-skewed-balancer-wastes-the-limit.yaml",
	},
	{
		"A new group can throttle before it has counters",
		"A search throttled during this registration lag is counted against the default group. Fixed before OpenSearch 3.10.",
		"explore scenarios/explore/the-registration-lag.yaml --set switches.missing_counters=default_group",
	},
	{
		"Two searches race for one permit, and both lose",
		"Each sees the other's increment before it is rolled back, so both get a 429. Fixed before OpenSearch 3.10.",
		"explore scenarios/explore/exact-permits-refuse-nobody-needlessly.yaml --set switches.acquire=rollback",
	},
	{
		"A comma in a username merges two users",
		"Principals were joined with commas, so a crafted username could consume bob's permits. Fixed before OpenSearch 3.10.",
		"explore scenarios/explore/names-with-a-comma-stay-apart.yaml --set switches.principal_join=comma",
	},
	{
		"A partitioned minority keeps the old limit",
		"A new limit reaches only the leader's side of a partition. The other nodes enforce the old one until it heals.",
		"run scenarios/partition/a-minority-keeps-the-old-limit.yaml",
	},
	{
		"A rolling restart throttles users below their limit",
		"When a node stops, searches whose shared bucket it owned get a 429, even under light load.",
		"run scenarios/3.10/a-rolling-restart-refuses-while-there-is-room.yaml",
	},
	{
		"A slow network causes a 429 on an idle cluster",
		"The shared bucket's owner takes over 200 ms to respond, so the search is throttled.",
		"run scenarios/3.10/a-late-answer-is-a-refusal.yaml",
	},
}
