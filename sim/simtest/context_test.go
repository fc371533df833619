package simtest_test

import (
	"context"
	"net/http"
	"os"
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/simtest"
)

func searchWithContext(ctx context.Context, t *testing.T, c *simtest.Cluster) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, c.URL("d1")+"/logs/_search", nil)
	require.NoError(t, err)
	response, err := c.Client().Do(request)
	require.NoError(t, err)
	defer response.Body.Close()
	require.Equal(t, http.StatusOK, response.StatusCode)
}

// Users search for the message, so the documentation must follow if Go rewords it.
func TestDocumentationQuotesGosMessageForTheTestsContext(t *testing.T) {
	if inChildProcess() {
		simtest.Run(t, simtest.Options{Scenario: small}, func(c *simtest.Cluster) { searchWithContext(t.Context(), t, c) })
		return
	}
	out := outputOfChildProcess(t)
	message := regexp.MustCompile(`fatal error: .*`).FindString(out)
	require.NotEmpty(t, message, out)
	for _, path := range []string{"run.go", "../../docs/troubleshooting.md"} {
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		require.Contains(t, string(text), message, path)
	}
}

func TestAdvisedContextWorksInParallelSubtests(t *testing.T) {
	for _, name := range []string{"a", "b"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			simtest.Run(t, simtest.Options{Scenario: small}, func(c *simtest.Cluster) {
				ctx, cancel := context.WithTimeout(c.Context(), time.Minute)
				defer cancel()
				searchWithContext(ctx, t, c)
			})
		})
	}
}
