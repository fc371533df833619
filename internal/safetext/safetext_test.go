package safetext_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/safetext"
)

func TestMessageKeepsOrdinaryTextAndBothEnds(t *testing.T) {
	const ordinary = "größe.yaml:1: [::1]:9200\n\t名前"
	require.Equal(t, ordinary, safetext.Message(ordinary))
	require.Regexp(t, `^unknown key "é{1,80}\.\.\.é{1,80}": one of a, b$`, safetext.Message(`unknown key "`+strings.Repeat("é", 9999)+`": one of a, b`))
}

func FuzzMessage(f *testing.F) {
	f.Add("a\n \u00a0:::error::\x1b[31m\r\u009b ###[error]\xff")
	f.Fuzz(func(t *testing.T, text string) {
		for line := range strings.SplitSeq(safetext.Message(text), "\n") {
			require.NotRegexp(t, `^::|##\[|[\x00-\x08\x0a-\x1f\x7f-\x9f]`, strings.TrimSpace(line))
		}
	})
}
