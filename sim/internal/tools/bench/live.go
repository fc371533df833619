package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"os/signal"
	"strings"
	"time"
)

const (
	liveSearches = 100_000
	searchPath   = "/bench/_search?size=0"
)

var (
	createIndex = exchange{
		"PUT /bench",
		`{"settings":{"number_of_shards":6,"number_of_replicas":0}}`,
		`"acknowledged":true`,
	}
	search = exchange{"POST " + searchPath, `{"query":{"match_all":{}}}`, `"successful":6`}
)

// liveCluster is the output of `wlmsim up --format json`.
type liveCluster struct{ Nodes []liveNode }

type liveNode struct{ HTTP string }

func upCommand(binary string) *exec.Cmd {
	return untunedCommand(binary, "up", "--http", "127.0.0.1:0", "--format", "json", "--exit-with-parent")
}

func measureLive(binary string) (cost, error) {
	searchAll := func(nodes []liveNode) error { return search.repeat(nodes, liveSearches) }
	return measureServer(upCommand(binary), &createIndex, searchAll)
}

// measureCeiling records the binary's response to a search, and measures a bare net/http server that only returns
// that response. The result is an upper bound for the speed of the live workload.
func measureCeiling(binary string) (cost, error) {
	var body []byte
	_, err := measureServer(upCommand(binary), &createIndex, func(nodes []liveNode) error {
		searchURL := "http://" + nodes[0].HTTP + searchPath
		response, err := http.Post(searchURL, "application/json", strings.NewReader(search.body))
		if err != nil {
			return err
		}
		defer response.Body.Close()
		body, err = io.ReadAll(response.Body)
		return err
	})
	if err != nil {
		return cost{}, err
	}
	self, err := os.Executable()
	if err != nil {
		return cost{}, err
	}
	searchAll := func(nodes []liveNode) error { return search.repeat(nodes, liveSearches) }
	return measureServer(untunedCommand(self, "-bare", string(body)), nil, searchAll)
}

// serveBare returns body for every request, until an interrupt or the timeout of a live workload.
func serveBare(body string) {
	// Handle SIGINT explicitly. A shell's background job starts with that signal ignored, so the signal would not
	// end the process by default.
	interrupted := make(chan os.Signal, 1)
	signal.Notify(interrupted, os.Interrupt)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body) // Errors are ignored here, because the client reports them.
		w.Header().Set("Content-Type", "application/json; charset=UTF-8")
		_, _ = io.WriteString(w, body)
	}))
	_ = json.NewEncoder(os.Stdout).Encode(liveCluster{[]liveNode{{server.Listener.Addr().String()}}})
	select {
	case <-interrupted:
	case <-time.After(liveTimeout):
	}
}

// measureServer starts a server, sends it setup if that is not nil, and calls load. The wall
// time is that of load; CPU time and memory are those of the server, without the client.
func measureServer(server *exec.Cmd, setup *exchange, load func([]liveNode) error) (cost, error) {
	var log bytes.Buffer
	server.Stderr = &log
	description, err := server.StdoutPipe()
	if err != nil {
		return cost{}, err
	}
	if err := server.Start(); err != nil {
		return cost{}, err
	}
	took, err := timeLoad(description, setup, load)
	if server.Process.Signal(os.Interrupt) != nil {
		_ = server.Process.Kill() // it has ended already, or this is Windows
	}
	_ = server.Wait() // The exit code does not matter, since the responses were checked.
	if err != nil {
		return cost{}, fmt.Errorf("%w\n%s", err, &log)
	}
	return costOf(server, took), nil
}

func timeLoad(description io.Reader, setup *exchange, load func([]liveNode) error) (time.Duration, error) {
	var cluster liveCluster
	if err := json.NewDecoder(description).Decode(&cluster); err != nil {
		return 0, fmt.Errorf("read the cluster's description: %w", err)
	}
	if setup != nil {
		if err := setup.repeat(cluster.Nodes, 1); err != nil {
			return 0, err
		}
	}
	start := time.Now()
	err := load(cluster.Nodes)
	return time.Since(start), err
}
