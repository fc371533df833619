package wlm

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// maxUserInfoFields is the maximum number of fields in the string that [ExtractPrincipal] parses: the
// name, the backend roles, the roles, and fields about tenants.
const maxUserInfoFields = 8

// ExtractPrincipal parses the user info string of OpenSearch's security plugin:
// name|backend_roles|roles|tenant. Lists are separated by commas; a '|'
// inside a field is escaped by a backslash, and nothing else is. The principal gets the name
// and the roles, not the backend roles. Fields at the end may be missing. A
// string without a name or with too many fields is an error.
//
// The plugin does not escape commas, so a role with a comma becomes two roles.
func ExtractPrincipal(info string) (Principal, error) {
	fields := splitPipes(info)
	if len(fields) > maxUserInfoFields {
		return Principal{}, fmt.Errorf("user info has %d fields: the maximum is %d", len(fields), maxUserInfoFields)
	}
	p := Principal{User: fields[0]}
	if p.User == "" {
		return Principal{}, errors.New("user info has no name")
	}
	if len(fields) > 2 && fields[2] != "" {
		p.Roles = strings.Split(fields[2], ",")
	}
	return p, nil
}

// Extracted returns p as the auto-tagging rules and the throttle see it. In OpenSearch 3.10, which
// [JoinUnitSeparator] stands for, both get the principal from the security plugin's user info string. Parsing that
// string trims the user's name, and splits each role at its commas. With other values of principal_join, the
// result is p.
//
// Extracted allocates only if a role has a comma. It does not modify p.Roles.
func (s *Switches) Extracted(p Principal) Principal {
	if s.PrincipalJoin != JoinUnitSeparator {
		return p
	}
	p.User = javaTrim(p.User)
	if slices.ContainsFunc(p.Roles, func(role string) bool { return strings.Contains(role, ",") }) {
		p.Roles = strings.FieldsFunc(strings.Join(p.Roles, ","), func(r rune) bool { return r == ',' })
	}
	return p
}

// javaTrim removes blanks and control characters from both ends of a text, like Java's String.trim.
func javaTrim(text string) string {
	return strings.TrimFunc(text, func(r rune) bool { return r <= ' ' })
}

// splitPipes splits a string at unescaped pipes and unescapes the fields. A
// backslash before any other character, or at the end, is kept.
func splitPipes(text string) []string {
	var fields []string
	var field strings.Builder
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '\\' && i+1 < len(text) && text[i+1] == '|':
			i++
			field.WriteByte(text[i])
		case c == '|':
			fields = append(fields, field.String())
			field.Reset()
		default:
			field.WriteByte(c)
		}
	}
	return append(fields, field.String())
}
