package cli

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/sim/internal/values"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// readCompared is [readFiles] for `run`, whose --set can list values. It returns each file once for
// every combination of them.
func (f *runFlags) readCompared(s streams, paths []string) ([]scenarioFile, error) {
	variants := map[string][]scenarioFile{} // by path
	files, err := readFilesWith(s, paths, &f.strict, func(path string, _ ...string) (_ *scenario.File, err error) {
		if variants[path], err = readVariants(path, f.set); err != nil {
			return nil, err
		}
		return variants[path][0].parsed, nil
	}, f.profiles...)
	var all []scenarioFile
	for _, file := range files {
		shown := warningsUnder(file.parsed, f.profiles) // readFilesWith has printed those of the first
		for _, v := range variants[file.path] {
			file.parsed, file.set = v.parsed, v.set
			all = append(all, file)
			if len(variants[file.path]) == 1 {
				break
			}
			warnings := slices.DeleteFunc(warningsUnder(v.parsed, f.profiles), func(w scenario.Fault) bool { return slices.Contains(shown, w) })
			if len(warnings) > 0 {
				fmt.Fprintln(s.err, harmless(warnings.Error()))
				f.strict.count(file.path)
			}
			shown = append(shown, warnings...)
		}
	}
	return all, err
}

// readVariants reads a file with each combination of the values that the assignments list.
//
// A comma can also be part of a value, as in index=logs,metrics or in the name of a group. So an
// assignment is a list only if the file rejects it as a single value.
func readVariants(path string, set []string) (variants []scenarioFile, err error) {
	lists := make([][]string, len(set))
	for i, assignment := range set {
		lists[i] = []string{assignment}
	}
	combinations := [][]string{set}
	for len(variants) < len(combinations) {
		chosen := combinations[len(variants)]
		parsed, err := scenario.Read(path, chosen...)
		if err == nil {
			err = parsed.CheckWork()
		}
		switch {
		case err == nil:
			variants = append(variants, scenarioFile{parsed: parsed, set: chosen})
		case len(variants) > 0 || !splitRejected(lists, err):
			return nil, err
		default:
			if combinations, err = values.Combinations(lists); err != nil {
				return nil, err
			}
		}
	}
	return variants, nil
}

// splitRejected replaces each single assignment that an error points at with one for each of its
// values. It reports whether any had several.
func splitRejected(lists [][]string, err error) (split bool) {
	faults, _ := errors.AsType[scenario.Faults](err)
	for i, list := range lists {
		path, text, _ := strings.Cut(list[0], "=")
		listed := values.Split(text)
		if len(listed) == 1 || !slices.ContainsFunc(faults, func(f scenario.Fault) bool { return f.File == "--set" && f.Text == list[0] }) {
			continue
		}
		lists[i], split = nil, true
		for _, value := range listed {
			if assignment := path + "=" + value; !slices.Contains(lists[i], assignment) {
				lists[i] = append(lists[i], assignment)
			}
		}
	}
	return split
}
