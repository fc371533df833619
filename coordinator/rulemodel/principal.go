package rulemodel

import (
	"strings"

	"github.com/wlmsim/wlmsim/wlm"
)

// Parsed returns a principal after the security plugin has written it to its user info string and parsed it again.
// That trims the user's name, and makes each part of a role between commas a role. Only OpenSearch 3.10, which
// [wlm.JoinUnitSeparator] stands for, does that.
func Parsed(p wlm.Principal, switches wlm.Switches) wlm.Principal {
	if switches.PrincipalJoin != wlm.JoinUnitSeparator {
		return p
	}
	parsed := wlm.Principal{User: strings.TrimFunc(p.User, func(r rune) bool { return r <= ' ' })}
	for _, role := range p.Roles {
		for part := range strings.SplitSeq(role, ",") {
			if part != "" {
				parsed.Roles = append(parsed.Roles, part)
			}
		}
	}
	return parsed
}
