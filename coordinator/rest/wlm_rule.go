package rest

import (
	"slices"
	"strings"
	"time"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/wlmsim/wlmsim/cluster"
)

// A rule assigns searches to a workload group by matching these attributes. OpenSearch accepts the dotted
// names (principal.*) only as query parameters that filter a list of rules. wlmsim also accepts them as
// keys in a rule's body, with a warning.
const (
	attributeIndex    = "index_pattern"
	attributeUsername = "principal.username"
	attributeRole     = "principal.role"
)

// RulesPage is the maximum number of rules in a response.
const RulesPage = 50

// ruleBody is the body of a request that creates or updates a rule. id and updated_at are accepted and
// ignored, so that a client can send back a rule that it has read.
type ruleBody struct {
	ID            jsontext.Value `json:"id"`
	UpdatedAt     jsontext.Value `json:"updated_at"`
	Description   *string        `json:"description"`
	WorkloadGroup *string        `json:"workload_group"`
	IndexPatterns []string       `json:"index_pattern"`
	Principal     *principalBody `json:"principal"`
	Usernames     []string       `json:"principal.username"`
	Roles         []string       `json:"principal.role"`
}

type principalBody struct {
	Usernames []string `json:"username"`
	Roles     []string `json:"role"`
}

// replacement returns p with empty lists in place of nil ones. Updating a rule replaces its whole
// "principal" object, so a list of users or roles that the client omitted must be cleared. UpdateRule
// clears a list if it is given an empty one, but treats nil as "no change".
func (p *principalBody) replacement() principalBody {
	return principalBody{append([]string{}, p.Usernames...), append([]string{}, p.Roles...)}
}

// ruleBody parses the rule in the request's body. It rejects an empty description or workload group
// here, because UpdateRule would treat "" as "no change".
func (c *call) ruleBody() (*cluster.Rule, error) {
	var body ruleBody
	if err := c.decode(&body); err != nil {
		return nil, err
	}
	rule := &cluster.Rule{IndexPatterns: withoutRepeats(body.IndexPatterns)}
	if body.Description != nil {
		if rule.Description = *body.Description; rule.Description == "" {
			return nil, cluster.Errorf(cluster.Validation, "Rule description can't be null or empty")
		}
	}
	if body.WorkloadGroup != nil {
		if rule.WorkloadGroup = *body.WorkloadGroup; rule.WorkloadGroup == "" {
			return nil, cluster.Errorf(cluster.Validation, "Rule featureValue can't be null or empty")
		}
	}
	principal, err := c.rulePrincipal(&body)
	rule.Usernames, rule.Roles = withoutRepeats(principal.Usernames), withoutRepeats(principal.Roles)
	return rule, err
}

// rulePrincipal returns the users and roles that a rule matches. The body has them either in a
// "principal" object, or under the keys "principal.username" and "principal.role".
func (c *call) rulePrincipal(body *ruleBody) (none principalBody, err error) {
	dotted := ""
	switch {
	case body.Usernames != nil:
		dotted = attributeUsername
	case body.Roles != nil:
		dotted = attributeRole
	case body.Principal == nil:
		return none, nil
	case len(body.Principal.Usernames)+len(body.Principal.Roles) == 0:
		return none, cluster.Errorf(cluster.Validation, "Attribute values for principal cannot be empty.")
	case c.vars.get("id") != "":
		return body.Principal.replacement(), nil
	default:
		return *body.Principal, nil
	}
	if c.config.Strict {
		return none, cluster.Errorf(cluster.Validation,
			"%s is not a valid attribute within the workload_group feature.", dotted)
	}
	if body.Principal != nil {
		return none, cluster.Errorf(cluster.Parsing, "[principal] is given both as an object and as [%s] or [%s]",
			attributeUsername, attributeRole)
	}
	c.warn("OpenSearch 3.10 rejects the key [" + dotted +
		"]: write [principal] as an object with the lists [username] and [role]")
	return principalBody{body.Usernames, body.Roles}, nil
}

// withoutRepeats removes duplicates in place, preserving order. The values of a rule attribute are a set.
func withoutRepeats(values []string) []string {
	seen := map[string]bool{}
	return slices.DeleteFunc(values, func(v string) bool {
		repeated := seen[v]
		seen[v] = true
		return repeated
	})
}

