package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// finding says whether an experiment's recorded file reproduced it.
type finding string

const (
	reproduced    finding = "reproduced"
	notReproduced finding = "not reproduced"
	falseClaim    finding = "FALSE CLAIM"
	broken        finding = "error"
)

// measure records and replays one experiment, and prints a line about it.
func measure(o options, seed uint64) finding {
	path := filepath.Join(o.dir, fmt.Sprint(seed, ".yaml"))
	found := broken
	var replayed counts
	seen, err := record(o, seed, path)
	if err == nil {
		found, replayed, err = judge(o, path, seen)
	}
	if err != nil {
		fmt.Printf("seed %d: %s: %v\n", seed, broken, err)
		return broken
	}
	fmt.Printf("seed %d: %s; clients %v, replay %v\n", seed, found, seen, replayed)
	return found
}

// judge checks whether a recorded file is right to say that it reproduces the experiment. It runs the file, and
// compares the counts with those that the clients saw. It reads the claim from the file's "# Reproduced" comment,
// as a user does, because that comment is what is being tested.
func judge(o options, path string, seen counts) (finding, counts, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return broken, nil, err
	}
	replayed, passed, err := runFile(o.binary, path)
	if err != nil || !bytes.Contains(text, []byte("\n# Reproduced")) {
		return notReproduced, replayed, err
	}

	percent := 0
	if bytes.Contains(text, []byte("\n# Reproduced within 5%")) {
		percent = 5
	}
	for name, n := range replayed {
		difference := max(n-seen[name], seen[name]-n)
		if !passed || 100*difference > percent*seen[name] {
			return falseClaim, replayed, nil
		}
	}
	return reproduced, replayed, nil
}

func runFile(binary, path string) (_ counts, passed bool, err error) {
	var report struct {
		Results []struct {
			Searches map[string]any
		}
	}
	output, exitErr := exec.Command(binary, "run", "--format=json", path).Output()
	if err := json.Unmarshal(output, &report); err != nil || len(report.Results) != 1 {
		return nil, false, errors.Join(errors.New("wlmsim run gave no result"), exitErr, err)
	}

	replayed := counts{}
	for _, name := range []string{served, partial, refused, gaveUp, failed} {
		n, _ := report.Results[0].Searches[name].(float64) // A count of 0 may be absent.
		replayed[name] = int(n)
	}
	return replayed, exitErr == nil, nil
}
