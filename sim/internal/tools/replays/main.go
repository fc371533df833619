package main

import (
	"flag"
	"fmt"
	"log"
	"os"
	"slices"
	"sync"
)

// options are the command's flags.
type options struct {
	binary, dir, detection string
}

func main() {
	var o options
	flag.StringVar(&o.binary, "wlmsim", "bin/wlmsim", "binary to measure")
	flag.StringVar(&o.detection, "failure-detection", "opensearch", "opensearch or fast")
	first := flag.Uint64("seed", 1, "seed of the first experiment")
	count := flag.Uint64("n", 40, "number of experiments")
	jobs := flag.Int("jobs", 4, "number of concurrent experiments")
	flag.Parse()

	var err error
	if o.dir, err = os.MkdirTemp("", "wlmsim-replays-"); err != nil {
		log.Fatal(err)
	}
	fmt.Println("the recordings and logs stay in", o.dir)

	findings := make([][]finding, *count)
	slots := make(chan struct{}, max(1, *jobs))
	var running sync.WaitGroup
	for i := range *count {
		slots <- struct{}{}
		running.Go(func() {
			defer func() { <-slots }()
			findings[i] = measure(o, *first+i)
		})
	}
	running.Wait()

	totals := map[finding]int{}
	for _, f := range slices.Concat(findings...) {
		totals[f]++
	}
	fmt.Printf("%d of %d reproduced, %d false claims, %d errors\n", totals[reproduced], *count, totals[falseClaim], totals[broken])
	for _, suffix := range []finding{"", withoutReproduction} {
		right, wrong := totals[rightPrediction+suffix], totals[wrongPrediction+suffix]
		fmt.Printf("%d of %d predictions were right%s\n", right, right+wrong, suffix)
	}
	if totals[falseClaim]+totals[broken] > 0 {
		os.Exit(1)
	}
}
