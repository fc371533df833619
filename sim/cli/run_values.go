package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

// readCompared reads the scenario files for `run`, where --set can list values to compare, as in --set
// groups.a.node_limit=2,4. It returns each file once for every combination of the listed values.
// seeded is true if --seed or --seeds was given.
func (f *runFlags) readCompared(ctx context.Context, s streams, paths []string, seeded bool) ([]scenarioFile, error) {
	defer exitOnInterrupt(ctx, s)()
	overridden := map[string]bool{"seed": seeded, "profile": len(f.profiles) > 0}
	// variants maps a file's path to its parsed scenarios, one per combination of --set values.
	variants := map[string][]scenarioFile{}
	files, err := f.readFiles(s, paths, f.profiles, func(path string, _ ...string) (_ *scenario.File, err error) {
		if variants[path], err = readVariants(f.readOnce, path, f.set); err != nil {
			return nil, err
		}
		return variants[path][0].parsed, checkNotOverridden(variants[path], overridden)
	})
	if err != nil {
		return nil, err
	}

	var all []scenarioFile
	for _, file := range files {
		// readFiles has already printed the warnings for the first combination of --set values.
		// The other combinations print only the warnings that are new.
		shown := scenario.ErrorSet{}
		shown.Add(warningsUnder(file.parsed, f.profiles))
		for _, v := range variants[file.path] {
			file.parsed, file.set = v.parsed, v.set
			all = append(all, file)
			if len(variants[file.path]) == 1 {
				break
			}
			warnings := shown.Add(warningsUnder(v.parsed, f.profiles))
			if len(warnings) > 0 {
				fmt.Fprintln(s.err, harmless(warnings.Error()))
				f.strict.recordStatic(file, f.profiles)
			}
		}
	}
	return all, nil
}

// checkNotOverridden fails if --set lists several values for a key that another flag overrides. For
// example, --set seed=1,2 --seed 7 would compare two identical runs.
func checkNotOverridden(variants []scenarioFile, overridden map[string]bool) error {
	first, last := variants[0].set, variants[len(variants)-1].set
	for i, assignment := range first {
		key, _, _ := strings.Cut(assignment, "=")
		if overridden[key] && assignment != last[i] {
			return fmt.Errorf("--set %s lists values, but a flag overrides the %[1]s: use only one of them", key)
		}
	}
	return nil
}

// readVariants parses a scenario file once for each combination of the values that the --set
// assignments list. For example, a=1,2 and b=3,4 give four variants.
func readVariants(read scenarioReader, path string, set []string) (variants []scenarioFile, err error) {
	lists, first, err := expandAssignments(read, path, set)
	if err != nil {
		return nil, err
	}
	combinations, err := scenario.CombineValues(lists)
	if err != nil {
		return nil, err
	}
	for i, chosen := range combinations {
		parsed := first
		if i > 0 {
			parsed, err = read(path, chosen...)
			if err != nil {
				return nil, err
			}
		}
		if err := parsed.CheckWork(); err != nil {
			return nil, err
		}
		variants = append(variants, scenarioFile{parsed: parsed, set: chosen})
	}
	return variants, checkValuesDiffer(path, lists, variants)
}

// checkValuesDiffer fails if all the values that one --set lists give the same scenario, as in --set
// a=1,2 --set a=3. The results would otherwise be labelled with values that never ran.
func checkValuesDiffer(path string, lists [][]string, variants []scenarioFile) error {
	for i, list := range lists {
		changes := func(v scenarioFile) bool {
			first := variants[0]
			othersEqual := slices.Equal(v.set[:i], first.set[:i]) && slices.Equal(v.set[i+1:], first.set[i+1:])
			return othersEqual && !scenario.Equal(v.parsed, first.parsed)
		}
		if len(list) > 1 && !slices.ContainsFunc(variants[1:], changes) {
			key, _, _ := strings.Cut(list[0], "=")
			return fmt.Errorf("--set %s: all its values give the same scenario for %s: does a later --set override them?",
				key, path)
		}
	}
	return nil
}

// expandAssignments expands each --set assignment to a list of single-valued assignments: "a=1,2" becomes "a=1"
// and "a=2". It also returns the scenario as parsed with the first assignment of each list.
//
// A comma can also be part of one value, as in index=logs,metrics. So an assignment is split only if
// it makes the scenario invalid when taken as one value. The assignment is held responsible if a
// validation error quotes it, or if using only its first value leaves fewer errors. The second test is
// needed because some errors point at the enclosing object, such as a group.
func expandAssignments(read scenarioReader, path string, set []string) (lists [][]string, f *scenario.File, err error) {
	firsts := slices.Clone(set)
	f, err = read(path, firsts...)
	for i, assignment := range set {
		lists = append(lists, []string{assignment})
		errs, _ := errors.AsType[scenario.ValidationErrors](err)
		key, text, _ := strings.Cut(assignment, "=")
		listed := scenario.SplitValues(text)
		if len(errs) == 0 || len(listed) == 1 {
			continue
		}
		firsts[i] = key + "=" + listed[0]
		tried, triedErr := read(path, firsts...)
		left, _ := errors.AsType[scenario.ValidationErrors](triedErr)
		inAssignment := func(f scenario.ValidationError) bool { return f.Text == assignment }
		if len(left) >= len(errs) && !slices.ContainsFunc(errs, inAssignment) {
			firsts[i] = assignment
			continue
		}
		f, err = tried, triedErr
		lists[i] = nil
		for _, value := range listed {
			if one := key + "=" + value; !slices.Contains(lists[i], one) {
				lists[i] = append(lists[i], one)
			}
		}
	}
	return lists, f, err
}
