package report_test

import (
	"bytes"
	"encoding/xml"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/report"
	"github.com/wlmsim/wlmsim/sim/result"
)

func junitNames(t *testing.T, results ...*result.Result) (names []string) {
	t.Helper()
	for _, r := range results {
		r.File, r.Seed, r.Profile = "a.yaml", 2, "3.10"
	}
	var b bytes.Buffer
	require.NoError(t, report.Write(&b, "junit", results, report.Options{}))
	var parsed struct {
		Cases []struct {
			Name string `xml:"name,attr"`
		} `xml:"testsuite>testcase"`
	}
	require.NoError(t, xml.Unmarshal(b.Bytes(), &parsed))
	for _, c := range parsed.Cases {
		names = append(names, c.Name)
	}
	return names
}

func TestJUnitNameGainsOnlyTheFlagsThatItOmits(t *testing.T) {
	const (
		run     = "wlmsim run a.yaml --seed 2 --profile 3.10"
		explore = "wlmsim explore a.yaml --profile 3.10"
		quoted  = ` --set 'about=it'\''s --live now' --twice`
	)
	rows := []struct {
		name   string
		result result.Result
		gained string
	}{
		{"plain run", result.Result{Repeat: run}, ""},
		{"plain exploration", result.Result{Repeat: explore}, ""},
		{"whole cluster under run --seed", result.Result{Repeat: explore + " --set seed=2"}, ""},
		{"hung exploration", result.Result{Repeat: explore + " --schedule a", StartedAs: explore, Incomplete: true}, ""},
		{"crashed exploration", result.Result{Repeat: explore + " --schedule a", StartedAs: explore}, " --schedule a"},
		{"spelling of 0.6.0", result.Result{Repeat: "wlmsim explore a.yaml --schedules=5 --profile 3.10"}, " --schedules 5"},
		{"generated test", result.Result{Repeat: "wlmsim fuzz --seed 2 --profile 3.10 --profile reviewed"}, ""},
		{"problem of a campaign", result.Result{Repeat: "wlmsim run a.yaml --jobs=1 --set=a=1 --twice=true"}, ""},
		{"value", result.Result{Repeat: run + " --set a=1 --live"}, " --set a=1 --live"},
		{"quoted value", result.Result{Repeat: run + quoted}, quoted},
		{"compared value", result.Result{Repeat: run + " --set a=1 --set b=2", Compared: []string{"a=1"}}, " a=1 --set b=2"},
		{"bounds", result.Result{Repeat: explore + " --schedules 5 --preemptions all"}, " --schedules 5 --preemptions all"},
		{"replay", result.Result{Repeat: explore + " --schedule 'a b'"}, " --schedule 'a b'"},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			require.Equal(t, []string{"a (seed 2, 3.10)" + row.gained}, junitNames(t, &row.result))
		})
	}
}

func TestJUnitNamesOfComparedValuesDifferAcrossReports(t *testing.T) {
	limited := func(group string) *result.Result {
		assignment := "groups." + group + ".node_limit=1"
		return &result.Result{Repeat: "wlmsim run a.yaml --set " + assignment, Compared: []string{assignment}}
	}
	want := []string{
		"a (seed 2, 3.10) node_limit=1 --set groups.g.node_limit=1",
		"a (seed 2, 3.10) node_limit=1 --set groups.h.node_limit=1",
	}
	require.Equal(t, want, junitNames(t, limited("g"), limited("h")))
	require.Equal(t, want[1:], junitNames(t, limited("h")))
}
