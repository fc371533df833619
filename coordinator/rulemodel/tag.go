package rulemodel

import (
	"maps"
	"strings"
	"unicode/utf16"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/wlm"
)

// value is one user, role or index pattern of a rule. If prefix is true, the value matches every string that
// begins with text. Users and roles are written "username|NAME" and "role|NAME".
type value struct {
	text   string
	prefix bool
}

type valueSet map[value]bool

// Tag returns the ID of the group that rules assign to a search, or "". index is the comma-separated index
// expression as the client sent it. Tag looks only at the rules. The caller must handle the cluster's WLM mode and
// the search's group header.
func Tag(rules []*cluster.Rule, switches wlm.Switches, p wlm.Principal, index string) string {
	if index == "" {
		return ""
	}
	return TagPage(rules, switches, p, index)
}

// TagPage is [Tag] for the next page of a scroll, with the index expression of the first page. If
// that is empty, every index pattern matches with score 0.
func TagPage(rules []*cluster.Rule, switches wlm.Switches, p wlm.Principal, index string) string {
	p = Parsed(p, switches)
	principals, indices := requestWeights(p, index)
	principalsOf, indicesOf := map[contender]valueSet{}, map[contender]valueSet{}
	expressions := strings.Split(index, ",")
	for _, r := range rules {
		if !mayMatch(r, p, expressions) {
			continue
		}
		who, where := ruleValues(r, switches)
		_, whoMatches := score(who, principals)
		_, whereMatches := score(where, indices)
		matches := whoMatches && (whereMatches || index == "")
		if !matches || len(who)+len(where) == 0 {
			continue
		}

		c := contender{group: r.WorkloadGroup}
		if switches.RuleMatch == wlm.MatchBestRule {
			c.rule = r
		}
		if principalsOf[c] == nil {
			principalsOf[c], indicesOf[c] = valueSet{}, valueSet{}
		}
		maps.Copy(principalsOf[c], who)
		maps.Copy(indicesOf[c], where)
	}

	finalists := map[contender]valueSet{}
	for _, c := range highest(principalsOf, principals) {
		finalists[c] = indicesOf[c]
	}
	winner := ""
	for _, c := range highest(finalists, indices) {
		if winner != "" && winner != c.group {
			return ""
		}
		winner = c.group
	}
	return winner
}

// contender is what gets a score: all matching rules of a group together or, with [wlm.MatchBestRule], one rule.
type contender struct {
	group string
	rule  *cluster.Rule
}

// mayMatch is a quick test that returns false only for a rule that cannot match the search under any switches.
// That is true of most rules, and scoring them all would cost more than simulating the search.
func mayMatch(r *cluster.Rule, p wlm.Principal, expressions []string) bool {
	who := len(r.Usernames)+len(r.Roles) == 0 || beginsLike(r.Usernames, p.User) || beginsLike(r.Roles, p.Roles...)
	where := len(r.IndexPatterns) == 0 || expressions[0] == "" || beginsLike(r.IndexPatterns, expressions...)
	return who && where
}

// beginsLike reports whether any of the texts begins with the part of any pattern that comes before its first "*".
func beginsLike(patterns []string, texts ...string) bool {
	for _, pattern := range patterns {
		stem, _, _ := strings.Cut(pattern, "*")
		for _, text := range texts {
			if strings.HasPrefix(text, stem) {
				return true
			}
		}
	}
	return false
}

// requestWeights returns what rules are matched against: the request's user and roles, and its index expressions.
// Each maps to its weight in a rule's score.
func requestWeights(p wlm.Principal, index string) (principals, indices map[string]float64) {
	principals, indices = map[string]float64{}, map[string]float64{}
	if p.User != "" {
		principals["username|"+p.User] = 1
	}
	for _, role := range p.Roles {
		if role != "" {
			principals["role|"+role] = 0.09
		}
	}
	for expression := range strings.SplitSeq(index, ",") {
		if expression != "" {
			indices[expression]++
		}
	}
	return principals, indices
}

func ruleValues(r *cluster.Rule, switches wlm.Switches) (principals, indices valueSet) {
	principals, indices = valueSet{}, valueSet{}
	for label, names := range map[string][]string{"username|": r.Usernames, "role|": r.Roles} {
		for _, name := range names {
			if switches.PrincipalMatch == wlm.PrincipalWildcard {
				principals[wildcard(label+name)] = true
			} else {
				principals[value{text: label + name}] = true
			}
		}
	}
	for _, pattern := range r.IndexPatterns {
		if switches.IndexMatch == wlm.IndexWildcard {
			indices[wildcard(pattern)] = true
		} else {
			indices[value{text: strings.ReplaceAll(pattern, "*", ""), prefix: true}] = true
		}
	}
	return principals, indices
}

func wildcard(text string) value {
	return value{text: strings.TrimSuffix(text, "*"), prefix: strings.HasSuffix(text, "*")}
}

// score returns how well a rule's values for one attribute match a request. Each matching pair of a rule's value
// and a request's value adds the request value's weight, times the fraction of its length that the rule's value
// covers. A rule without values for the attribute matches, with a score of 0.
func score(values valueSet, request map[string]float64) (sum float64, matches bool) {
	for v := range values {
		for text, weight := range request {
			if text == v.text || v.prefix && strings.HasPrefix(text, v.text) {
				sum += weight * javaLength(v.text) / javaLength(text)
				matches = true
			}
		}
	}
	return sum, matches || len(values) == 0
}

func javaLength(s string) float64 { return float64(len(utf16.Encode([]rune(s)))) }

// highest returns the contenders that no other one outscores, in any order.
func highest(contenders map[contender]valueSet, request map[string]float64) (best []contender) {
	top := 0.0
	for _, values := range contenders {
		sum, _ := score(values, request)
		top = max(top, sum)
	}
	for c, values := range contenders {
		if sum, _ := score(values, request); top-sum < 1e-6 {
			best = append(best, c)
		}
	}
	return best
}
