package shellsyntax

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"unicode"
)

// Expand replaces each path that has * or ? by its sorted matches, if the system is Windows, whose shells leave
// that to the program. It fails if a pattern matches nothing. URLs stay as they are.
func Expand(goos string, args []string) ([]string, error) {
	if goos != windows {
		return args, nil
	}
	var expanded []string
	var errs []error
	for _, arg := range args {
		if !isPattern(arg) {
			expanded = append(expanded, arg)
			continue
		}
		matches, err := filepath.Glob(globOf(arg))
		if err != nil || matches == nil {
			errs = append(errs, errors.Join(fmt.Errorf("no file matches %s", arg), err))
		}
		for _, match := range matches {
			expanded = append(expanded, filepath.ToSlash(match))
		}
	}
	return expanded, errors.Join(errs...)
}

// longPathPrefix begins a Windows path that may exceed the usual length limit. Its question mark is not a wildcard.
const longPathPrefix = `\\?\`

func isPattern(arg string) bool {
	return strings.ContainsAny(strings.TrimPrefix(arg, longPathPrefix), "*?") && !strings.Contains(arg, "://")
}

// globOf translates a pattern of Windows for [filepath.Glob]. Brackets have no meaning there, and case is
// ignored: *.csv must not leave out NODE2.CSV.
func globOf(pattern string) string {
	// Leave the directories before the first special character as they are, so that Glob opens them directly. As a
	// pattern, they would be matched against a directory listing, which has neither drives nor short names such as
	// RUNNER~1.
	pattern = strings.ReplaceAll(pattern, `\`, "/")
	volume := len(filepath.VolumeName(pattern))
	special := volume + max(0, strings.IndexAny(pattern[volume:], "*?["))
	fixed := max(volume, strings.LastIndex(pattern[:special], "/"))

	var glob strings.Builder
	glob.WriteString(pattern[:fixed])
	for _, c := range pattern[fixed:] {
		if lower, upper := unicode.ToLower(c), unicode.ToUpper(c); lower != upper || c == '[' {
			fmt.Fprintf(&glob, "[%c%c]", lower, upper)
		} else {
			glob.WriteRune(c)
		}
	}
	return glob.String()
}
