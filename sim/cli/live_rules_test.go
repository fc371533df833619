package cli

import (
	"encoding/json/v2"
	"fmt"
	"net/http"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/live/control"
	"github.com/wlmsim/wlmsim/sim/internal/player/load"
)

// createRule creates a rule with the given attribute, as JSON, and returns its ID.
func (r *recorded) createRule(groupID, attribute string) string {
	body := fmt.Sprintf(`{"description": "d", "workload_group": %q, %s}`, groupID, attribute)
	reply := r.client.DoAt(r.t.Context(), r.Nodes[1].URL, load.Message{Method: http.MethodPut, Path: "/_rules/workload_group", Body: body})
	var rule struct {
		ID string `json:"id"`
	}
	require.NoError(r.t, json.Unmarshal([]byte(reply.Body), &rule), "%s", reply.Body)
	return rule.ID
}

// awaitRules waits until every node has refreshed its rules from its current state.
func (r *recorded) awaitRules() {
	for _, n := range r.Nodes {
		r.await(func(*control.Status) bool {
			reply := r.client.DoAt(r.t.Context(), n.URL, load.Message{Method: http.MethodGet, Path: "/_wlmsim/state"})
			var state struct {
				Version      uint64 `json:"version"`
				RulesVersion uint64 `json:"rules_version"`
			}
			require.NoError(r.t, json.Unmarshal([]byte(reply.Body), &state))
			return state.RulesVersion >= state.Version
		})
	}
}

func TestBurstAndRecordingShowADisabledRule(t *testing.T) {
	r := startRecorded(t)
	group := r.limit("g", "1")
	r.createRule(group, `"principal": {"username": ["alice"]}`)
	sibling := r.createRule(group, `"principal": {"username": ["bob"]}`)
	r.awaitRules()
	r.change(http.MethodDelete, "/_rules/workload_group/"+sibling, "")
	r.awaitRules()

	code, out, errs := r.try("burst --user alice")
	require.Zero(t, code, errs)
	require.Contains(t, out, `searches ran in the default group, although the rules say group "g"`)
	require.Contains(t, out, "changing or deleting one rule of a group has disabled another")

	require.Contains(t, r.finish(), "delete_rule: rule")
	replay := r.run(0)
	require.Positive(t, replay.Searches.Served)
	require.Equal(t, replay.Searches.Sent, replay.Searches.Served)
}

func TestRecordingKeepsTheIDsThatDecideBetweenRules(t *testing.T) {
	r := startRecorded(t)
	var ids []string
	for i, pattern := range []string{"logs", "shop", "*"} {
		ids = append(ids, r.limit(fmt.Sprint("g", i), "5"))
		r.createRule(ids[i], fmt.Sprintf(`"index_pattern": [%q]`, pattern))
	}
	r.awaitRules()
	m := searchTaking("1ms", "")
	m.User = "alice"
	r.expect(http.StatusOK, 1, m)

	text := r.finish()
	for _, id := range ids {
		require.Contains(t, text, id)
	}
}

func TestImportOfAnIdleClusterStillChecksItsRules(t *testing.T) {
	r := startRecorded(t)
	group := r.limit("g", "1")
	r.createRule(group, `"principal": {"username": ["alice"]}`)
	r.createRule(group, `"index_pattern": ["logs"]`)

	code, _, errs := command("import", r.Nodes[1].URL, "--for=1s", "-o", filepath.Join(t.TempDir(), "idle.yaml"))
	require.Equal(t, 3, code, errs)
	require.Regexp(t, `(?s)warning .*"g".*advice .*received no searches`, errs)
}
