package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"
)

func main() {
	add := flag.Bool("add", false, "add what is new to the file instead of listing it")
	flag.Parse()
	if flag.NArg() != 2 {
		fmt.Fprintln(os.Stderr, "usage: apidiff [-add] MODULE_DIR API_FILE")
		os.Exit(2)
	}
	if err := run(os.Stdout, *add, flag.Arg(0), flag.Arg(1)); err != nil {
		fmt.Fprintln(os.Stderr, "apidiff:", err)
		os.Exit(1)
	}
}

func run(out io.Writer, add bool, dir, file string) error {
	released, err := readFacts(file)
	firstRelease := add && errors.Is(err, fs.ErrNotExist)
	if err != nil && !firstRelease {
		return err
	}
	current, err := loadAPI(dir)
	if err != nil {
		return err
	}
	broken, added := compare(released, current)
	if len(broken) > 0 {
		return fmt.Errorf("incompatible with %s; keep the old names, and add new ones beside them:\n  %s",
			file, strings.Join(broken, "\n  "))
	}
	if add {
		// Write all current facts, and not only the new ones. A type that has moved is recognized by the facts that
		// mention it, so those facts must be recorded with its new name too.
		return writeFacts(file, append(released, current.facts...))
	}
	fmt.Fprintln(out, "compatible with", file)
	if len(added) > 0 {
		fmt.Fprintf(out, "new, and promised from the next release on; unexport what no user needs:\n  %s\n",
			strings.Join(sortedLines(added), "\n  "))
	}
	return nil
}
