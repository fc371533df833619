package observer

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/wlmsim/wlmsim/internal/safetext"
)

// Names returns a map that translates the identifiers in the event history to readable names. Its keys
// are the IDs of groups and the hashes of users and roles; see [result.Result.Names].
func (rep *Reporter) Names() map[string]string {
	all := rep.run.GroupNames()
	maps.Copy(all, rep.run.Principals())
	return all
}

// NameReplacer returns a replacer for the messages of checks, which know only the event history. It
// turns the IDs of groups into their names, and the hashes of users and roles into quoted names.
func (rep *Reporter) NameReplacer() *strings.Replacer {
	groups, names := rep.run.GroupNames(), rep.Names()
	var pairs []string
	for _, id := range slices.Sorted(maps.Keys(names)) {
		if name, isGroup := groups[id]; isGroup {
			pairs = append(pairs, id, safetext.Name(name))
		} else {
			pairs = append(pairs, id, strconv.Quote(names[id]))
		}
	}
	return strings.NewReplacer(pairs...)
}
