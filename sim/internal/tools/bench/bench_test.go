package main

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTableHasMediansWithRangesAndNoFailedWorkload(t *testing.T) {
	samples := map[string][]cost{"old": {{8, 6, 30}, {80, 90, 10}, {10, 5, 20}}, "new": {{1, 1, 7}, {2, 3, 7}, {5, 5, 7}}}
	works := workload{"works", 80, func(binary string) (cost, error) {
		next := samples[binary][0]
		samples[binary] = samples[binary][1:]
		return next, nil
	}}
	fails := workload{"fails", 1, func(string) (cost, error) { return cost{}, errors.New("exit 2") }}
	var out strings.Builder
	require.EqualError(t, compare(&out, []workload{fails, works}, [2]string{"old", "new"}, 3), "fails, with old: exit 2")
	_, rows, _ := strings.Cut(out.String(), "\n")
	require.Equal(t, strings.Fields(`works baseline 10.00 (8.00-80.00) 6.00 (5.00-90.00) 20 (10-30) 8 (1-10)
		current 2.00 (1.00-5.00) 3.00 (1.00-5.00) 7 (7-7) 40 (16-80) 8.00 (2.00-40.00)`), strings.Fields(rows))
}

func TestClientSendsEveryRequestAndChecksResponses(t *testing.T) {
	var requests atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		requests.Add(1)
		_, _ = io.WriteString(w, `"successful":5`)
	}))
	defer server.Close()
	nodes := []liveNode{{server.Listener.Addr().String()}}
	require.NoError(t, exchange{"POST /", "{}", `"successful":5`}.repeat(nodes, 200))
	require.EqualValues(t, 200, requests.Load())
	require.ErrorContains(t, exchange{"POST /", "{}", `"successful":6`}.repeat(nodes, 1), `want 200 with "successful":6`)
}

func TestWorkloadFailsIfItsOutputDoesNotMatch(t *testing.T) {
	for _, c := range []struct {
		command command
		fails   bool
	}{
		{command{args: []string{"input"}, want: `^7 searches`}, false},
		{command{args: []string{"input"}, want: `^8 searches`}, true},
		{command{args: []string{"/dev/null"}, want: `^7 searches`, wantIn: "input"}, false},
		{command{args: []string{"input"}, wantIn: "missing"}, true},
	} {
		_, err := onFile("input", "7 searches", c.command)("cat")
		require.Equal(t, c.fails, err != nil, "%v: %v", c.command, err)
	}
}
