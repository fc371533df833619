package cli

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/wlmsim/wlmsim/internal/safetext"
	"github.com/wlmsim/wlmsim/internal/urlsecret"
)

// noteRepeatedFlags prints a note for each single-valued flag that was given several different values, as in
// `--role a --role b`. That is not an error, since a script may append a flag to override its own default. args is
// the whole command line, which flags has already parsed.
func noteRepeatedFlags(w io.Writer, flags *pflag.FlagSet, args []string) {
	// Print nothing in a worker process or in a node that `up` has started. They get their flags from their parent,
	// which has already printed the note.
	isWorker := flags.Changed("jobs") && flags.Changed("exit-with-parent")
	if isWorker || flags.Changed("follow-input") {
		return
	}

	given := singleValues(flags, args)
	for _, name := range slices.Sorted(maps.Keys(given)) {
		values := slices.Compact(given[name])
		if len(values) < 2 {
			continue
		}
		last := "the last one"
		if value := values[len(values)-1]; !mayBeSecret(name, value) {
			last += fmt.Sprintf(", %.80q,", value)
		}
		safetext.Printf(w, "note: --%s takes one value, so only %s counts\n", name, last)
	}
}

// singleValues returns, by flag name, all the values that args gives to each single-valued flag. For the flags that
// take KEY=VALUE, such as --set, each key counts as a single-valued flag of its own, with a name like "set
// groups.g.node_limit".
func singleValues(flags *pflag.FlagSet, args []string) map[string][]string {
	given := map[string][]string{}
	recordAssignment := func(flag, assignment string) {
		key, value, _ := strings.Cut(assignment, "=")
		name := flag + " " + key
		given[name] = append(given[name], value)
	}
	record := func(f *pflag.Flag, value string) error {
		_, isList := f.Value.(pflag.SliceValue)
		switch {
		case f.Name == "field" && strings.Count(value, "=") > 1: // It is a list, as in user=a,index=b.
			for assignment := range strings.SplitSeq(value, ",") {
				recordAssignment(f.Name, assignment)
			}
		case f.Name == "field" || f.Name == "set" || f.Name == "setting":
			recordAssignment(f.Name, value)
		case !isList:
			given[f.Name] = append(given[f.Name], value)
		}
		return nil
	}

	// A flag forgets its earlier values, so the command line is parsed again, without setting anything.
	again := pflag.NewFlagSet("", pflag.ContinueOnError)
	again.AddFlagSet(flags)
	_ = again.ParseAll(args, record) // The first parse has reported any error.
	return given
}

// mayBeSecret reports whether a flag's value could be a password, a key, a login, or a URL with a query.
func mayBeSecret(flag, value string) bool {
	isLogin := strings.Contains(value, "@") || (strings.HasSuffix(flag, "user") && strings.Contains(value, ":"))
	return isLogin || urlsecret.Mask(value) != value || strings.HasSuffix(flag, "password") || strings.HasSuffix(flag, "key")
}
