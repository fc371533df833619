package main

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"log"
	"maps"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/wlmsim/wlmsim/sim/internal/opensearch"
	"github.com/wlmsim/wlmsim/sim/internal/report"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// startSeconds is roughly how long a cluster takes to start and stop. It serves only to balance the jobs.
const startSeconds = 4

// heavyRate is the number of requests per second from which an example needs the machine for itself.
const heavyRate = 100

// maxDefaultJobs bounds the memory, since each job has a Java process of up to 2.5 GiB.
const maxDefaultJobs = 6

func main() {
	log.SetFlags(0)
	jobs := flag.Int("jobs", min(3*runtime.NumCPU(), maxDefaultJobs), "number of examples that play at once")
	reportPath := flag.String("report", os.DevNull, "write the results, side by side, to this file")
	flag.Parse()
	if flag.NArg() != 3 || *jobs < 1 {
		log.Fatal("usage: realscenarios [-jobs N] [-report FILE] WLMSIM JARS DIRECTORY")
	}

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	err := run(ctx, command{wlmsim: flag.Arg(0), jars: flag.Arg(1)}, flag.Arg(2), *jobs, *reportPath)
	stop()
	if err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context, c command, dir string, jobs int, reportPath string) error {
	began := time.Now()
	known, err := readKnown()
	if err != nil {
		return err
	}
	build, err := opensearch.Open(c.jars)
	if err != nil {
		return err
	}
	paths, total, err := playableIn(dir, build)
	if err != nil {
		return err
	}
	simulated, err := c.run(ctx, paths)
	if err != nil {
		return err
	}
	var pending, heavy []*result.Result
	for _, r := range simulated {
		if float64(r.Searches.Sent+r.Searches.Retried429) > heavyRate*r.SimulatedSeconds {
			heavy = append(heavy, r)
		} else {
			pending = append(pending, r)
		}
	}

	var all []pair
	played := map[string]pair{} // the last try of each example
	for round, jobs := range []int{jobs, (jobs + 1) / 2, 1, 1} {
		if round == 2 {
			pending = append(pending, heavy...)
		}
		if len(pending) == 0 {
			continue
		}
		log.Printf("after %v: playing %d examples, %d at once", time.Since(began).Round(time.Second), len(pending), jobs)
		pairs, err := c.playAll(ctx, balance(pending, jobs))
		if err != nil {
			return err
		}
		pending = nil
		for _, p := range pairs {
			played[p.real.File] = p
			if known.judge(p) == inconclusive {
				log.Printf("  inconclusive: %s: %s", p.real.File, p.real.Summary)
				pending = append(pending, p.simulated)
			}
		}
		all = append(all, pairs...)
		if err := writeReport(reportPath, all); err != nil {
			return err
		}
	}

	var pairs []pair
	for _, path := range slices.Sorted(maps.Keys(played)) {
		pairs = append(pairs, played[path])
	}
	fmt.Printf("%d of %d examples can play on OpenSearch %s; that took %v\n",
		len(pairs), total, build.Version, time.Since(began).Round(time.Second))
	return known.summarize(os.Stdout, pairs)
}

// playableIn returns the scenario files below dir that a build can play, and the number of all scenario files there.
func playableIn(dir string, build *opensearch.Build) (paths []string, total int, err error) {
	err = filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(path) != ".yaml" {
			return err
		}
		f, err := scenario.Read(path)
		if err != nil {
			return err
		}
		total++
		if build.Playable(f) == nil {
			paths = append(paths, path)
		}
		return nil
	})
	if err == nil && paths == nil {
		err = fmt.Errorf("no scenario in %s can play", dir)
	}
	return paths, total, err
}

// balance splits the files of simulated runs into at most jobs lists that take about equally long.
func balance(simulated []*result.Result, jobs int) [][]string {
	longestFirst := slices.SortedStableFunc(slices.Values(simulated), func(a, b *result.Result) int {
		return cmp.Compare(b.SimulatedSeconds, a.SimulatedSeconds)
	})
	lists := make([][]string, min(jobs, len(simulated)))
	seconds := make([]float64, len(lists))
	for _, r := range longestFirst {
		i := slices.Index(seconds, slices.Min(seconds))
		lists[i] = append(lists[i], r.File)
		seconds[i] += startSeconds + r.SimulatedSeconds
	}
	// Short files need the most CPU time, for starting their clusters. So half of the jobs play those first.
	for i := 1; i < len(lists); i += 2 {
		slices.Reverse(lists[i])
	}
	return lists
}

func writeReport(path string, pairs []pair) error {
	var text bytes.Buffer
	for _, p := range pairs {
		if err := report.Beside(&text, p.simulated, p.real, report.Options{}); err != nil {
			return err
		}
		text.WriteByte('\n')
	}
	return os.WriteFile(path, text.Bytes(), 0o666)
}

// command runs "wlmsim run".
type command struct{ wlmsim, jars string }

// pair has the two results of one example.
type pair struct{ simulated, real *result.Result }

// playAll plays each list of files in a process of its own, all at once.
func (c command) playAll(ctx context.Context, lists [][]string) (pairs []pair, err error) {
	results, errs := make([][]*result.Result, len(lists)), make([]error, len(lists))
	var running sync.WaitGroup
	for i, paths := range lists {
		running.Go(func() { results[i], errs[i] = c.run(ctx, paths, "--opensearch", c.jars) })
	}
	running.Wait()
	if err := errors.Join(errs...); err != nil {
		return nil, err
	}
	for both := range slices.Chunk(slices.Concat(results...), 2) {
		pairs = append(pairs, pair{both[0], both[1]})
	}
	return pairs, nil
}

// run returns the results of some files, whatever their verdicts. It fails if a file has none.
func (c command) run(ctx context.Context, paths []string, flags ...string) ([]*result.Result, error) {
	process := exec.CommandContext(ctx, c.wlmsim, slices.Concat([]string{"run", "--format", "json"}, flags, paths)...)
	var stderr bytes.Buffer
	process.Stderr, process.SysProcAttr = &stderr, ownSession()
	stdout, runErr := process.Output() // A failed or inconclusive run is an error here too.
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}

	results, err := report.Read(bytes.NewReader(stdout))
	for _, path := range paths {
		if !slices.ContainsFunc(results, func(r *result.Result) bool { return r.File == path }) {
			return nil, fmt.Errorf("no result for %s: %w\n%s", path, errors.Join(runErr, err), &stderr)
		}
	}
	return results, nil
}
