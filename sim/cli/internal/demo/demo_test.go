package demo

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/fstest"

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

func TestShowLagFailsOnWrongValues(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == holdPath {
			fmt.Fprint(w, `{"parked": [{"group": "g"}]}`)
			return
		}
		fmt.Fprint(w, `{"m1": {"workload_groups": {"g": {"total_throttled": 7}}}}`)
	}))
	defer server.Close()
	var out strings.Builder
	err := ShowLag(t.Context(), server.URL, &out)
	require.ErrorContains(t, err, "map[200:3]")
	require.ErrorContains(t, err, "total_throttled is 7, want 0")
	require.Regexp(t, `in the lag\D+3\D+3\D+0\D+7`, out.String())
	require.NotContains(t, out.String(), "the limit already holds")
}

func TestShowReviewFailsIfTheBugsDoNotOccur(t *testing.T) {
	const harmless = "cluster: {managers: 1, data: 1}\nsteps: [{at: 0s, search: second}]"
	examples := fstest.MapFS{}
	for _, b := range reviewedBugs() {
		examples[b.example] = &fstest.MapFile{Data: []byte(harmless)}
	}
	var out strings.Builder
	err := ShowReview(t.Context(), examples, &out)
	for path := range examples {
		require.ErrorContains(t, err, path)
	}
	require.Regexp(t, `counters change\D+200\D+200`, out.String())
}
