package cli

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/goccy/go-yaml"
	"github.com/spf13/cobra"

	"github.com/wlmsim/wlmsim/internal/safetext"
	"github.com/wlmsim/wlmsim/scenarios"
	"github.com/wlmsim/wlmsim/sim/result"
)

// examplesDir is the directory to which the help texts and the manual assume that `wlmsim examples`
// has written the example scenarios.
const examplesDir = "scenarios"

// firstExamples is printed after the list of examples on a terminal, where only the end of the long list stays
// visible. scenarios/README.md begins with the same files.
const firstExamples = `
Start with these six, in order. "wlmsim examples scenarios" writes them out.
  1. throttle/each-user-has-a-bucket.yaml
  2. lag/the-limit-holds-before-the-counters-exist.yaml
  3. explore/the-registration-lag.yaml
  4. partition/a-minority-keeps-the-old-limit.yaml
  5. load/a-noisy-neighbour-stays-outside.yaml
  6. 3.11/searches-wait-in-a-queue.yaml
`

func newExamples(s streams) *cobra.Command {
	return &cobra.Command{
		Use:   "examples [DIR]",
		Short: "List the built-in example scenarios, or write them to a directory",
		Long: `List the example scenarios that are built into wlmsim, with their descriptions. With DIR, write
them to that directory instead. An existing file is never overwritten. If an existing file differs from the
built-in example, wlmsim says so.`,
		Example: `  # List the examples that mention a lag
  wlmsim examples | grep lag

  # Write the examples to ./scenarios, where the help pages and the manual expect them
  wlmsim examples scenarios`,
		Args: atMostOne("directory"),
		RunE: func(_ *cobra.Command, args []string) error {
			if len(args) == 0 {
				return listExamples(s.out)
			}
			if err := os.MkdirAll(args[0], 0o777); err != nil {
				return usageError{fmt.Errorf("%q: want a writable directory: %w", args[0], err)}
			}
			return writeExamples(s.err, args[0])
		},
	}
}

// eachExample visits the embedded files in lexical order.
func eachExample(visit func(name string, text []byte) error) error {
	return fs.WalkDir(scenarios.FS(), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		text, err := fs.ReadFile(scenarios.FS(), name)
		if err != nil {
			return err
		}
		return visit(name, text)
	})
}

func listExamples(w io.Writer) error {
	// Unless the output is a terminal, each example takes one line, so that grep can filter the list.
	onTerminal := terminalWidth(w) > 0
	separator := "\t"
	if onTerminal {
		separator = "\n    "
	}
	err := eachExample(func(name string, text []byte) error {
		if path.Ext(name) != ".yaml" {
			return nil
		}
		var file struct{ About string }
		if err := yaml.Unmarshal(text, &file); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		_, err := fmt.Fprintln(w, name+separator+strings.Join(strings.Fields(file.About), " "))
		return err
	})
	if err != nil || !onTerminal {
		return err
	}
	_, err = io.WriteString(w, firstExamples)
	return err
}

func writeExamples(notes io.Writer, dir string) error {
	written, total := 0, 0
	err := eachExample(func(name string, text []byte) error {
		total++
		created, err := writeExample(notes, filepath.Join(dir, name), text)
		if created {
			written++
		}
		return err
	})
	if err != nil {
		return err
	}

	first := filepath.ToSlash(filepath.Join(dir, "throttle", "each-user-has-a-bucket.yaml"))
	existed := ""
	if written < total {
		existed = fmt.Sprintf(" (%d already there)", total-written)
	}
	safetext.Printf(notes, "wrote %d of %d examples to %s%s; next: %s\n",
		written, total, dir, existed, result.Command("run", first))
	return nil
}

// writeExample writes the text of an example to target, unless that file exists. If the existing file
// has another text, a note says so.
func writeExample(notes io.Writer, target string, text []byte) (created bool, err error) {
	existing, err := os.ReadFile(target)
	if errors.Is(err, fs.ErrNotExist) {
		if err := os.MkdirAll(filepath.Dir(target), 0o777); err != nil {
			return false, err
		}
		return true, createText(target, text)
	}
	if err == nil && !bytes.Equal(existing, text) {
		safetext.Printf(notes, "kept %s, which differs from the built-in example\n", target)
	}
	return false, err
}

// exampleHint takes a path that does not exist. If the path looks like a built-in example or a
// directory of examples, it returns a hint to run `wlmsim examples`. Otherwise it returns "".
func exampleHint(missing string) string {
	missing = filepath.Clean(missing)
	base, parent := filepath.Base(missing), filepath.Dir(missing)
	hint := func(dir string) string { return "it is built in: " + result.Command("examples", dir) + " writes it" }
	if base == examplesDir {
		return hint(missing)
	}
	// Glob fails only for a malformed pattern.
	names, _ := fs.Glob(scenarios.FS(), "*/*")
	for _, name := range names {
		topic, file := path.Dir(name), path.Base(name)
		switch {
		case base == topic && filepath.Base(parent) == examplesDir:
			return hint(parent)
		case base == file && filepath.Base(parent) == topic && parent != topic:
			return hint(filepath.Dir(parent))
		case base == file || base+".yaml" == file:
			return hint(examplesDir) + " as " + filepath.Join(examplesDir, name)
		}
	}
	return ""
}
