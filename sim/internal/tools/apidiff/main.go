package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
)

func main() {
	write := flag.Bool("write", false, "write the baseline instead of comparing with it")
	latest := flag.String("latest", "", "also list the additions since this one of the baselines")
	flag.Parse()
	if err := run(os.Stdout, *write, *latest, flag.Args()); err != nil {
		fmt.Fprintln(os.Stderr, "apidiff:", err)
		os.Exit(1)
	}
}

func run(out io.Writer, write bool, latest string, args []string) error {
	if len(args) < 2 {
		return errors.New("usage: apidiff [-write | -latest BASELINE] MODULE_DIR BASELINE")
	}
	if write {
		return writeBaseline(args[0], args[1])
	}
	if latest != "" && !slices.Contains(args[1:], latest) {
		return fmt.Errorf("-latest %s: want one of the baselines %v", latest, args[1:])
	}
	for _, baseline := range args[1:] {
		changes, added, err := compare(args[0], baseline)
		if err != nil {
			return err
		}
		if len(changes) > 0 {
			return fmt.Errorf("incompatible with %s; keep the old names, and add new ones beside them:\n  %s",
				baseline, strings.Join(changes, "\n  "))
		}
		fmt.Fprintln(out, "compatible with", baseline)
		if baseline == latest && len(added) > 0 {
			fmt.Fprintf(out,
				"added since then, and promised from the next release on; unexport what no user needs:\n  %s\n",
				strings.Join(added, "\n  "))
		}
	}
	return nil
}
