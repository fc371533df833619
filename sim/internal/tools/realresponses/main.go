package main

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"

	"github.com/wlmsim/wlmsim/sim/internal/opensearch"
	"github.com/wlmsim/wlmsim/sim/internal/opensearch/responses"
)

const (
	recorded  = "sim/internal/opensearch/responses/testdata/answers.jsonl"
	knownFile = "sim/internal/opensearch/responses/testdata/known.txt"
)

func main() {
	record := flag.Bool("record", false, "write the real responses to "+recorded)
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	err := run(ctx, flag.Arg(0), *record)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		if errors.Is(err, opensearch.ErrNoJDK) {
			os.Exit(3)
		}
		os.Exit(1)
	}
}

func run(ctx context.Context, dir string, record bool) error {
	file, err := os.Open(recorded)
	if err != nil {
		return err
	}
	defer file.Close()
	requests, err := responses.Read(file)
	if err != nil {
		return err
	}
	known, err := os.ReadFile(knownFile)
	if err != nil {
		return err
	}

	jvm, err := opensearch.Launch(ctx, dir)
	if err != nil {
		return err
	}
	defer jvm.Stop()
	// The recorded responses have this name, and OpenSearch's default roles.
	settings := map[string]string{"cluster.name": "wlmsim", "node.roles": "cluster_manager,data,ingest,remote_cluster_client"}
	cluster, err := jvm.Start(ctx, opensearch.Config{Settings: settings})
	if err != nil {
		return err
	}
	defer cluster.Stop(ctx)
	played, err := responses.Play(ctx, cluster.URLs["m1"], requests, responses.LateCounts)
	if err != nil {
		return err
	}
	if record {
		if err := write(played); err != nil {
			return err
		}
	}

	simulated, err := responses.Simulate(ctx, requests)
	if err != nil {
		return err
	}

	found := responses.Compare(played, simulated)
	unknown, gone := responses.ReadKnown(string(known)).Check(found)
	for _, d := range unknown {
		fmt.Println(d)
	}
	for _, k := range gone {
		fmt.Printf("%s\n    no longer differs: remove it from %s\n", k, knownFile)
	}
	fmt.Printf("%d requests: %d differences, %d not listed in %s\n", len(requests), len(found), len(unknown), knownFile)
	if len(unknown)+len(gone) > 0 {
		return fmt.Errorf("fix the simulator, or list the difference in %s with its reason", knownFile)
	}
	return nil
}

func write(list []responses.Exchange) error {
	var text bytes.Buffer
	if err := responses.Write(&text, list); err != nil {
		return err
	}
	return os.WriteFile(recorded, text.Bytes(), 0o666)
}
