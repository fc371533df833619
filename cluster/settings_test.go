package cluster_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
)

func TestHugeIntervalIsVeryLong(t *testing.T) {
	longest := time.Duration(1 << 62).Truncate(time.Millisecond)
	for value, want := range map[string]time.Duration{
		"1500":                1500 * time.Millisecond,
		"9223372036855":       longest, // This is the lowest value that overflows.
		"18446744073710":      longest, // This would overflow to less than a millisecond.
		"9223372036854775807": longest,
	} {
		set := map[string]*string{cluster.SettingRuleRefresh: &value, cluster.SettingEnforcementInterval: &value}
		change := cluster.SettingsChange{Persistent: set}
		require.NoError(t, change.Validate(false))
		stored, err := cluster.Apply(cluster.Empty(), &cluster.PutSettings{SettingsChange: change})
		require.NoError(t, err)
		require.Equal(t, want, stored.RuleRefresh(), value)
		require.Equal(t, want, stored.EnforcementInterval(), value)
		require.Equal(t, value, stored.Settings().Get(cluster.SettingRuleRefresh))
	}
}

func TestInvalidSettingsHaveOpenSearchsErrors(t *testing.T) {
	rows := []struct{ key, value, message string }{
		{"wlm.workload_group.mod", "enabled", "persistent setting [wlm.workload_group.mod], not recognized"},
		{cluster.SettingMode, "on", "on is an invalid WlmMode"},
		{cluster.SettingDuressStreak, "2", "Failed to parse value [2] for setting [wlm.workload_group.duress_streak] must be >= 3"},
		{cluster.SettingDuressStreak, "%key", "Failed to parse value [%key] for setting [wlm.workload_group.duress_streak]"},
		{cluster.SettingEnforcementInterval, "999", "Failed to parse value [999] for setting [wlm.workload_group.enforcement_interval] must be >= 1000"},
		{cluster.SettingCPURejection, "0.91", "wlm.workload_group.node.cpu_rejection_threshold value cannot be greater than 0.9 as it can result in a node drop"},
		{cluster.SettingMemoryRejection, "NaN", "Failed to parse value [NaN] for setting [wlm.workload_group.node.memory_rejection_threshold]"},
		{cluster.SettingCPUCancellation, "0.96", "wlm.workload_group.node.cpu_cancellation_threshold value cannot be greater than 0.95 as it can result in a node drop"},
		{cluster.SettingMemoryCancellation, "1", "wlm.workload_group.node.memory_cancellation_threshold value cannot be greater than 0.95 as it can result in a node drop"},
		{cluster.SettingMaxGroups, "0", "node.workload_group.max_count should be in range [1-100]."},
		{cluster.SettingMaxGroups, "101", "node.workload_group.max_count should be in range [1-100]."},
		{cluster.SettingRuleRefresh, "999", "Failed to parse value [999] for setting [wlm.rule.sync_refresh_interval_ms] must be >= 1000"},
		{cluster.SettingMaxRules, "9", "Failed to parse value [9] for setting [wlm.autotagging.max_rules] must be >= 10"},
		{cluster.SettingPublishTimeout, "30", "failed to parse setting [cluster.publish.timeout] with value [30] as a time value: unit is missing or unrecognized"},
		{cluster.SettingAllowPartialResults, "TRUE", "Failed to parse value [TRUE] as only [true] or [false] are allowed."},
	}

	for _, row := range rows {
		t.Run(row.key+"="+row.value, func(t *testing.T) {
			change := cluster.SettingsChange{Persistent: map[string]*string{row.key: &row.value}}

			err := (&cluster.PutSettings{SettingsChange: change}).Validate()
			require.EqualError(t, err, row.message)
			kind := cluster.IllegalArgument
			if strings.HasSuffix(row.message, "not recognized") {
				kind = cluster.InvalidSetting
			}
			require.Equal(t, kind, cluster.KindOf(err))

			// Apply stores it, but the default applies.
			stored, err := cluster.Apply(cluster.Empty(), &cluster.PutSettings{SettingsChange: change})
			if row.key == cluster.SettingCPURejection { // Apply compares it with the cancellation threshold
				require.EqualError(t, err, "wlm.workload_group.node.cpu_cancellation_threshold value should not be less than wlm.workload_group.node.cpu_rejection_threshold")
				return
			}
			require.NoError(t, err)
			require.Equal(t, row.value, stored.Settings().Get(row.key))
			require.Equal(t, cluster.Empty().Mode(), stored.Mode())
			require.Equal(t, cluster.Empty().PublishTimeout(), stored.PublishTimeout())
			require.Equal(t, cluster.Empty().RuleRefresh(), stored.RuleRefresh())
			require.Equal(t, cluster.Empty().AllowPartialResults(), stored.AllowPartialResults())
		})
	}

	static := cluster.SettingsChange{Transient: map[string]*string{cluster.SettingRuleRefresh: new("1000")}}
	require.NoError(t, static.Validate(false))
	require.EqualError(t, static.Validate(true), "transient setting [wlm.rule.sync_refresh_interval_ms], not dynamically updateable")

	for key, known := range cluster.KnownSettings() {
		ok := cluster.SettingsChange{Persistent: map[string]*string{key: &known.Default}}
		require.NoError(t, ok.Validate(false), "the default of %s is valid", key)
		require.Equal(t, known.Default, cluster.Settings{}.Get(key))
		require.Equal(t, known.Dynamic, ok.Validate(true) == nil)
	}
}

