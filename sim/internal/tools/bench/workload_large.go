package main

import (
	"fmt"
	"math"
	"math/rand/v2"
	"time"
)

// largeInputs returns the workloads of import, size and --out, on inputs as large as users have.
func largeInputs() []workload {
	const searches = 30_000
	days := dailyIndices(searches)
	importDays := command{args: []string{"import", "days.csv", "-o", "days.yaml"}, want: `(?s)tenantaa-2026.*tenantdv-2026`, wantIn: "days.yaml"}
	sizeDays := command{args: []string{"size", "days.yaml", "--goal", "tenantaa.throttled < 2%"}, want: `Start with node_limit \d`}
	runDays := command{args: []string{"run", "days.yaml"}, want: `requests +30000 +30000`}

	sizeWeb := command{args: []string{"size", "web.yaml", "--goal", "web.throttled < 2%"}, want: `Start with node_limit [12]\d `}
	const retry = ", retry: {attempts: 3, wait: 200ms}"
	sweep := command{want: `(?m)^50\W+25 `, args: []string{
		"size", "web.yaml", "--set", "groups.web.node_limit=5,10,15,20,25,30,35,40,45,50", "--set", "cluster.workers=10,15,20,25",
	}}
	withPage := command{args: []string{"run", "long.yaml", "--out", "out"}, want: `id="history-1"`, wantIn: "out/index.html"}

	return []workload{
		{"indices: import of 8,700", searches, onFile("days.csv", days, importDays)},
		{"indices: size of 8,700", searches, onFile("days.csv", days, importDays, sizeDays)},
		{"indices: run of 8,700", searches, onFile("days.csv", days, importDays, runDays)},
		{"size: 150 searches/s for 1m", 9000, onFile("web.yaml", webLoad(300, "1m", ""), sizeWeb)},
		{"size: the same with retry", 9000, onFile("web.yaml", webLoad(300, "1m", retry), sizeWeb)},
		{"size: 40 combinations, 3,000 users", 40, onFile("web.yaml", webLoad(3000, "30s", ""), sweep)},
		{"output: 30,000 searches without --out", searches, onScenario("run", fiveMinutes())},
		{"output: the same with --out", searches, onFile("long.yaml", fiveMinutes(), withPage)},
	}
}

// dailyIndices returns a log of 100 tenants, each of which has an index for each of 90 days. 30,000 searches name
// about 8,700 of those indices.
func dailyIndices(searches int) string {
	log := []byte("start_time,user,index,duration_ms,node\n")
	random := rand.New(rand.NewPCG(1, 0))
	today := time.Date(2026, 9, 20, 0, 0, 0, 0, time.UTC)
	at := float64(today.Unix())
	for range searches {
		at += random.ExpFloat64() / 40
		tenant, day := random.IntN(100), today.AddDate(0, 0, -random.IntN(90))
		index := fmt.Sprintf("tenant%c%c-%s", 'a'+tenant/26, 'a'+tenant%26, day.Format("2006.01.02"))
		took := 150 * math.Exp(0.9*random.NormFloat64())
		log = fmt.Appendf(log, "%.3f,u%d-%d,%s,%.0f,n%d\n", at, tenant, random.IntN(20), index, took, random.IntN(3))
	}
	return string(log)
}

func webLoad(users int, length, moreKeys string) string {
	return fmt.Sprintf(`
cluster:
  {managers: 3, data: 6, coordinators: 2, workers: 25, indices: {logs: {shards: 3, replicas: 1, takes: {p50: 60ms, p99: 500ms}}}}
groups: {web: {node_limit: none}}
load: {web: {users: %d, group: web, index: logs, rate: 150/s, for: %s%s}}`, users, length, moreKeys)
}

// fiveMinutes returns a scenario with five groups, 30,000 searches and nine crashes.
func fiveMinutes() string {
	groups, loads := "", ""
	for i := range 5 {
		groups += fmt.Sprintf("\n  g%d: {node_limit: 2, by: username}", i)
		loads += fmt.Sprintf("\n  l%d: {users: 50, group: g%[1]d, index: logs, rate: 20/s, for: 5m}", i)
	}
	return fmt.Sprintf(`
cluster: {managers: 3, data: 3, indices: {logs: {shards: 3, replicas: 1, takes: {p50: 30ms, p99: 300ms}}}}
groups:%s
load:%s
steps: [{at: 10s, crash: d2, for: 5s, every: 30s, times: 9}]
expect: [load.l0.served > 5000]`, groups, loads)
}
