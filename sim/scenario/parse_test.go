package scenario_test

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/golden"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// base is a valid file, to which tests add what they are about.
const base = "groups: {analytics: {node_limit: 2}}\n"

func read(t testing.TB, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	return string(text)
}

func parse(t testing.TB, text string, set ...string) *scenario.File {
	t.Helper()
	f, err := scenario.Parse("file.yaml", []byte(text), set...)
	require.NoError(t, err)
	return f
}

// Invariant 2: the errors of each paragraph of a file, under the lines that they are about.
func TestMistakes(t *testing.T) {
	for _, path := range []string{"testdata/mistakes.txt", "testdata/expressions.txt"} {
		paragraphs := strings.Split(strings.TrimSpace(read(t, path)), "\n\n")
		parse(t, paragraphs[0])
		for i, text := range paragraphs[1:] {
			got := withErrors(paragraphs[0], errorLine.ReplaceAllString(text+"\n", ""))
			if !golden.Updating() {
				require.Equal(t, text, got, "%s differs; if that is intended, run make golden", path)
			}
			paragraphs[i+1] = got
		}
		golden.Check(t, path, strings.Join(paragraphs, "\n\n")+"\n")
	}
}

// errorLine matches an error under the line that it is about.
var errorLine = regexp.MustCompile(`(?m)^ *\^ .*\n`)

func withErrors(base, text string) string {
	_, err := scenario.Parse("file.yaml", []byte(base+"\n"+text))
	errs, _ := err.(scenario.ValidationErrors)
	var b strings.Builder
	for i, line := range strings.Split(strings.TrimSuffix(text, "\n"), "\n") {
		b.WriteString(line + "\n")
		for _, f := range errs {
			if f.Line == strings.Count(base, "\n")+2+i {
				fmt.Fprintf(&b, "%*s %s\n", f.Col, "^", f.Message)
			}
		}
	}
	return strings.TrimSuffix(b.String(), "\n")
}

// Invariant 2: Parse reports all errors of a file at once.
func TestAllErrorsOfAFileAreReportedAtOnce(t *testing.T) {
	_, err := scenario.Parse("invalid.yaml", []byte(read(t, "testdata/invalid.yaml")))
	require.IsType(t, scenario.ValidationErrors{}, err)
	golden.Check(t, "testdata/invalid.golden", err.Error()+"\n")
}

// Invariant 2: the caret is in the right column after characters of several bytes, and a
// long line is cut around the error.
func TestTheCaretPointsToTheError(t *testing.T) {
	_, err := scenario.Parse("f.yaml", []byte("load: {größe: {clinets: 1}}\n"))
	require.ErrorContains(t, err, `f.yaml:1:16: unknown key "clinets": did you mean "clients"?
    load: {größe: {clinets: 1}}
                   ^`)
	_, err = scenario.Parse("f.yaml", []byte("users: {"+strings.Repeat("a", 500)+": [1]}\n"))
	lines := strings.Split(err.Error(), "\n")
	require.Len(t, lines[1], 164)
	require.Equal(t, "1]}", lines[1][len(lines[2])-1:])
}

// Very many errors, or allowed words, get a short list.
func TestListsInErrorsAreLimited(t *testing.T) {
	_, err := scenario.Parse("f.yaml", []byte("steps:\n"+strings.Repeat("  - {at: 1s, search: 1}\n", scenario.MaxShownErrors+5)))
	require.Len(t, err, scenario.MaxShownErrors+5)
	require.True(t, strings.HasSuffix(err.Error(), "and 5 more"))
	_, err = scenario.Parse("f.yaml", []byte("cluster: {data: 100}\nsteps: [{at: 1s, search: a, via: x}]"))
	require.ErrorContains(t, err, "m1, m2, m3, d1, d2, d3,")
	require.ErrorContains(t, err, "and 74 more")
}

