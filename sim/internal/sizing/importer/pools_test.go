package importer_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/searchlog"
)

const poolHeader = "timestamp,duration,user,index,node\n"

// pool returns the starts of workers that each send one search after another, as a random user to a random
// index and node.
func pool(workers, users, indices, nodes int) string {
	var log strings.Builder
	random := rand.New(rand.NewPCG(uint64(workers), 2))
	for range workers {
		for at := random.IntN(300); at < 20_000; {
			took := 1 + int(300*random.ExpFloat64())
			fmt.Fprintf(&log, "%dms,%dms,user%d,%s,n%d\n",
				at, took, random.IntN(users), []string{"logs", "shop"}[random.IntN(indices)], random.IntN(nodes))
			at += took + 1 + random.IntN(4)
		}
	}
	return log.String()
}

func TestSteadyPoolLeavesNoDoubtAboutEnds(t *testing.T) {
	for _, test := range []struct {
		name                  string
		users, indices, nodes int
	}{
		{"on one node", 1, 1, 1},
		{"on three nodes", 1, 1, 3},
		{"for two users", 2, 1, 1},
		{"in two groups", 1, 2, 1},
		{"all of these", 2, 2, 3},
	} {
		for _, workers := range []int{2, 3, 5, 8, 16} {
			t.Run(fmt.Sprint(workers, " workers ", test.name), func(t *testing.T) {
				f := importFiles(t, poolHeader+pool(workers, test.users, test.indices, test.nodes))
				require.Nil(t, f.Imported)
			})
		}
	}
}

func TestPoolLeavesNoDoubtAboutTheEndsOfAnOutage(t *testing.T) {
	log := strings.ReplaceAll(poolHeader, "\n", ",status\n") + strings.ReplaceAll(pool(6, 1, 1, 1), "\n", ",200\n")
	random := rand.New(rand.NewPCG(1, 2))
	for range 6 {
		for at := 25_000; at < 28_000; {
			took := 1 + random.IntN(30)
			log += fmt.Sprintf("%dms,%dms,user0,logs,n0,502\n", at, took)
			at += took + 1
		}
	}
	require.NoError(t, readLog(t, log).Replay(nil, "").UnclearTimes)
}

func TestSteadyTrafficHidesNoBursts(t *testing.T) {
	var bursts, fixedRate string
	for burst := range 4 {
		for _, took := range []int{60, 90, 130, 180, 250, 330, 430, 560, 700, 900, 1200, 1500} {
			bursts += fmt.Sprintf("%dms,%dms,ann,logs,n0\n", 5000*burst+took, took)
		}
	}
	for i := range 200 {
		fixedRate += fmt.Sprintf("%dms,250ms,bob,logs,n0\n", 100*i)
	}
	for _, test := range []struct{ name, steady string }{
		{"a pool", pool(3, 1, 1, 1)},
		{"a fixed rate", fixedRate},
		{"a fixed rate of the same user", strings.ReplaceAll(fixedRate, "bob", "ann")},
	} {
		t.Run(test.name, func(t *testing.T) {
			require.Contains(t, refusal(t, searchlog.Options{}, poolHeader+test.steady+bursts), "--time-is end")
		})
	}
}

// Beside a busier user, the bursts of one user raise only the limit of a group that the cluster has for that user.
func TestEndsAreAlsoCheckedForTheClustersGroups(t *testing.T) {
	log := poolHeader + pool(40, 1, 1, 1)
	for burst := range 2 {
		for _, took := range []int{60, 130, 330, 700, 1500, 3200} {
			log += fmt.Sprintf("%dms,%dms,ann,logs,n0\n", 5000*burst+took, took)
		}
	}
	seen := withRules(object{"workload_group": "a", "principal": object{"username": []string{"ann"}}}).watch(t)
	require.ErrorContains(t, readLog(t, log).Replay(seen, "").UnclearTimes, "--time-is end")
}
