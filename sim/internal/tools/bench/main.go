package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"text/tabwriter"
)

func main() {
	rounds := flag.Int("rounds", 3, "measurements of each workload on each binary")
	only := flag.String("only", "", "measure only the workloads whose name contains this text")
	bare := flag.String("bare", "", "instead of measuring, serve this response body; the workload \"ceiling\" uses it")
	flag.Parse()
	if *bare != "" {
		serveBare(*bare)
		return
	}
	chosen := slices.DeleteFunc(workloads(), func(w workload) bool { return !strings.Contains(w.name, *only) })
	if flag.NArg() != 2 || *rounds < 1 || len(chosen) == 0 {
		fmt.Fprintln(os.Stderr,
			"usage: bench [-rounds 1 or more] [-only idle|load|live|steps|validate|lost|seeds|explore|indices|size|output] BASELINE CURRENT")
		os.Exit(2)
	}
	if err := compare(os.Stdout, chosen, [2]string(flag.Args()), *rounds); err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
}

// cost is what one measurement of a workload took.
type cost struct {
	wall, cpu float64 // in seconds
	memory    float64 // the peak resident memory in MB, or NaN if unknown
}

// compare prints two rows for each workload. A workload that fails gets no rows, and its error is returned at the
// end.
func compare(out io.Writer, all []workload, binaries [2]string, rounds int) error {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintf(table, "median (range) of %d rounds\t\tseconds\tCPU seconds\tpeak MB\tper second\tspeedup\n", rounds)
	var errs []error
	for _, w := range all {
		fmt.Fprintln(os.Stderr, "measuring", w.name)
		baseline, current, err := alternate(w, binaries, rounds)
		if err != nil {
			errs = append(errs, err)
			continue
		}
		var speedups []float64
		for round := range rounds {
			speedups = append(speedups, baseline[round].wall/current[round].wall)
		}
		fmt.Fprintf(table, "%s\tbaseline\t%s\t\n", w.name, columns(baseline, w.items))
		fmt.Fprintf(table, "\tcurrent\t%s\t%s\n", columns(current, w.items), summary(speedups, 2))
	}
	return errors.Join(append(errs, table.Flush())...)
}

// alternate measures the binaries in turn, so that both are affected if the machine is slow for a while.
func alternate(w workload, binaries [2]string, rounds int) (baseline, current []cost, err error) {
	var samples [2][]cost
	for range rounds {
		for i, binary := range binaries {
			sample, err := w.measure(binary)
			if err != nil {
				return nil, nil, fmt.Errorf("%s, with %s: %w", w.name, binary, err)
			}
			samples[i] = append(samples[i], sample)
		}
	}
	return samples[0], samples[1], nil
}

func columns(samples []cost, items int) string {
	var wall, cpu, memory, rate []float64
	for _, s := range samples {
		wall = append(wall, s.wall)
		cpu = append(cpu, s.cpu)
		memory = append(memory, s.memory)
		rate = append(rate, float64(items)/s.wall)
	}
	return strings.Join([]string{summary(wall, 2), summary(cpu, 2), summary(memory, 0), summary(rate, 0)}, "\t")
}

// summary formats the median and the range of values.
func summary(values []float64, decimals int) string {
	slices.Sort(values)
	median := (values[(len(values)-1)/2] + values[len(values)/2]) / 2
	return fmt.Sprintf("%.*f (%.*f-%.*f)", decimals, median, decimals, values[0], decimals, values[len(values)-1])
}
