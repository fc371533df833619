package node_test

import (
	"math/rand/v2"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/task"
	"github.com/wlmsim/wlmsim/coordinator/rest"
	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
	"github.com/wlmsim/wlmsim/wlm"
)

// A multi-search is cancelled after it has decided to start an item, but before the item reaches the
// node. The item has no task yet, and no invariant may report its cancellation as unexplained.
func TestItemInheritsAnEarlierCancellationOfItsMultiSearch(t *testing.T) {
	r := &race{Rand: rand.New(rand.NewPCG(0, 0)), names: sliceOf("m1"), workers: 1, queue: 1, tick: time.Second, mayFail: true}
	r.switches, _ = wlm.SwitchesOf(wlm.Profile310) // The profile exists, so this cannot fail.
	r.limits = cluster.Throttling{Attribute: cluster.ByGroup, NodeLimit: new(int64(1))}
	r.state = stateAfter(t, r.initialCommands()...)
	multiSearch := func(a *actor) {
		a.beforeSearch = func() {
			assert.Len(a.t, a.tasks(rest.TaskQuery{Cancel: true}), 1, "only the multi-search has a task")
			time.Sleep(r.tick)
		}
		request := httptest.NewRequest("POST", "/logs/_msearch", strings.NewReader("{}\n{}\n"))
		request.Header.Set("Content-Type", "application/x-ndjson")
		request.Header.Set("X-Opaque-Id", a.id)
		response := httptest.NewRecorder()
		a.ServeHTTP(response, request)
		assert.Contains(a.t, response.Body.String(), string(task.Cancelled))
	}
	r.clients = sliceOf(sliceOf(action{do: multiSearch}))
	synctest.Test(t, func(t *testing.T) { r.start(t).play() })
}