func (c *call) createRule() error {
	rule, err := c.ruleBody()
	if err != nil {
		return err
	}
	rule.ID = rule.ContentID()
	rule.UpdatedAt = c.config.Cluster.Now().UnixMilli()
	return c.answerRule(&cluster.CreateRule{Rule: *rule, Strict: true})
}

func (c *call) updateRule() error {
	rule, err := c.ruleBody()
	if err != nil {
		return err
	}
	return c.answerRule(&cluster.UpdateRule{
		ID: c.vars.get("id"), Description: rule.Description, WorkloadGroup: rule.WorkloadGroup,
		IndexPatterns: rule.IndexPatterns, Usernames: rule.Usernames, Roles: rule.Roles,
		UpdatedAt: c.config.Cluster.Now().UnixMilli(), Strict: true,
	})
}

func (c *call) answerRule(command cluster.Command) error {
	result, err := c.propose(command)
	if err != nil {
		return err
	}
	return c.reply(newRuleAnswer(result.Rule))
}

func (c *call) deleteRule() error {
	err := c.acknowledge(&cluster.DeleteRule{ID: c.vars.get("id")})
	if cluster.KindOf(err) == cluster.ResourceNotFound {
		return c.reply(acknowledged{false})
	}
	return err
}

func (c *call) getRule() error {
	if err := c.ready(); err != nil {
		return err
	}
	id := c.vars.get("id")
	rule := c.config.Cluster.State().Rule(id)
	if rule == nil {
		return cluster.Errorf(cluster.ResourceNotFound, "Rule with ID %s not found.", shorten(id))
	}
	return c.reply(rulesAnswer{Rules: []ruleAnswer{newRuleAnswer(rule)}})
}

// listRules returns a page of the rules, sorted by id.
func (c *call) listRules() error {
	if err := c.ready(); err != nil {
		return err
	}
	after := c.query.Get("search_after")
	answer := rulesAnswer{}
	for _, r := range c.config.Cluster.State().Rules() {
		if r.ID > after && c.matchesQuery(r) {
			answer.Rules = append(answer.Rules, newRuleAnswer(r))
		}
	}
	if len(answer.Rules) > RulesPage {
		answer.Rules = answer.Rules[:RulesPage]
		answer.SearchAfter = []string{answer.Rules[RulesPage-1].ID}
	}
	return c.reply(answer)
}

// matchesQuery reports whether a rule matches all filters of the query string.
func (c *call) matchesQuery(r *cluster.Rule) bool {
	for _, filter := range []struct {
		name   string
		values []string
	}{
		{"workload_group", []string{r.WorkloadGroup}},
		{attributeIndex, r.IndexPatterns},
		{attributeUsername, r.Usernames},
		{attributeRole, r.Roles},
	} {
		asked := list(c.query.Get(filter.name))
		ruleHas := func(value string) bool { return slices.Contains(filter.values, value) }
		if asked != nil && !slices.ContainsFunc(asked, ruleHas) {
			return false
		}
	}
	return true
}

// rulesAnswer is a page of rules.
type rulesAnswer struct {
	Rules []ruleAnswer `json:"rules"`
	// SearchAfter has the ID of the page's last rule if more rules follow.
	SearchAfter []string `json:"search_after,omitzero"`
}

type ruleAnswer struct {
	ID            string           `json:"id"`
	Description   string           `json:"description"`
	IndexPatterns []string         `json:"index_pattern,omitzero"`
	Principal     principalPattern `json:"principal,omitzero"`
	WorkloadGroup string           `json:"workload_group"`
	UpdatedAt     string           `json:"updated_at"`
}

type principalPattern struct {
	Usernames []string `json:"username,omitempty"`
	Roles     []string `json:"role,omitempty"`
}

// IsZero reports whether the rule names neither users nor roles. The JSON then omits "principal".
func (p principalPattern) IsZero() bool { return p.Usernames == nil && p.Roles == nil }

func newRuleAnswer(r *cluster.Rule) ruleAnswer {
	return ruleAnswer{
		ID:            r.ID,
		Description:   r.Description,
		IndexPatterns: r.IndexPatterns,
		Principal:     principalPattern{r.Usernames, r.Roles},
		WorkloadGroup: r.WorkloadGroup,
		UpdatedAt:     instant(r.UpdatedAt),
	}
}

// instant formats epoch milliseconds like Java's Instant, which omits the fraction if it is zero.
func instant(millis int64) string {
	return strings.Replace(time.UnixMilli(millis).UTC().Format("2006-01-02T15:04:05.000Z"), ".000Z", "Z", 1)
}
