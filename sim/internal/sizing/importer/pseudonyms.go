package importer

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/wlmsim/wlmsim/internal/searchlog"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// pseudonymizer returns a function that gives a user or a role its pseudonym. kind is "user" or "role".
// token turns a string into an opaque code, which must always have the same length.
//
// The rules' wildcard patterns must still match the same people. So a pseudonym starts with the code of
// each wildcard prefix that the name matches. For example, if the pattern team* becomes user-AA*, then
// team-ann becomes user-AA-BB.
func pseudonymizer(kind string, patterns []string, token func(string) string) func(name string) string {
	var prefixes []string
	for _, pattern := range patterns {
		if prefix, wildcard := strings.CutSuffix(pattern, "*"); wildcard && prefix != "" {
			prefixes = append(prefixes, prefix)
		}
	}
	slices.Sort(prefixes)
	prefixes = slices.Compact(prefixes)
	cache := map[string]string{}
	return func(name string) string {
		if name != "" && cache[name] == "" {
			var pseudonym strings.Builder
			pseudonym.WriteString(kind)
			for _, prefix := range prefixes {
				if prefix != name && strings.HasPrefix(name, prefix) {
					pseudonym.WriteString("-" + token(prefix))
				}
			}
			cache[name] = pseudonym.String() + "-" + token(name)
		}
		return cache[name]
	}
}

func renamePatterns(patterns []string, pseudonymOf func(string) string) {
	for i, pattern := range patterns {
		prefix := strings.TrimSuffix(pattern, "*")
		patterns[i] = pseudonymOf(prefix) + pattern[len(prefix):]
	}
}

// pseudonymize renames the users and roles of a trace and its rules in place.
func pseudonymize(rows []scenario.Traced, rules []scenario.Rule) {
	var userPatterns, rolePatterns []string
	for _, r := range rules {
		userPatterns = append(userPatterns, r.Users...)
		rolePatterns = append(rolePatterns, r.Roles...)
	}
	renameUser := pseudonymizer("user", userPatterns, searchlog.UserToken)
	renameRole := pseudonymizer("role", rolePatterns, rankTokens(rows, rolePatterns))
	for _, r := range rules {
		renamePatterns(r.Users, renameUser)
		renamePatterns(r.Roles, renameRole)
	}
	// Several rows can share one slice of roles, which must be renamed only once. This set has the address of the
	// first element of each slice that has been renamed.
	renamed := map[*string]bool{}
	for i := range rows {
		rows[i].User = renameUser(rows[i].User)
		if list := rows[i].Roles; len(list) > 0 && !renamed[&list[0]] {
			renamed[&list[0]] = true
			for j, role := range list {
				list[j] = renameRole(role)
			}
		}
	}
}

// rankTokens returns a function that replaces a role by its position in alphabetical order, such as "03".
// Pseudonyms must sort like the real names, because a per-role limit charges a search to the user's
// alphabetically first role.
func rankTokens(rows []scenario.Traced, patterns []string) func(string) string {
	roles := map[string]bool{}
	for _, pattern := range patterns {
		roles[strings.TrimSuffix(pattern, "*")] = true
	}
	for i := range rows {
		for _, role := range rows[i].Roles {
			roles[role] = true
		}
	}
	sorted := slices.Sorted(maps.Keys(roles))
	return func(role string) string {
		rank, _ := slices.BinarySearch(sorted, role)
		return fmt.Sprintf("%0*d", len(strconv.Itoa(len(sorted))), rank+1)
	}
}
