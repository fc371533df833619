package expression_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/sim/scenario/expression"
)

// holdsForSevenOfHundred evaluates an expression for a load l, of whose 100 searches 7 were served. It also
// returns the periods that were counted.
func holdsForSevenOfHundred(t *testing.T, text string) (holds bool, counted []expression.Period, err error) {
	t.Helper()
	f, err := scenario.Parse("test.yaml", []byte("load: {l: {burst: 100}}"))
	require.NoError(t, err)
	program, err := f.Compile(scenario.Expression(text), scenario.InRun)
	if err != nil {
		return false, nil, err
	}
	answer := expression.LoadAnswer{Sent: 100, Served: 7, Throttled: 93, ThrottledShare: 0.93}
	holds, err = program.Holds(f.Vars(scenario.InRun, expression.Env{
		Loads: map[string]expression.LoadAnswer{"l": answer},
		Period: func(_ string, p expression.Period) expression.LoadAnswer {
			counted = append(counted, p)
			return answer
		},
	}))
	return holds, counted, err
}

func TestDecimalArithmeticIsExact(t *testing.T) {
	texts := []string{
		"load.l.served >= 7% * load.l.sent",
		"load.l.served == load.l.sent * 0.07",
		"load.l.served - 7% * load.l.sent >= 0",
		"load.l.served == (100% - 93%) * load.l.sent",
		"load.l.served == ceil(7% * load.l.sent)",
		"load.l.served / 7% == load.l.sent",
		"1 - load.l.throttled_share == 7%",
		"let p = 7%; 7 <= p * load.l.sent <= 7",
		"all([load.l], .served >= 7% * .sent)",
		"7 >= 7% * sum([load.l.served, load.l.throttled])",
		"7 >= 7% * max(load.l.sent, 1.5)",
		"load.l.served < 7.0000001% * load.l.sent",
		"1 / 3 * 3 == 1",
		"2 * 1s + 1s == 3s",
		"50% * 100s == 50s",
		"100s * 7% == 7s",
		"49s < 0.5 * 100s and 0.5 * 100s < 51s",
		"50% * 100s * 2 + 1s == 101s",
		"10% * (50% * 100s) == 5s",
		"load.l.throttled_share * 100s == 93s",
		"1 / 3 * 3s == 1s",
		"let p = 7%; p * 100s == 7s",
		"all([50%], # * 100s == 50s)",
		"9e9 * 1s > 744h",
	}
	for tenths := 1; tenths < 1000; tenths += 6 {
		texts = append(texts, fmt.Sprintf("%d.%d%% * 1000 == %d", tenths/10, tenths%10, tenths))
	}
	for _, text := range texts {
		holds, _, err := holdsForSevenOfHundred(t, text)
		require.NoError(t, err, text)
		require.True(t, holds, text)
	}
}

func TestDurationOutOfRangeIsAnError(t *testing.T) {
	for _, text := range []string{
		"1e10 * 1s > 744h", "1e30 * 1s + 1s > 744h", "-1e10 * 1s < 1s", "10000000000 * 1s > 744h", "all([1e10], # * 1s > 744h)",
	} {
		_, _, err := holdsForSevenOfHundred(t, text)
		require.ErrorContains(t, err, "a computed duration is out of range", text)
	}
}

func TestOperandsOfTheLongestDurations(t *testing.T) {
	f := parse(t, "load: {l: {burst: 1}}")
	for text, want := range map[scenario.Expression][]string{
		"9e9 * 1s > 744h":  {"2500000h0m0s"},
		"-9e9 * 1s > 744h": {"-2500000h0m0s"},
		"3s * 3s > 744h":   {"2500000h0m0s"},
		"1e10 * 1s > 744h": nil,
	} {
		program, err := f.Compile(text, scenario.InRun)
		require.NoError(t, err, text)
		_, _, values := program.Operands(f.Vars(scenario.InRun, expression.Env{}))
		require.Equal(t, want, values, text)
	}
}

func TestOnlyANumericCommentIsRejected(t *testing.T) {
	for _, row := range []struct {
		ending   string
		rejected bool
	}{
		{"// 2", true},
		{"//2.5", true},
		{"// (1 + load.l.served)", true},
		{"// 2 // 3", true},
		{"// 2 // half", true},
		{"// it's a start\n + 1 // 2\n", true},
		{"// 2 per node", false},
		{"// see https://example.org//2", false},
		{"// load.l.sent > 2", false},
		{"// 2026-12-01", false},
		{"//", false},
		{"/* // 2\n */", false},
		{`and "a\"// 2" != ""`, false},
	} {
		t.Run(row.ending, func(t *testing.T) {
			holds, _, err := holdsForSevenOfHundred(t, "load.l.throttled < load.l.sent "+row.ending)
			if row.rejected {
				require.ErrorContains(t, err, "// begins a comment")
				return
			}
			require.NoError(t, err)
			require.True(t, holds)
		})
	}
}

func TestChainOfPeriodsIsCountedOnce(t *testing.T) {
	holds, counted, err := holdsForSevenOfHundred(t, "load.l.from(1s).until(5s).from(2s).served == 7")
	require.NoError(t, err)
	require.True(t, holds)
	require.Equal(t, []expression.Period{{From: 2 * time.Second, Until: 5 * time.Second}}, counted)
}
