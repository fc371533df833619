package demo

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRunFailsIfNothingIsThrottled(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"m1": {}}`)
	}))
	defer server.Close()
	err := Run(t.Context(), server.URL, io.Discard, io.Discard)
	require.ErrorContains(t, err, "map[200:25]")
	require.ErrorContains(t, err, "total_throttled is 0, want 15")
}

func TestRunSaysWhyThereWasNoResponse(t *testing.T) {
	for _, breaks := range []string{"/_wlm/workload_group", "/_search"} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if strings.HasSuffix(r.URL.Path, breaks) {
				w.Header().Set("Content-Length", "1000")
			}
			fmt.Fprint(w, `{"m1": {}}`)
		}))
		defer server.Close()
		require.ErrorIs(t, Run(t.Context(), server.URL, io.Discard, io.Discard), io.ErrUnexpectedEOF, breaks)
	}
}