// Invariant 1: text that is no YAML mapping, or too large, gets an error.
func TestTextsThatAreNotScenarios(t *testing.T) {
	race := "explore: {node: m1, actors: {"
	for i := range scenario.MaxExploredActors + 1 {
		race += fmt.Sprintf("a%d: [{search: s%d}], ", i, i)
	}
	for _, test := range []struct{ text, want string }{
		{"", "f.yaml:1:1: the file is empty"},
		{"# only a comment", "the file is empty"},
		{"\xff", "not UTF-8"},
		{"seed: 1\nabout: caf\xe9", ":2:11: byte 0xE9 is not UTF-8, so the file may be Latin-1"},
		{"17", "the file must be a mapping but is a number"},
		{"[]", "the file must be a mapping but is a list"},
		{strings.Repeat("[", 100000), "nested deeper than 32"},
		{strings.Repeat("- ", 100000), "nested deeper than 32"},
		{"a: " + strings.Repeat(" ", 4<<20), "bytes long: the maximum is 4194304"},
		{"steps: [{at: 1s, search: a, user: " + strings.Repeat("u", 1025) + "}]", "the name is 1025 bytes long: want 1 to 1024"},
		{"expect: [" + strings.Repeat("1 + ", 1000) + "1 == 1001]", "the expression is 4009 bytes long: the maximum is 2000"},
		{"explore: {actors: {a: [{search: s}]}}", "without explore.node the whole cluster is explored, but it has 6 nodes and the maximum is 5"},
		{race + "}}", "17 actors: the maximum is 16"},
	} {
		_, err := scenario.Parse("f.yaml", []byte(test.text))
		require.ErrorContains(t, err, test.want)
	}
}

// Some editors write a byte order mark, and the line ends of Windows.
func TestTextFromOtherEditorsParses(t *testing.T) {
	require.True(t, scenario.Equal(parse(t, "seed: 1\nabout: x\n"), parse(t, "\uFEFFseed: 1\r\nabout: x\r\n")))
}

// The shortest file, and what its comments say.
func TestTheStarterHasTwoSearchesForOnePermit(t *testing.T) {
	f := parse(t, scenario.Starter())
	require.Equal(t, scenario.Limit(1), f.Groups[0].NodeLimit)
	a, b := f.Steps[0], f.Steps[1]
	require.Equal(t, []string{"a", "b"}, []string{a.ID(), b.ID()})
	require.Greater(t, a.At+a.Search.Takes.Fixed, b.At, "b meets a")
	require.Equal(t, []scenario.Expression{"200"}, a.Expect)
	require.Equal(t, []scenario.Expression{"429"}, b.Expect)
}

// Invariant 6: Filled sets the missing fields and changes no others.
func TestFilledSetsTheDefaults(t *testing.T) {
	f := parse(t, `groups: {g: {node_limit: 1}}
load: {a: {clients: 1, for: 1s, retry: {attempts: 2}}}
steps:
  - {at: 1s, search: a}
  - {after: a, crash: d1}
`)
	was := string(scenario.Print(f))
	race := parse(t, `explore: {node: d1, before: [{put_group: g}], actors: {a: [{search: one}], b: [{search: two}]}}`)
	golden.Check(t, "testdata/filled.golden", string(scenario.Print(f.Filled()))+"---\n"+string(scenario.Print(race.Filled())))
	require.Equal(t, was, string(scenario.Print(f)), "the file itself does not change")

	given := "profile: submitted\ncluster: {data: 2, settings: {wlm.workload_group.mode: disabled}, latency: 0s}\ngroups: {g: {resource_limits: {memory: 0.5}}}\n"
	filled := parse(t, given).Filled()
	require.Equal(t, "submitted", filled.Profile)
	require.Equal(t, scenario.Setting("disabled"), filled.Cluster.Settings[cluster.SettingMode])
	require.Equal(t, &scenario.Range{}, filled.Cluster.Latency)
	require.Equal(t, 2, filled.Cluster.Data)
	require.Equal(t, map[string]float64{"memory": 0.5}, filled.Groups[0].ResourceLimits)
}

func TestForReplacesTheExpectations(t *testing.T) {
	for _, path := range []string{"testdata/design.yaml", "testdata/explore.yaml"} {
		f := parse(t, read(t, path))
		require.True(t, scenario.Equal(f, f.For(f.Filled().Profile)))
		s := f.For("submitted")
		require.Equal(t, "submitted", s.Profile)
		require.Equal(t, f.Under["submitted"], s.Expect)
		require.Equal(t, f.Line("under.submitted[0]"), s.Line("expect[0]"), "the replacing expressions have their own lines")
		require.NotEqual(t, f.Line("expect[0]"), s.Line("expect[0]"))
		for _, profile := range []string{"3.10", "reviewed"} {
			require.Equal(t, f.Expect, f.For(profile).Expect, "without others, the file's own stay")
		}
	}
}

