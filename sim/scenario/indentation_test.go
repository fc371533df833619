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

func TestShiftedLineIsBlamedOnItsIndentation(t *testing.T) {
	parse(t, blockStyleScenario)
	lines := strings.Split(blockStyleScenario, "\n")
	blamed := 0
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
			if err == nil {
				continue
			}
			what := fmt.Sprintf("line %d shifted by %d", i+1, shift)
			assert.NotContains(t, err.Error(), "unexpected colon", what)
			assert.NotContains(t, err.Error(), "unexpected text", what)
			// A key that has moved into another block is valid YAML, and gets the error of that block.
			if strings.Contains(err.Error(), "wrong indentation") {
				blamed++
				assert.Regexp(t, fmt.Sprintf(`^f.yaml:%d:`, i+1), err.Error(), what)
			}
		}
	}
	assert.GreaterOrEqual(t, blamed, 60)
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
		"about: Beware: slow\n  seed: 1":                              "unexpected colon",
		"groups:\n  g: \"a\" b":                                       "unexpected text",
	} {
		_, err := scenario.Parse("f.yaml", []byte(text))
		require.ErrorContains(t, err, want, text)
	}
	parse(t, "about: A text that\n  wraps.\nload: {a: {burst: 1}}")
}
