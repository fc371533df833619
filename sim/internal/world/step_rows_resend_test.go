package world_test

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

func rowsText(r *result.Result) (text string) {
	for _, row := range r.StepRows {
		text += row.Action + ": " + strings.Join(row.Results, " | ") + "\n"
	}
	return text
}

func resendFile(t *testing.T, name string) string {
	text, err := os.ReadFile("testdata/resend/" + name + ".yaml")
	require.NoError(t, err)
	return string(text)
}

func TestRowSaysHowOftenAWriteWasSent(t *testing.T) {
	testenv.Slow(t)
	for name, want := range map[string]string{
		"deletion-gets-404": `delete_group g via d1: 404 after \S+; sent twice, .*the first copy may have taken effect; No Work`,
		"two-leaders-die":   `put_group g node_limit=1 via d1: 200 after \S+; sent 3 times`,
		"in-flight":         `(?s)put_group .*sent twice.*put_settings .*sent twice.*get_groups "seen": 200 after \S+; groups found`,
		// The second copy finds no leader, and so is never sent.
		"guard-still-unknown": `put_group g node_limit=1 via d1: 503 after \S+; outcome unknown`,
	} {
		require.Regexp(t, want, rowsText(run(t, resendFile(t, name))), name)
	}
}

func TestWarningSaysThatAFailedDeletionWasSentTwice(t *testing.T) {
	testenv.Slow(t)
	r := run(t, strings.Replace(resendFile(t, "deletion-gets-404"), ", expect: 404", "", 1))
	require.Len(t, r.Warnings, 1)
	require.Regexp(t, `status 404, .*sent twice.*the first copy may have taken effect`, r.Warnings[0].Message)
}

// The deletion may get either status, since a busy machine can delay its commit until the crash.
func TestLiveRowSaysThatAWriteWasSentTwice(t *testing.T) {
	testenv.Slow(t)
	f, err := scenario.Parse("test.yaml", []byte(`
cluster: {failure_detection: opensearch, managers: 1, data: 2}
groups: {g: {}}
steps:
  - {at: 0s, delay: applier.received, node: d2, for: 4s}
  - {at: 100ms, delete_group: g, via: d1, expect: 'status in [200, 404]'}
  - {at: 3s, crash: m1, for: 100ms}`))
	require.NoError(t, err)
	r, err := world.RunLive(t.Context(), f, world.Options{})
	require.NoError(t, err)
	require.Regexp(t, `delete_group g via d1: (200|404) after \S+; sent twice`, rowsText(r))
}
