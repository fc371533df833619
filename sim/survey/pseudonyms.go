package survey

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/wlmsim/wlmsim/sim/internal/searchlog"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// pseudonyms renames users or roles, and the patterns of rules, so that each pattern matches the
// same names as before.
type pseudonyms struct {
	kind     string
	token    func(name string) string // all of one length
	prefixes []string                 // of wildcard patterns, sorted
	renamed  map[string]string
}

func newPseudonyms(kind string, patterns []string, token func(string) string) *pseudonyms {
	p := &pseudonyms{kind: kind, token: token, renamed: map[string]string{"": ""}}
	for _, pattern := range patterns {
		if prefix, wildcard := strings.CutSuffix(pattern, "*"); wildcard && prefix != "" {
			p.prefixes = append(p.prefixes, prefix)
		}
	}
	slices.Sort(p.prefixes)
	p.prefixes = slices.Compact(p.prefixes)
	return p
}

// name joins the tokens of a name's prefixes and its own.
func (p *pseudonyms) name(name string) string {
	renamed, known := p.renamed[name]
	if !known {
		renamed = p.kind
		for _, prefix := range p.prefixes {
			if prefix != name && strings.HasPrefix(name, prefix) {
				renamed += "-" + p.token(prefix)
			}
		}
		renamed += "-" + p.token(name)
		p.renamed[name] = renamed
	}
	return renamed
}

func (p *pseudonyms) renamePatterns(patterns []string) {
	for i, pattern := range patterns {
		prefix := strings.TrimSuffix(pattern, "*")
		patterns[i] = p.name(prefix) + pattern[len(prefix):]
	}
}

// pseudonymize renames the users and roles of a trace and its rules in place.
func pseudonymize(rows []scenario.Traced, rules []scenario.Rule) {
	var userPatterns, rolePatterns []string
	for _, r := range rules {
		userPatterns = append(userPatterns, r.Users...)
		rolePatterns = append(rolePatterns, r.Roles...)
	}
	users := newPseudonyms("user", userPatterns, searchlog.UserToken)
	roles := newPseudonyms("role", rolePatterns, rankTokens(rows, rolePatterns))
	for _, r := range rules {
		users.renamePatterns(r.Users)
		roles.renamePatterns(r.Roles)
	}
	renamed := map[*string]bool{} // rows share their lists of roles
	for i := range rows {
		rows[i].User = users.name(rows[i].User)
		if list := rows[i].Roles; len(list) > 0 && !renamed[&list[0]] {
			renamed[&list[0]] = true
			for j, role := range list {
				list[j] = roles.name(role)
			}
		}
	}
}

// rankTokens numbers roles in sort order, since a search is charged to its first role.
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
