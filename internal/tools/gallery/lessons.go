package main

// A lesson is a run or an exploration, and what a visitor learns from its page.
type lesson struct{ title, text, command string }

// lessons are in the order of the index. A new one is a line here.
var lessons = []lesson{
	{"Without a limit, one user makes everybody wait", "A noisy user sends too much for five seconds. The searches of a quiet one wait behind, and many fail.", "run scenarios/load/without-a-limit-everybody-waits.yaml"},
	{"With a limit for each user, nobody else notices", "The same load, but each user may have three searches at a time on a node. The rest get 429.", "run scenarios/load/a-noisy-neighbour-stays-outside.yaml"},
	{"Clients that wait equally long come back together", "Two bursts with equally many attempts. Only the one with random waits (jitter) gets all of its searches through.", "run scenarios/load/a-retry-storm-with-jitter.yaml"},
	{"One busy node refuses while others have room", "Each node counts for itself. The same load and the same limit, but most searches go to one node.", "run scenarios/load/a-skewed-balancer-wastes-the-limit.yaml"},
	{"A new limit is in force before it can be counted", "The registration lag: a search that arrives in between is refused, and counted on another group. Fixed before the release.", "explore scenarios/explore/the-registration-lag.yaml --set switches.missing_counters=default_group"},
	{"Two searches refuse each other, and nobody gets in", "There is room for one. Each counts the other's attempt, and both get 429. Fixed before the release.", "explore scenarios/explore/exact-permits-refuse-nobody-needlessly.yaml --set switches.acquire=rollback"},
	{"A comma in a name makes two users one", "Names were joined by commas, so bob shares his limit with whoever chooses the right name. Fixed before the release.", "explore scenarios/explore/names-with-a-comma-stay-apart.yaml --set switches.principal_join=comma"},
	{"A part of the cluster keeps the old limit", "While the network is cut, a new limit reaches only the nodes on the leader's side. The others refuse by the old one.", "run scenarios/partition/a-minority-keeps-the-old-limit.yaml"},
	{"A rolling restart refuses searches that have room", "When a node stops, searches whose shared limit it kept get 429, although hardly anything runs.", "run scenarios/3.10/a-rolling-restart-refuses-while-there-is-room.yaml"},
	{"A slow network is answered with 429", "Nothing else runs. The node that keeps the shared limit answers too late, and that counts as a refusal.", "run scenarios/3.10/a-late-answer-is-a-refusal.yaml"},
}
