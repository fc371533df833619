package report_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/report"
	"github.com/wlmsim/wlmsim/sim/result"
)

func TestHeadlineKeepsALongPathWhole(t *testing.T) {
	for length := 60; length <= 80; length++ {
		r := &result.Result{File: strings.Repeat("x", length), Verdict: check.Passed}
		var text strings.Builder
		require.NoError(t, report.Write(&text, "text", []*result.Result{r}, report.Options{Width: 80}))
		require.Contains(t, text.String(), r.File)
		require.NotRegexp(t, `.{81}`, text.String())
	}
}
