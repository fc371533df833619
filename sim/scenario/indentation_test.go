package scenario_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

const blockStyleScenario = `about: A limit holds.
seed: 3
cluster:
  managers: 1
  data: 2
  workers: 4
groups:
  g:
    node_limit: 1
    by: username
    resiliency_mode: enforced
steps:
  - at: 1s
    search: a
    user: alice
    group: g
  - at: 2s
    search: b
    takes: 3s
    expect: 200`

const nestedScenario = `groups:
  "g":
    node_limit: 1
    'by': username
  h: {node_limit: 2}
cluster:
  managers: 1
  indices:
    logs:
      shards: 2
    other:
      shards: 1
      replicas: 1
  settings:
    "wlm.workload_group.mode": enabled
  data: 2
steps:
  - "at": 1s
    search: a
  - {at: 2s, search: b}
  - at: 3s
    search: c
    expect:
      - 200
      - took < 5s
seed: 3`

const unindentedListsScenario = `cluster:
  data: 2
steps:
- at: 1s
  search: a
- at: 2s
  search: b
  via: d1
- {at: 3s, search: c}
expect:
- a.status == 200`

func TestShiftedLineIsBlamedOnItsIndentation(t *testing.T) {
	certain, ambiguous := 0, 0
	for _, text := range []string{blockStyleScenario, nestedScenario, unindentedListsScenario} {
		parse(t, text)
		lines := strings.Split(text, "\n")
		for i, line := range lines {
			content := strings.TrimLeft(line, " ")
			for _, shift := range []int{-2, -1, 1, 2} {
				indent := len(line) - len(content) + shift
				if indent < 0 {
					continue
				}
				shifted := slices.Clone(lines)
				shifted[i] = strings.Repeat(" ", indent) + content
				_, err := scenario.Parse("f.yaml", []byte(strings.Join(shifted, "\n")))
				message, what := fmt.Sprint(err), fmt.Sprintf("line %d, %q, shifted by %d", i+1, content, shift)

				// A key that has moved into another block is valid YAML, and gets the error of that block, if any.
				assert.NotRegexp(t, `unexpected (colon|text)|want "key: value"`, message, what)
				if strings.Contains(message, "wrong indentation: either") {
					ambiguous++
					assert.Contains(t, message, fmt.Sprintf(" on line %d ", i+1), what)
				} else if strings.Contains(message, "wrong indentation") {
					certain++
					assert.Regexp(t, fmt.Sprintf(`^f.yaml:%d:`, i+1), message, what)
				}
			}
		}
	}
	assert.GreaterOrEqual(t, certain, 140)
	assert.LessOrEqual(t, ambiguous, 20)
}

