package main

import (
	"encoding/json"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// replay runs a recorded file with its output in the new directory out, and counts the outcomes of its searches.
func replay(binary, path, out string, flags ...string) (_ counts, passed bool, err error) {
	var report struct {
		Results []struct {
			Searches map[string]any
			Names    map[string]string
		}
	}
	_, exitErr := exec.Command(binary, append([]string{"run", path, "--out", out}, flags...)...).Output()
	results, err := filepath.Glob(filepath.Join(out, "*", "result.json"))
	if err != nil || len(results) != 1 {
		return nil, false, errors.Join(errors.New("wlmsim run gave no result"), exitErr, err)
	}
	text, err := os.ReadFile(results[0])
	if err != nil {
		return nil, false, err
	}
	if err := json.Unmarshal(text, &report); err != nil || len(report.Results) != 1 {
		return nil, false, errors.Join(errors.New("read the result of wlmsim run"), err)
	}
	result := report.Results[0]

	replayed, err := count429s(filepath.Join(filepath.Dir(results[0]), "history.jsonl"), result.Names)
	if err != nil {
		return nil, false, err
	}
	for _, name := range []string{served, partial, gaveUp, failed} {
		n, _ := result.Searches[name].(float64) // A count of 0 may be absent.
		replayed[outcome{name: name}] = int(n)
	}
	return replayed, exitErr == nil, nil
}

// count429s reads a run's history, since its result does not count the 429s by user. names translates the history's
// hashes of users.
func count429s(path string, names map[string]string) (counts, error) {
	history, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer history.Close()

	all, ifThrottled := counts{}, map[string]outcome{} // ifThrottled is by search.
	for events := json.NewDecoder(history); ; {
		var e struct {
			Kind, Search, Detail string
			Status               int
		}
		if err := events.Decode(&e); errors.Is(err, io.EOF) {
			return all, nil
		} else if err != nil {
			return nil, err
		}

		switch user := ifThrottled[e.Search].user; {
		case e.Kind == "request.sent":
			hash, _, _ := strings.Cut(e.Detail, "/")
			ifThrottled[e.Search] = throttled(names[hash], nodeLimit)
		case e.Kind == "wlm.shared_answered" && e.Detail == "full":
			ifThrottled[e.Search] = throttled(user, sharedLimit)
		case e.Kind == "wlm.shared_answered" && e.Detail != "granted":
			ifThrottled[e.Search] = throttled(user, ownerUnavailable)
		case e.Kind == "request.answered" && e.Status == 429:
			all[ifThrottled[e.Search]]++
		}
	}
}
