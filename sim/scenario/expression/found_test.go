package expression_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/sim/scenario/expression"
)

func TestTheValuesOfAnExpectation(t *testing.T) {
	f, err := scenario.Parse("x.yaml", []byte("steps:\n  - {at: 1s, search: one}\n"))
	require.NoError(t, err)
	vars := expression.AnswerVars(expression.SearchAnswer{Status: 429, Took: 1234567 * time.Microsecond})
	for text, want := range map[scenario.Expression]string{
		"status == 200":                  "429",
		"took < 1s":                      "1.235s",
		"status == 429 and took > 2s":    "status is 429, took is 1.235s",
		"not permit":                     "false",
		"status >= 200 and status < 500": "429",
	} {
		p, err := f.Compiler(scenario.InRun).CompileBeside(&f.Steps[0].Action, text)
		require.NoError(t, err)
		require.Equal(t, want, p.Values(vars), text)
	}
}

func TestValuesIncludeAnIDWithAHyphen(t *testing.T) {
	f, err := scenario.Parse("x.yaml", []byte("steps:\n  - {at: 1s, search: my-search}\n"))
	require.NoError(t, err)
	p, err := f.Compile("my-search == 200", scenario.InRun)
	require.NoError(t, err)
	vars := map[string]any{"my-search": expression.SearchAnswer{Answer: scenario.Answer{Status: 429}}}
	require.Equal(t, "429", p.Values(vars))
}
