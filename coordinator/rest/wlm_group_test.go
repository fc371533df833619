package rest_test

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/coordinator/rest"
	"github.com/wlmsim/wlmsim/wlm"
)

func TestManagerTimeoutOfAGroupUpdateFollowsItsSwitch(t *testing.T) {
	for _, row := range []struct {
		value  wlm.ManagerTimeout
		status int
	}{{wlm.TimeoutAccepted, http.StatusOK}, {wlm.TimeoutInvalid, http.StatusBadRequest}} {
		w := newWorld(t, func(c *rest.Config) { c.Switches.ManagerTimeout = row.value })
		w.cluster.apply(t, &cluster.CreateGroup{Group: cluster.Group{ID: "g", Name: "g"}})
		const path = "/_wlm/workload_group/g?cluster_manager_timeout=1m"
		require.Equal(t, row.status, w.do(http.MethodPut, path, "{}").Code, row.value)
		require.Equal(t, http.StatusOK, w.do(http.MethodDelete, path, "").Code, row.value)
	}
}

func TestNullForAnUnknownGroupSettingIsInvalid(t *testing.T) {
	r := newWorld(t).do(http.MethodPut, "/_wlm/workload_group/g", `{"settings":{"timeout":null}}`)
	require.Equal(t, "Unknown WLM setting: timeout", reason(t, r))
}

func TestClusterSettingsThatWereReadCanBeSentBack(t *testing.T) {
	w := newWorld(t)
	static := cluster.SettingsChange{Persistent: map[string]*string{cluster.SettingRuleRefresh: new("1000")}}
	w.cluster.apply(t, &cluster.PutSettings{SettingsChange: static})

	read := w.do(http.MethodGet, "/_cluster/settings", "").Body.String()
	require.Equal(t, http.StatusOK, w.do(http.MethodPut, "/_cluster/settings", read).Code, read)
	withDefaults := w.do(http.MethodGet, "/_cluster/settings?include_defaults&flat_settings", "").Body.String()
	require.Contains(t, withDefaults, `"`+cluster.SettingRuleRefresh+`":"1000"`)
}
