package rest

import (
	"bytes"
	"encoding/json/jsontext"
	"slices"

	"github.com/wlmsim/wlmsim/cluster"
)

// ruleBody is the body of a request that creates or updates a rule. A field is nil if the body omits it.
type ruleBody struct {
	description, group *string
	indexPatterns      []string
	usernames, roles   []string
	// hasPrincipal is true if the body has the object "principal". The users and roles can also come from the
	// keys "principal.username" and "principal.role", which only wlmsim accepts.
	hasPrincipal bool
	dottedKey    string // one of those two keys, or "" if the body has neither
}

// readRule parses the rule in the request's body.
func (c *call) readRule() (*ruleBody, error) {
	if err := c.rejectParams(ruleParams...); err != nil {
		return nil, err
	}
	data, err := c.body()
	if err != nil {
		return nil, err
	}
	if len(data) == 0 {
		return nil, errNoBody
	}
	// This rejects all invalid JSON, so a ruleParser needs no errors for that.
	if err := unmarshal(data, new(map[string]jsontext.Value)); err != nil {
		return nil, err
	}

	p := ruleParser{data: data, in: jsontext.NewDecoder(bytes.NewBuffer(data)), noPrincipals: c.config.NoPrincipals}
	if err := p.readFields(); err != nil {
		return nil, err
	}
	if p.ignored != "" {
		c.warn("OpenSearch ignores the field [" + shorten(p.ignored) + "] of a rule and so does wlmsim")
	}
	if err := c.checkDottedKey(&p.body); err != nil {
		return nil, err
	}
	return &p.body, p.body.checkEmpty()
}

func (c *call) checkDottedKey(b *ruleBody) error {
	switch {
	case b.dottedKey == "":
		return nil
	case c.config.Strict:
		return errNoAttribute(b.dottedKey)
	case b.hasPrincipal:
		return cluster.Errorf(cluster.Parsing, "[principal] is given both as an object and as [%s] or [%s]",
			attributeUsername, attributeRole)
	}
	c.warn("OpenSearch 3.10 rejects the key [" + b.dottedKey +
		"]: write [principal] as an object with the lists [username] and [role]")
	return nil
}

// checkEmpty rejects the empty values that [cluster.UpdateRule] would treat as "no change".
func (b *ruleBody) checkEmpty() error {
	switch {
	case b.description != nil && *b.description == "":
		return cluster.Errorf(cluster.Validation, "Rule description can't be null or empty")
	case b.group != nil && *b.group == "":
		return cluster.Errorf(cluster.Validation,
			"Rule featureValue can't be null or empty;2:  is not a valid workload group id.")
	case b.hasPrincipal && b.usernames == nil && b.roles == nil:
		return cluster.Errorf(cluster.Validation, "Attribute values for principal cannot be empty.")
	}
	return nil
}

// rule returns the fields of the body as a rule.
func (b *ruleBody) rule() cluster.Rule {
	r := cluster.Rule{IndexPatterns: b.indexPatterns, Usernames: b.usernames, Roles: b.roles}
	if b.description != nil {
		r.Description = *b.description
	}
	if b.group != nil {
		r.WorkloadGroup = *b.group
	}
	return r
}

// ruleParser reads a rule from a valid JSON object. It goes token by token like OpenSearch's parser, because there
// the type of a value decides what its key means: an array or an object must be an attribute, and any other value
// is ignored unless its key is known.
type ruleParser struct {
	data         []byte
	in           *jsontext.Decoder
	noPrincipals bool // see [Config.NoPrincipals]

	tokenStart int // the offset in data of the last token
	body       ruleBody
	ignored    string // the key of the last value that had no effect, apart from null, id and updated_at
}

// next returns the kind and the text of the next token.
func (p *ruleParser) next() (jsontext.Kind, string) {
	p.tokenStart = len(p.data) - len(bytes.TrimLeft(p.data[p.in.InputOffset():], " \t\r\n:,"))
	token, _ := p.in.ReadToken() // readRule has validated the JSON.
	return token.Kind(), token.String()
}

func (p *ruleParser) readFields() error {
	p.next()
	for kind, key := p.next(); kind == '"'; kind, key = p.next() {
		switch kind, text := p.next(); {
		case kind == '[' || kind == '{':
			if err := p.readAttribute(key, kind); err != nil {
				return err
			}
		case kind == 'n', key == "id", key == "updated_at": // A client may send back a rule that it has read.
		case key == "description":
			p.body.description = &text
		case key == "workload_group":
			p.body.group = &text
		default:
			p.ignored = key
		}
	}
	return nil
}

// readAttribute reads the rest of a value, whose first token was of the kind start.
func (p *ruleParser) readAttribute(key string, start jsontext.Kind) (err error) {
	switch {
	case key == attributeIndex:
		p.body.indexPatterns, err = p.readValues(key, start)
	case p.noPrincipals:
		err = errNoAttribute(key)
	case key == attributePrincipal:
		err = p.readPrincipal(start)
	case key == attributeUsername:
		p.body.dottedKey = key
		p.body.usernames, err = p.readValues(key, start)
	case key == attributeRole:
		p.body.dottedKey = key
		p.body.roles, err = p.readValues(key, start)
	default:
		err = errNoAttribute(key)
	}
	return err
}

// readPrincipal reads the object "principal", in which an empty list counts as absent.
func (p *ruleParser) readPrincipal(start jsontext.Kind) error {
	if start != '{' {
		return p.errorAtToken("Expected START_OBJECT token for principal attribute but got " + tokenOf(start))
	}
	p.body.hasPrincipal = true
	lists := map[string]*[]string{"username": &p.body.usernames, "role": &p.body.roles}
	for kind, key := p.next(); kind == '"'; kind, key = p.next() {
		start, _ := p.next()
		if lists[key] == nil {
			return p.errorAtToken("Invalid field: " + shorten(key) + ". Allowed fields are: role, username")
		}
		values, err := p.readValues(attributePrincipal, start)
		if err != nil {
			return err
		}
		if len(values) > 0 {
			*lists[key] = values
		}
	}
	return nil
}

// readValues reads the rest of an array of strings. It drops repeated values, since an attribute is a set.
func (p *ruleParser) readValues(attribute string, start jsontext.Kind) ([]string, error) {
	if start != '[' {
		return nil, p.errorAtToken("Expected START_ARRAY token for " + attribute + " attribute but got " + tokenOf(start))
	}
	values := []string{}
	for kind, text := p.next(); kind != ']'; kind, text = p.next() {
		if kind != '"' {
			return nil, cluster.Errorf(xContentParse, "Unexpected token in array: %s", tokenOf(kind))
		}
		values = append(values, text)
	}
	seen := map[string]bool{}
	return slices.DeleteFunc(values, func(v string) bool {
		repeated := seen[v]
		seen[v] = true
		return repeated
	}), nil
}

// errorAtToken returns an error that begins with the line and column of the last token.
func (p *ruleParser) errorAtToken(reason string) error {
	line, column := lineAndColumn(p.data, p.tokenStart)
	return cluster.Errorf(xContentParse, "[%d:%d] %s", line, column, reason)
}

func errNoAttribute(key string) error {
	return cluster.Errorf(xContentParse, "%s is not a valid attribute within the workload_group feature.", shorten(key))
}