func TestBlameGoesToTheLineThatWasChanged(t *testing.T) {
	for _, row := range []struct{ name, text, want string }{
		{
			"a shifted section", "load:\n  web: {every: 1s, for: 2s}\n steps:\n   - {at: 1s, search: a}\nexpect:\n  - a == 200",
			`3:2: wrong indentation: key "steps" starts in column 2, but key "load" on line 1`,
		},
		{
			"a first item that is far too deep",
			"seed: 1\ncluster:\n  data: 2\nsteps:\n      - {at: 1s, search: a}\n  - {at: 2s, search: b}\n  - {at: 3s, search: c}",
			"5:7: wrong indentation: this list item starts in column 7, but the item on line 6",
		},
		{
			"a key in column 1, or two keys that are too deep", "steps:\n  - at: 3s\n    search: a\ngroup: g\n    via: d2\n    takes: 1s",
			`4:1: wrong indentation: either key "group" on line 4 or key "via" on line 5`,
		},
		{
			"several shifted keys", "explore:\n  node: m1\n  actors:\n a: [{search: a}]\n b: [{search: b}]\n c: [{search: c}]",
			`4:2: wrong indentation: key "a" starts in column 2; move it to column 5, and move the rest of its block with it`,
		},
		{
			"the only key of its block", "remotes:\n      far:\n    groups: {}\n    rules: {}\nseed: 1",
			`2:7: wrong indentation: either key "far" on line 2 or key "groups" on line 3`,
		},
		{
			"a file that indents only its nested lists", "steps:\n- {search: a}\nunder:\n  reviewed:\n    - a == 200\n    - a != 429\n  - a != 503",
			`5:5: wrong indentation: either the list item on line 5 or the list item on line 7`,
		},
		{
			"a key after a multi-line string", "about: >\n  text\n cluster:\n  nodes: 3",
			`3:2: wrong indentation: key "cluster" starts in column 2, but key "about" on line 1`,
		},
		{
			"an item's first line that is too deep", "about: >\n  text\nsteps:\n     - at: 1s\n    search: a\n  - at: 3s\n    search: c",
			`4:6: wrong indentation`,
		},
		{"two keys that are too deep", "steps:\n  - at: 1s\n    search: a\n      takes: 1s\n      user: al", `4:7: wrong indentation: key "takes"`},
		{"two keys under the dash", "steps:\n  - at: 1s\n    search: a\n  takes: 1s\n  user: al", `4:3: wrong indentation: key "takes"`},
		{
			"the last two keys of a group", "groups:\n  g:\n    node_limit: 1\n    by: role\n   resiliency_mode: enforced\n   shared_limit: 2",
			`5:4: wrong indentation: key "resiliency_mode"`,
		},
		{"the first two keys of a file", " about: A text.\n seed: 1\ngroups: {}\nsteps: []", `1:2: wrong indentation: `},
		{"a key that is far too deep", "steps:\n  - at: 1s\n    search: a\n              takes: 1s", `4:15: wrong indentation: key "takes"`},
		{"a comment after the dash", "steps:\n  - # first\n    at: 1s\n    search: a\n     takes: 1s", `5:6: wrong indentation: key "takes" starts in column 6, but key "search"`},
		{"a dash on a line of its own", "steps:\n  -\n    at: 1s\n    search: a\n     takes: 1s", `5:6: wrong indentation: key "takes" starts in column 6, but key "search"`},
		{"a name with an umlaut", "groups:\n  büro:\n    node_limit: 1\n    by: role\n     shared_limit: 2", `5:6: wrong indentation: key "shared_limit"`},
		{"a name with a space", "groups:\n  web shop:\n    node_limit: 1\n    by: role\n     shared_limit: 2", `5:6: wrong indentation: key "shared_limit"`},
		{"a last step in column 1", "steps:\n  - {at: 1s, search: a}\n  - {at: 2s, search: b}\n- {at: 4s, search: d}", "4:1: wrong indentation"},
		{"an item among keys", "load:\n  a: {burst: 1}\n  - {burst: 2}", `3:3: want "key: value"`},
		{"a dash between sections", "about: A text.\n-\ngroups: {}", `2:1: want "key: value"`},
		{
			"the first of two items without its dash", "steps:\n    at: 1s\n    search: a\n  - at: 2s\n    search: b",
			`2:5: wrong indentation: either key "at" on line 2 or the list item on line 4`,
		},
		{"a stray dash", "steps:\n  - {at: 1s, search: a}\n- expect:\n  - a == 200", `3:1: unexpected dash: key "expect"`},
		{"a missing dash", "steps:\n  at: 1s\n    search: a\n  - at: 2s\n    search: b", `2:3: missing dash: key "at"`},
	} {
		t.Run(row.name, func(t *testing.T) {
			_, err := scenario.Parse("f.yaml", []byte(row.text))
			require.ErrorContains(t, err, "f.yaml:"+row.want)
		})
	}
}

// Moving either line gives a file that is indented regularly, so the text cannot tell which was meant.
func TestEquallyLikelyLinesAreBothNamed(t *testing.T) {
	for text, want := range map[string]string{
		"cluster:\n  managers: 1\ndata: 2\n  workers: 4":                      `either key "data" on line 3 or key "workers" on line 4 is misplaced`,
		"cluster:\n  managers: 1\nseed: 2\n  profile: x":                      `either key "seed" on line 3 or key "profile" on line 4 is misplaced`,
		"steps:\n- {search: a}\n  - {search: b}":                              "either the list item on line 2 or the list item on line 3 is misplaced",
		"cluster:\n  data: 2\nabout: It is slow, so\n  beware: it takes long": "or quote the text if line 4 continues it",
	} {
		_, err := scenario.Parse("f.yaml", []byte(text))
		require.ErrorContains(t, err, want, text)
	}
}

