package main

import (
	"context"
	_ "embed"
	"errors"
	"flag"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/sim/internal/opensearch"
	"github.com/wlmsim/wlmsim/sim/internal/sizing/importer"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

//go:embed log4j2.properties
var loggingConfig []byte

const scenarioText = `
cluster:
  managers: 1
  data: 3
  workers: 13
  indices:
    logs-2026.03.16: {shards: 2, replicas: 1, takes: {mean: 80ms}}
    logs-2026.03.17: {shards: 2, replicas: 1, takes: {mean: 80ms}}
    orders-v2: {shards: 3, takes: {mean: 80ms}}
load:
  week: {index: logs-*, rate: 4/s, for: %[1]v, size: 0, via: data}
  today: {index: logs-2026.03.17, rate: 8/s, for: %[1]v, size: 0, via: data}
  shop: {index: orders-v2, rate: 4/s, for: %[1]v, size: 0, via: data}
`

func main() {
	length := flag.Duration("for", time.Minute, "duration of the load")
	flag.Parse()
	if err := run(context.Background(), flag.Arg(0), *length); err != nil {
		fmt.Fprintln(os.Stderr, "realimport:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, jars string, length time.Duration) error {
	dir, err := os.MkdirTemp("", "wlmsim-slowlog-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)

	config, log := filepath.Join(dir, "log4j2.properties"), filepath.Join(dir, "slow.log")
	if err := os.WriteFile(config, loggingConfig, 0o666); err != nil {
		return err
	}
	if err := os.Setenv("LOG4J_CONFIGURATION_FILE", config); err != nil {
		return err
	}
	if err := os.Setenv("WLMSIM_SLOW_LOG", log); err != nil {
		return err
	}

	seen, played, err := watchUnderLoad(ctx, jars, length)
	if err != nil {
		return err
	}

	requests, err := importer.ReadLogs([]string{log}, importer.LogOptions{Users: 40})
	if err != nil {
		return err
	}
	if requests.Len() != played.Searches.Served {
		return fmt.Errorf("%d searches were served, but the slow log has %d", played.Searches.Served, requests.Len())
	}

	fmt.Printf("clients saw %d searches with a median latency of %.0f ms\n",
		played.Searches.Served, played.Searches.Latency.P50)
	countersErr := verify("counters", seen.Draft(40, true))
	slowLogErr := verify("slow log", requests.Replay(seen, "requests.csv"))
	return errors.Join(countersErr, slowLogErr)
}

func watchUnderLoad(
	ctx context.Context, jars string, length time.Duration,
) (seen *importer.Cluster, played *result.Result, err error) {
	f, err := scenario.Parse("slowlog", fmt.Appendf(nil, scenarioText, length))
	if err != nil {
		return nil, nil, err
	}
	f = f.Filled()
	jvm, err := opensearch.Launch(ctx, jars)
	if err != nil {
		return nil, nil, err
	}
	defer jvm.Stop()
	c, err := jvm.StartFor(ctx, f)
	if err != nil {
		return nil, nil, err
	}
	defer c.Stop(ctx)

	if _, err := c.Do(ctx, "m1", http.MethodPut, "/orders-v2/_alias/orders", ""); err != nil {
		return nil, nil, err
	}
	const logEverySearch = `{"transient": {"cluster.search.request.slowlog.threshold.trace": "0ms"}}`
	if _, err := c.Do(ctx, "m1", http.MethodPut, "/_cluster/settings", logEverySearch); err != nil {
		return nil, nil, err
	}
	f.Load[len(f.Load)-1].Index = "orders"

	var watching sync.WaitGroup
	var watchErr error
	watching.Go(func() {
		seen, watchErr = importer.Watch(ctx, importer.Login{URL: c.URLs["m1"]}, length, func(time.Duration) {})
	})
	played, err = c.Play(ctx, f, world.Options{})
	watching.Wait()
	return seen, played, errors.Join(err, watchErr)
}

func verify(source string, d *importer.Draft) error {
	if err := d.Verify(); err != nil {
		return err
	}
	fmt.Printf("\nimported from the %s\n", source)
	d.Report(os.Stdout)
	if len(d.File.Imported.Warnings) > 0 {
		return fmt.Errorf("the import from the %s has warnings", source)
	}
	return nil
}
