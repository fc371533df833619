package check_test

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
)

func TestResultEqualsItsCopyThroughJSON(t *testing.T) {
	odd := []string{"slow-one", "", "a, b", "\"\\\n\x00é"}
	require.Equal(t, odd, check.ListOf(odd...).Items())
	for _, sent := range []check.Result{
		{},
		{At: check.Time{Valid: true}},
		{At: check.Time{Elapsed: 24*time.Hour + 1, Valid: true}, Summary: "s", KnownBugs: check.ListOf("a", "b")},
		{Kind: check.Never, Responses: check.ListOf(odd...), Values: check.ListOf("")},
	} {
		text, err := json.Marshal(sent)
		require.NoError(t, err)
		var received check.Result
		require.NoError(t, json.Unmarshal(text, &received))
		require.True(t, sent == received, "%s gives %+v", text, received)
	}
}

func TestResultWithoutAKindTakesItFromItsName(t *testing.T) {
	for _, row := range []struct {
		result check.Result
		want   check.Kind
	}{
		{check.Result{Name: "never a == 429"}, check.Never},
		{check.Result{Name: "breaks settles"}, check.Breaks},
		{check.Result{Name: "settles"}, ""},
		{check.Result{Name: "any wording", Kind: check.Fails}, check.Fails},
	} {
		require.Equal(t, row.want, row.result.EffectiveKind(), row.result.Name)
		require.Equal(t, row.want != "", row.result.FromScenario(), row.result.Name)
	}
}