func TestLineFindsKeysAndTheirParents(t *testing.T) {
	f := parse(t, "load:\n  a: {clients: 1, for: 1s}\nsteps:\n  - {at: 1s, search: a}\n  - at: 2s\n    search: b\nexpect:\n  - a.status == 200\n")
	require.Equal(t, 2, f.Line("load.a"))
	require.Equal(t, 4, f.Line("steps[0]"))
	require.Equal(t, 6, f.Line("steps[1].search"))
	require.Equal(t, 5, f.Line("steps[1].via"), "the line of the nearest parent")
	require.Equal(t, 8, f.Line("expect[0]"))
	require.Equal(t, 0, (&scenario.File{}).Line("expect[0]"))
}

// Steps at the same time start in file order, and one after another step when that one starts.
func TestOrderOfSteps(t *testing.T) {
	f := parse(t, `steps:
  - {at: 3s, search: late}
  - {at: 1s, search: first}
  - {at: 1s, search: second}
  - {after: first, at: 1s, search: third}
  - {after: third, search: fourth}
  - {at: 2500ms, search: fifth}
`)
	require.Equal(t, []int{1, 2, 3, 4, 5, 0}, f.Order())
}

// A group can be created or updated by a command.
func TestGroupsAreConvertedToCommands(t *testing.T) {
	g := scenario.Group{Name: "g"}
	made := g.Create()
	require.Equal(t, cluster.Enforced, made.ResiliencyMode)
	require.Equal(t, map[string]float64{"cpu": 0.01}, made.ResourceLimits)
	require.Nil(t, made.Throttling)
	require.Equal(t, cluster.UpdateGroup{Name: "g"}, g.Update(), "an update changes only what it has")

	g.NodeLimit = scenario.NoLimit
	require.Nil(t, g.Create().Throttling)
	require.Equal(t, cluster.ThrottlingPatch{Clear: true}, g.Update().Throttling)

	g.NodeLimit, g.By = 5, cluster.ByRole
	limit := int64(5)
	require.Equal(t, &cluster.Throttling{Attribute: cluster.ByRole, NodeLimit: &limit}, g.Create().Throttling)
	require.Equal(t, cluster.ThrottlingPatch{Attribute: cluster.Give(cluster.ByRole), NodeLimit: cluster.Give(limit)}, g.Update().Throttling)
}

func TestCommonGuessesNameTheRightKey(t *testing.T) {
	for file, want := range map[string]string{
		"steps: [{at: 1s, heal: all}]":                             `unknown key "heal": use end`,
		"steps: [{at: 1s, search: a, role: r}]":                    "alice: [analyst] under the top-level key users",
		"steps: [{at: 1s, search: a, node: d1}]":                   `unknown key "node": use via`,
		"load: {l: {burst: 2, retries: 3}}":                        `unknown key "retries": use retry`,
		"load: {l: {burst: 2, retry: {attempts: 2, backoff: 1s}}}": `unknown key "backoff": use wait`,
	} {
		_, err := scenario.Parse("f.yaml", []byte(file))
		require.ErrorContains(t, err, want, file)
	}
}

func TestCtlCommandsSuggestAValidStep(t *testing.T) {
	for _, command := range []string{"kill", "restart", "stop", "partition", "slow", "create_group", "update_group"} {
		_, err := scenario.Parse("f.yaml", []byte("steps: [{at: 1s, "+command+": m1, for: 5s}]"))
		var errs scenario.ValidationErrors
		require.ErrorAs(t, err, &errs)
		require.Len(t, errs, 1)
		_, example, found := strings.Cut(errs[0].Message, ", as in ")
		require.True(t, found, errs[0].Message)
		_, err = scenario.Parse("f.yaml", []byte("steps: ["+example+"]"))
		require.NoError(t, err)
	}
}
