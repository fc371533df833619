package runner

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
)

func TestStatusLineAppearsOnlyAfterAWhile(t *testing.T) {
	for width, want := range map[int]string{0: "after 12s\n", 9: "\r\x1b[Kafter 6s\r\x1b[Kafter 12\r\x1b[K"} {
		synctest.Test(t, func(t *testing.T) {
			var out strings.Builder
			status := NewStatusLine(&out, width)
			for seconds := 0; seconds <= 12; seconds += 6 {
				status.Set("after %ds", seconds)
				time.Sleep(6 * time.Second)
			}
			status.Clear()
			status.Clear()
			require.Equal(t, want, out.String())
		})
	}
}
