package world_test

import (
	"strings"
	"testing"

	"github.com/wlmsim/wlmsim/coordinator/rest"
)

// The names that nodes get are marked to find them in the network traffic. That must not
// change what a search does.
func TestMarkedNamesBehaveAsTheirOriginals(t *testing.T) {
	for name, text := range map[string]string{
		"a rule names one of two roles": `
switches: {role_choice: smallest}
users: {one: [alpha], two: [alpha, beta]}
groups: {g: {node_limit: 1, by: role}}
rules: {others: {group: g, indices: [other], roles: [beta]}}
steps:
  - {at: 1s, search: a, user: one, group: g, takes: 5s, expect: 200}
  - {at: 2s, search: b, user: two, group: g, expect: 429}
`,
		"the longest name": `
groups: {g: {node_limit: 1, by: username}}
steps:
  - {at: 1s, search: a, user: ` + strings.Repeat("x", rest.MaxName) + `, group: g, expect: 200}
`,
	} {
		t.Run(name, func(t *testing.T) { holds(t, run(t, text)) })
	}
}