func TestACancellationThresholdMustNotBeBelowTheRejectionOne(t *testing.T) {
	low := cluster.SettingsChange{Persistent: map[string]*string{cluster.SettingCPUCancellation: new("0.7")}}
	_, err := cluster.Apply(cluster.Empty(), &cluster.PutSettings{SettingsChange: low})
	require.EqualError(t, err, "wlm.workload_group.node.cpu_cancellation_threshold value should not be less than wlm.workload_group.node.cpu_rejection_threshold")

	low.Persistent[cluster.SettingCPURejection] = new("0.7")
	apply(t, cluster.Empty(), &cluster.PutSettings{SettingsChange: low})
}

func TestTransientSettingsTakePrecedence(t *testing.T) {
	put := func(persistent, transient *string) *cluster.PutSettings {
		return &cluster.PutSettings{
			Persistent: map[string]*string{cluster.SettingMode: persistent}, Transient: map[string]*string{cluster.SettingMode: transient},
		}
	}
	s := cluster.Empty()
	require.Equal(t, cluster.MonitorOnly, s.Mode())

	s = apply(t, s, put(new("enabled"), new("disabled")))
	require.Equal(t, cluster.Disabled, s.Mode())

	s = apply(t, s, put(new("enabled"), nil))
	require.Equal(t, cluster.Enabled, s.Mode())

	s = apply(t, s, put(nil, nil))
	require.Equal(t, cluster.MonitorOnly, s.Mode())
	require.Equal(t, cluster.Settings{}, s.Settings())

	require.True(t, cluster.SettingsChange{}.Empty())
	require.False(t, put(nil, nil).Empty())
}

func TestParseTime(t *testing.T) {
	valid := []struct {
		text string
		want time.Duration
	}{
		{"-1", -1},
		{"-1ms", -1},
		{"-1s", time.Nanosecond},
		{"-1nanos", time.Nanosecond},
		{"0", 0},
		{"0s", 0},
		{"5nanos", 5},
		{"7micros", 7 * time.Microsecond},
		{"20ms", 20 * time.Millisecond},
		{"30s", 30 * time.Second},
		{"1m", time.Minute},
		{"2h", 2 * time.Hour},
		{"3d", 72 * time.Hour},
		{"4611686018427387904nanos", 1 << 62},
	}

	for _, row := range valid {
		t.Run(row.text, func(t *testing.T) {
			got, err := cluster.ParseTime(row.text)
			require.NoError(t, err)
			require.Equal(t, row.want, got)
		})
	}

	invalid := []struct {
		texts []string
		why   string
	}{
		{[]string{"", "5", "s", "-2", "5 s", "5S", "5w", "5nano", "msms"}, "unit is missing or unrecognized"},
		{[]string{"1.5s"}, "fractional time values are not supported"},
		{[]string{"-5s"}, "negative durations are not supported"},
		{[]string{"9223372036854775808ms", "99999999999d"}, "the maximum is 146 years"},
	}

	for _, row := range invalid {
		t.Run(row.why, func(t *testing.T) {
			for _, text := range row.texts {
				_, err := cluster.ParseTime(text)
				require.EqualError(t, err, row.why, text)
			}
		})
	}
}

func TestOnlyTheLimitsOfASearchTakeMinusOneWithAUnit(t *testing.T) {
	validate := func(key string) error {
		change := cluster.SettingsChange{Persistent: map[string]*string{key: new("-1s")}}
		return (&cluster.PutSettings{SettingsChange: change}).Validate()
	}
	require.NoError(t, validate(cluster.SettingCancelAfter))
	require.ErrorContains(t, validate(cluster.SettingMaxKeepAlive), "negative durations are not supported")
}
