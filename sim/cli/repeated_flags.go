package cli

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/pflag"
)

// noteRepeatedFlags prints a note for each flag that keeps one value, but has been given different ones, as in
// `--role a --role b`. That is no error, since a script may append a flag to override its own default.
// args is the whole command line, which flags has already parsed.
func noteRepeatedFlags(w io.Writer, flags *pflag.FlagSet, args []string) {
	// A flag forgets its earlier values, so the command line is parsed again, without setting anything.
	again := pflag.NewFlagSet("", pflag.ContinueOnError)
	again.AddFlagSet(flags)
	given := map[string][]string{}
	_ = again.ParseAll(args, func(f *pflag.Flag, value string) error { // The first parse has reported any error.
		given[f.Name] = append(given[f.Name], value)
		return nil
	})

	again.VisitAll(func(f *pflag.Flag) {
		values := slices.Compact(given[f.Name])
		if len(values) < 2 || keepsEveryValue(f) {
			return
		}
		last := "the last one"
		if value := values[len(values)-1]; !mayBeSecret(f.Name, value) {
			last += fmt.Sprintf(", %.80q,", value)
		}
		fmt.Fprintf(w, "note: --%s takes one value, so only %s counts\n", f.Name, last)
	})
}

func keepsEveryValue(f *pflag.Flag) bool {
	_, isList := f.Value.(pflag.SliceValue)
	return isList || f.Value.Type() == "stringToString"
}

// mayBeSecret reports whether a flag's value could be a password, a key, or a URL with a login.
func mayBeSecret(flag, value string) bool {
	return strings.HasSuffix(flag, "password") || strings.HasSuffix(flag, "key") || strings.Contains(value, "@")
}
