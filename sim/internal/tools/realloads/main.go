package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/sim/internal/opensearch"
	"github.com/wlmsim/wlmsim/sim/internal/sizing/fastmodel"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// setup is a cluster and the rates, in searches per second, at which it is measured.
type setup struct {
	name, cluster, load string
	rates               []int
	shortRates          []int // the subset for -short
}

var setups = []setup{
	{
		"baseline",
		`workers: 4, queue: 20, indices: {logs: {shards: 3, takes: {mean: 50ms}}}`,
		"size: 0",
		[]int{30, 60, 70, 80, 90, 120},
		[]int{30, 60, 80, 120},
	},
	{
		"10 hits",
		`workers: 4, queue: 20, indices: {logs: {shards: 3, takes: {mean: 50ms}}}`,
		"size: 10",
		[]int{30, 60, 70, 80, 100, 120},
		[]int{80},
	},
	{
		"1 replica",
		`workers: 4, queue: 20, indices: {logs: {shards: 3, replicas: 1, takes: {mean: 50ms}}}`,
		"size: 0",
		[]int{30, 60, 70, 80, 100, 120},
		[]int{80},
	},
	{
		"6 shards, 8 threads",
		`workers: 8, queue: 50, indices: {logs: {shards: 6, takes: {mean: 40ms}}}`,
		"size: 0",
		[]int{30, 60, 90, 100, 110, 140},
		[]int{110},
	},
	{
		"12 shards, 1 replica, 10 hits, 2 processors",
		`processors: 2, queue: 30, indices: {logs: {shards: 12, replicas: 1, takes: {mean: 30ms}}}`,
		"size: 10",
		[]int{20, 40},
		[]int{40},
	},
	{
		"30 shards, 8 processors",
		`processors: 8, queue: 60, indices: {logs: {shards: 30, takes: {p50: 40ms, p99: 200ms}}}`,
		"size: 0",
		[]int{15, 35},
		[]int{15, 35},
	},
	{
		"canceled after 200 ms",
		`workers: 4, queue: 20, indices: {logs: {shards: 3, takes: {mean: 50ms}}}, ` +
			`settings: {search.cancel_after_time_interval: 200ms}`,
		"size: 0",
		[]int{30, 80},
		[]int{80},
	},
	{
		"150 ms timeout",
		`workers: 4, queue: 20, indices: {logs: {shards: 3, takes: {mean: 50ms}}}`,
		"size: 0, timeout: 150ms",
		[]int{30, 80},
		[]int{80},
	},
}

func (s *setup) file(rate int, length time.Duration) (*scenario.File, error) {
	text := fmt.Sprintf("cluster: {managers: 1, data: 3, latency: 100us..300us, %s}\n"+
		"load: {all: {rate: %d/s, for: %v, via: [d1, d2, d3], %s}}\n",
		s.cluster, rate, length, s.load)
	return scenario.Parse(s.name, []byte(text))
}

func main() {
	runs := flag.Int("runs", 5, "number of real runs per rate")
	length := flag.Duration("for", 20*time.Second, "duration of each run")
	picture := flag.String("picture", "", "write a chart of the first setup to this SVG file")
	only := flag.String("only", "", "measure only the setups whose name contains this text")
	short := flag.Bool("short", false, "measure only the rates in docs/real.md, in about half the time")
	flag.Parse()
	setups := slices.DeleteFunc(slices.Clone(setups), func(s setup) bool { return !strings.Contains(s.name, *only) })
	if *short {
		for i := range setups {
			setups[i].rates = setups[i].shortRates
		}
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	err := measure(ctx, setups, flag.Arg(0), *runs, *length, *picture)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func measure(ctx context.Context, setups []setup, dir string, runs int, length time.Duration, picture string) error {
	// Turn the optimizing compiler on. The loads warm up first, and without it each shard takes measurably longer.
	jvm, err := opensearch.Launch(ctx, dir, "-XX:TieredStopAtLevel=4")
	if err != nil {
		return err
	}
	defer jvm.Stop()

	fmt.Println("| Setup | Searches/s | Median (ms) | p90 (ms) | Failed (%) | Partial (%) |")
	fmt.Println("|---|--:|--:|--:|--:|--:|")
	total := &score{}
	for i, s := range setups {
		panels, err := s.measure(ctx, total, jvm, runs, length)
		if err == nil && i == 0 && picture != "" {
			err = writePicture(picture, panels)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
	}
	fmt.Printf("\n%d of %d simulated values are within tolerance.\n", total.figures-total.missed, total.figures)
	return nil
}

func (s *setup) measure(ctx context.Context, total *score, jvm *opensearch.JVM, runs int, length time.Duration) ([]panel, error) {
	panels := []panel{{title: "Median latency", unit: " ms"}, {title: "Rejected searches", unit: "%"}}
	first, err := s.file(slices.Max(s.rates), length)
	if err != nil {
		return nil, err
	}
	c, err := jvm.StartFor(ctx, first.Filled())
	if err != nil {
		return nil, err
	}
	defer c.Stop(ctx)

	for range 3 { // Warm up, so that the JVM has compiled its hot code.
		if _, err := c.Play(ctx, first.Filled(), world.Options{}); err != nil {
			return nil, err
		}
	}

	for _, rate := range s.rates {
		f, err := s.file(rate, length)
		if err != nil {
			return nil, err
		}

		var measured, simulated []result.Searches
		for seed := range uint64(runs) {
			r, err := c.Play(ctx, f.Filled(), world.Options{Seed: &seed})
			if err != nil {
				return nil, err
			}
			measured = append(measured, r.Loads["all"])
		}

		index := f.Cluster.Indices["logs"]
		for i := range 10 * runs {
			// Reuse the seeds of the real runs, so that the searches arrive at the same times. Rename the index
			// each time: the service times also depend on its name, so the runs of one seed still differ.
			f.Cluster.Indices = map[string]scenario.Index{fmt.Sprint("logs", i): index}
			r, err := fastmodel.Run(f, uint64(i%runs))
			if err != nil {
				return nil, err
			}
			simulated = append(simulated, r.Loads["all"])
		}

		cells := []string{s.name, fmt.Sprint(rate)}
		for i, figure := range figures {
			at, cell := total.compare(&figure, measured, simulated)
			at.rate = rate
			cells = append(cells, cell)
			if i%2 == 0 {
				panels[i/2].points = append(panels[i/2].points, at)
			}
		}
		fmt.Println("| " + strings.Join(cells, " | ") + " |")
	}
	return panels, nil
}