func TestOnlyMisalignedKeysAreBlamedOnIndentation(t *testing.T) {
	for text, want := range map[string]string{
		"steps:\n  - at: 1s\n    search: a\n      takes: 3s":          `4:7: wrong indentation: key "takes" starts in column 7, but key "search" on line 3 starts in column 5`,
		"seed: 1 # a: b\r\n\r\n# c\r\n  profile: x\r\n":               `4:3: wrong indentation: key "profile"`,
		"about: It is slow, so\n  beware: it takes long":              "or quote the text if this line continues it",
		"groups:\n  g:\n    node_limit: 1\n steps: []":                `4:2: wrong indentation: key "steps" starts in column 2, but key "groups" on line 1`,
		"steps:\n  - {search: a}\n expect: []":                        `3:2: wrong indentation: key "expect" starts in column 2, but key "steps" on line 1`,
		"steps:\n  - {search: a}\n  expect: []":                       `3:3: wrong indentation: key "expect" starts in column 3, but key "steps" on line 1`,
		"steps:\n  - {search: a}\n   - {search: b}":                   "3:4: wrong indentation: this list item starts in column 4, but the item on line 2",
		"steps:\n    - {search: a}\n  - {search: b}\n  - {search: c}": "2:5: wrong indentation: this list item",
		"cluster:\n   data: 2\n   queue: 3\n    workers: 4":           `4:5: wrong indentation: key "workers"`,
		"steps:\n  - at: 1s\n    search: a\n  takes: 3s":              `key "takes" starts in column 3, but key "search" on line 3`,
		"steps:\n  - search: a\n    via:\n      - d1\n   - search: b": "5:4: wrong indentation: this list item starts in column 4, but the item on line 2",
		"groups:\n  g:\n    node_limit: 1\n     \"by\": role":         `4:6: wrong indentation: key "by" starts in column 6, but key "node_limit" on line 3`,
		"about: |\n  a: b\n    c: d\nseed: 1\n profile: x":            `5:2: wrong indentation: key "profile" starts in column 2, but key "seed" on line 4`,
		"steps:\n  - {at: 1s,\n   search: a}\n   - {search: b}":       "4:4: wrong indentation: this list item starts in column 4, but the item on line 2",
		"cluster:\n  nodes 3 # c\n  queue: 5":                         "unexpected text",
		"cluster:\n    data: 2\ngroups:\n        g: {}\n    h: {}":    `key "g" on line 4`,
		"about: It is slow,\n  so beware: it takes long":              "unexpected colon",
		"cluster {data: 1,\n         managers: 1}\nsteps: []":         "unexpected colon",
		"about: >\n  It is slow, and\n so beware: it takes long":      "unexpected text",
		"about: It runs two loads\n  in this order:\n  web and batch": "unexpected colon",
		"about: Beware: slow\n  seed: 1":                              "unexpected colon",
		"groups:\n  g: \"a\" b":                                       "unexpected text",
	} {
		_, err := scenario.Parse("f.yaml", []byte(text))
		require.ErrorContains(t, err, want, text)
	}
	parse(t, "about: A text that\n  wraps.\nload: {a: {burst: 1}}")
}

func TestFollowingTheAdviceForAKeyBelowBracesFixesTheFile(t *testing.T) {
	const inside = "move it inside the braces"
	for _, row := range []struct{ name, text, advice, followed string }{
		{
			"a key of the cluster", "cluster: {nodes: 3}\n  failure_detection: opensearch\nseed: 1",
			`"failure_detection" belongs to the { } on line 1, ` + inside, "cluster: {nodes: 3, failure_detection: opensearch}\nseed: 1",
		},
		{
			"that key after it was lined up", "cluster: {nodes: 3}\nfailure_detection: opensearch\nseed: 1",
			"move it inside the { } of cluster", "cluster: {nodes: 3, failure_detection: opensearch}\nseed: 1",
		},
		{
			"a key of a group", "groups:\n  g: {node_limit: 1} # low\n\n    by: role",
			`"by" belongs to the { } on line 2, ` + inside, "groups:\n  g: {node_limit: 1, by: role} # low",
		},
		{
			"a key between two steps", "steps:\n  - {at: 1s, search: a}\n    expect: 200\n  - {at: 2s, search: b}",
			`"expect" belongs to the { } on line 2, ` + inside, "steps:\n  - {at: 1s, search: a, expect: 200}\n  - {at: 2s, search: b}",
		},
		{
			"braces on two lines", "steps:\r\n- {at: 1s,\r\n   search: a}\r\n  expect: 200",
			`"expect" belongs to the { } on line 2, ` + inside, "steps:\r\n- {at: 1s,\r\n   search: a, expect: 200}",
		},
		{
			"a key with a block", "cluster: {nodes: 3}\n  indices:\n    a: {shards: 1}",
			`"indices" belongs to the { } on line 1, remove those braces, and write one key per line`,
			"cluster:\n  nodes: 3\n  indices:\n    a: {shards: 1}",
		},
	} {
		t.Run(row.name, func(t *testing.T) {
			_, err := scenario.Parse("f.yaml", []byte(row.text))
			require.ErrorContains(t, err, row.advice)
			parse(t, row.followed)
		})
	}
}

func TestShiftedLinesNearBracesKeepTheirPlace(t *testing.T) {
	for _, row := range []struct {
		text, want    string
		mayBeInBraces bool
	}{
		{"cluster: {nodes: 3}\n  steps:\n    - {search: a}", `2:3: wrong indentation: key "steps" starts in column 3, but key "cluster" on line 1`, true},
		{"cluster: {nodes: 3}\nseed: 1\n  profile: x", `3:3: wrong indentation: key "profile"`, false},
		{"groups:\n  g: {node_limit: 1}\n steps: []", `3:2: wrong indentation: key "steps"`, false},
		{"steps:\n  - {search: a}\n  expect: []", `3:3: wrong indentation: key "expect"`, false},
		{"steps:\n  - {search: a}\n   - search: b", "3:4: wrong indentation: this list item", false},
	} {
		_, err := scenario.Parse("f.yaml", []byte(row.text))
		require.ErrorContains(t, err, "f.yaml:"+row.want)
		require.Equal(t, row.mayBeInBraces, strings.Contains(err.Error(), "braces"), row.text)
	}
}
