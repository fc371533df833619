package rollingindex_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/wlmsim/wlmsim/internal/rollingindex"
)

func TestPatternAvoidsOtherNames(t *testing.T) {
	for _, row := range []struct{ index, others, want string }{
		{"logs-2026.03.17", "shop-1", "logs-*"},
		{"logs-2026.03.17", "logs logs-app-1", "logs-2*"},
		{"logs-2026.03.17", "logs-2-eu-1 logs-app-1", "logs-20*"},
		{"logs-app-1", "logs-1", "logs-app-*"},
		{"logs-2", "logs-2-eu-1", "logs-2"},
		{"logs-2026.*", "logs-app-*", "logs-2*"},
		{"logs-*", "logs-app-1", "logs-*"},
		{"logs", "logs-app-1", "logs"},
	} {
		assert.Equal(t, row.want, rollingindex.PatternAvoiding(row.index, strings.Fields(row.others)), "%s beside %s", row.index, row.others)
	}
}

func TestCoveredPatternsAreDropped(t *testing.T) {
	got := rollingindex.WithoutCovered(strings.Fields("logs-2* logs-* logs logs-1 shop logs-*"))
	assert.Equal(t, strings.Fields("logs logs-* shop"), got)
}
