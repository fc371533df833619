package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"runtime"
	"slices"
	"strings"
	"sync"
)

func main() {
	quick := flag.Bool("quick", false,
		"run only the check that each patch names, and fail if it no longer catches the mutant")
	seeds := flag.String("seeds", "1..400", "seeds for wlmsim fuzz")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	if err := run(ctx, *quick, *seeds, flag.Args()); err != nil {
		fmt.Fprintln(os.Stderr, err)
		stop()
		os.Exit(1)
	}
}

func run(ctx context.Context, quick bool, seeds string, names []string) error {
	isPath := func(name string) bool { return strings.HasSuffix(name, ".patch") }
	if quick && slices.ContainsFunc(names, isPath) {
		return errors.New("-quick needs the check that a regression mutant names: pass its name, or omit -quick for a path")
	}

	root, err := os.Getwd()
	if err != nil {
		return err
	}
	mutants, err := readMutants(root, names)
	if err != nil {
		return err
	}

	dir, err := os.MkdirTemp("", "mutants")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	l, err := newLab(ctx, root, dir, mutants)
	if err != nil {
		return err
	}
	l.seeds = seeds

	if quick {
		namedErr := l.confirm(ctx, mutants)
		liveErr := l.confirm(ctx, withLiveChecks(mutants))
		return errors.Join(namedErr, liveErr)
	}
	return l.compare(ctx, mutants, len(names) == 0)
}

// confirm runs the check that each patch names, several at a time.
func (l *lab) confirm(ctx context.Context, mutants []mutant) error {
	errs := make([]error, len(mutants))
	places := make(chan struct{}, runtime.GOMAXPROCS(0))
	var checks sync.WaitGroup
	for i := range mutants {
		m := &mutants[i]
		if m.caughtBy == "" {
			continue
		}
		places <- struct{}{}
		checks.Go(func() {
			defer func() { <-places }()
			found, err := l.check(ctx, m)
			if err == nil && (found == "" || found == inconclusive) {
				err = fmt.Errorf("%s is no longer caught by: %s", m.name, m.caughtBy)
			}
			errs[i] = err
			fmt.Printf("%-55s %s\n", m.name, found)
		})
	}
	checks.Wait()
	return errors.Join(errs...)
}

// compare runs all checks on each mutant, and prints which checks catch it. If all is set, it first runs them on
// the unchanged code, where they must all pass.
func (l *lab) compare(ctx context.Context, mutants []mutant, all bool) error {
	if all {
		unchanged := mutant{name: "no mutant", files: nil}
		if found, err := l.checkAll(ctx, &unchanged); err != nil || found != (findings{}) {
			return errors.Join(fmt.Errorf("the checks fail without a mutant: %v", found), err)
		}
	}
	for i := range mutants {
		m := &mutants[i]
		found, err := l.checkAll(ctx, m)
		if err != nil {
			return err
		}
		fmt.Printf("%s\n", m.name)
		for i, what := range found {
			fmt.Printf("  %-14s %s\n", columns[i], cmp.Or(what, "-"))
		}
	}
	return nil
}
