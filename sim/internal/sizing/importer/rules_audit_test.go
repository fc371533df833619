package importer_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/rollingindex"
	"github.com/wlmsim/wlmsim/sim/internal/sizing/importer"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/sim/simtest"
)

// operator imports a simulated cluster, and follows the advice on its rules through the HTTP API.
type operator struct {
	*simtest.Cluster
	t *testing.T
}

func operate(t *testing.T, seed uint64, groupsAndRules string, do func(o operator)) {
	const site = `
cluster: {nodes: 1, indices: {logs-1: {}, logs-app-1: {}, shop: {}}, settings: {wlm.autotagging.max_rules: 200}}
users: {carol: [ops]}
`
	simtest.Run(t, simtest.Options{Scenario: site + groupsAndRules, Seed: seed}, func(c *simtest.Cluster) { do(operator{c, t}) })
}

func (o operator) draft() *importer.Draft {
	seen, err := importer.Watch(o.Context(), importer.Login{URL: o.URL("m1"), Transport: o.Transport()}, time.Second, func(time.Duration) {})
	require.NoError(o.t, err)
	return seen.Draft(1, false)
}

// audit returns the import's warnings and advice about rules.
func (o operator) audit() (lines string) {
	var report strings.Builder
	o.draft().Report(&report)
	for line := range strings.Lines(report.String()) {
		isAboutRules := strings.Contains(line, "rule") || strings.Contains(line, "to enabled")
		if isAboutRules && (strings.HasPrefix(line, "warning") || strings.HasPrefix(line, "advice")) {
			lines += line
		}
	}
	return lines
}

// send sends a request that must succeed, and returns the "_id" of its response, if any.
func (o operator) send(method, path, body string) (groupID string) {
	request, err := http.NewRequestWithContext(o.Context(), method, o.URL("m1")+path, strings.NewReader(body))
	require.NoError(o.t, err)
	request.Header.Set("Content-Type", "application/json")
	response, err := o.Client().Do(request)
	require.NoError(o.t, err)
	defer response.Body.Close()

	text, err := io.ReadAll(response.Body)
	require.NoError(o.t, err)
	require.Equal(o.t, http.StatusOK, response.StatusCode, "%s %s: %s", method, path, text)
	var created struct {
		ID string `json:"_id"`
	}
	require.NoError(o.t, json.Unmarshal(text, &created))
	return created.ID
}

const rulesRoute = "/_rules/workload_group/"

func (o operator) updateRule(id, body string) { o.send(http.MethodPut, rulesRoute+id, body) }

func awaitRefresh() { time.Sleep(6 * time.Second) }

// joins reports whether the node counts a search in a group.
func (o operator) joins(user, index, group string) bool {
	before := o.Stats("m1", group).TotalCompletions
	o.Search(simtest.Search{User: user, Index: index, Takes: time.Millisecond}).Wait()
	time.Sleep(10 * time.Millisecond)
	return o.Stats("m1", group).TotalCompletions > before
}

var ruleID = regexp.MustCompile(`[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`)

// rulesAfter returns the IDs that follow some words on their line.
func rulesAfter(t *testing.T, text, words string) []string {
	require.Contains(t, text, words)
	_, rest, _ := strings.Cut(text, words)
	line, _, _ := strings.Cut(rest, "\n")
	return ruleID.FindAllString(line, -1)
}

func TestSafeRulesGetNoWarningAndNoGroupIDs(t *testing.T) {
	for _, row := range []struct{ name, rules string }{
		{"no rules", ""},
		{"disjoint patterns", "a: {group: a, indices: [logs-1*]}, b: {group: b, indices: [logs-app-*]}, c: {group: c, indices: [shop]}"},
		{"an overlap without a third group", "a: {group: a, indices: [logs-*]}, b: {group: b, indices: [logs-app-*]}"},
		{"a user, a role and an index", "a: {group: a, users: [ann]}, b: {group: b, roles: [ops]}, c: {group: c, indices: ['*']}"},
		{"rules that pool into no more", "a: {group: a, users: [ann], indices: [logs-1]}, b: {group: a, users: [an*], indices: [logs-*]}"},
	} {
		t.Run(row.name, func(t *testing.T) {
			operate(t, 1, "groups: {a: {}, b: {}, c: {}}\nrules: {"+row.rules+"}", func(o operator) {
				assert.Empty(t, o.audit())
				assert.Empty(t, o.draft().File.GroupIDs)
			})
		})
	}
}

func TestMovingAPooledRuleEndsThePooling(t *testing.T) {
	for _, row := range []struct{ name, rules, example, strayUser string }{
		{
			"each user has an index", "a: {group: g, users: [ann], indices: [logs-1]}, b: {group: g, users: [bob], indices: [shop]}",
			`searches of "(shop" by user "ann|logs-1" by user "bob)"`, "ann",
		},
		{"a user and an index", "a: {group: g, users: [ann]}, b: {group: g, indices: [logs-1]}", "searches of any index by any user", "eve"},
	} {
		t.Run(row.name, func(t *testing.T) {
			operate(t, 1, "groups: {g: {}}\nrules: {"+row.rules+"}", func(o operator) {
				said := o.audit()
				require.Regexp(t, `together give group "g" `+row.example, said)
				require.NotContains(t, string(o.draft().Text()), `"ann"`)
				require.True(t, o.joins(row.strayUser, "shop", "g"))

				id := o.send(http.MethodPut, "/_wlm/workload_group", `{"name":"new","resiliency_mode":"monitor","resource_limits":{"cpu":0.1}}`)
				o.updateRule(rulesAfter(t, said, "no single rule matches")[1], fmt.Sprintf(`{"workload_group":%q}`, id))
				awaitRefresh()
				assert.False(t, o.joins(row.strayUser, "shop", "g"))
				assert.Empty(t, o.audit())
			})
		})
	}
}

func TestUpdatingADescriptionRepairsADisabledRule(t *testing.T) {
	for _, row := range []struct{ shared, rules string }{
		{"no index pattern", "a: {group: g, users: [ann]}, b: {group: g, users: [bob]}"},
		{"no user or role", "a: {group: g, indices: [logs-1]}, b: {group: g, indices: [shop]}"},
		{`the index pattern "shop"`, "a: {group: g, users: [ann], indices: [shop, logs-1]}, b: {group: g, users: [bob], indices: [shop, logs-1]}"},
	} {
		t.Run(row.shared, func(t *testing.T) {
			operate(t, 1, "groups: {g: {}}\nrules: {"+row.rules+"}", func(o operator) {
				said := o.audit()
				require.Contains(t, said, "have "+row.shared)
				require.NotContains(t, said, "no single rule")
				isAnyTagged := func() bool { return o.joins("ann", "logs-1", "g") || o.joins("bob", "shop", "g") }

				ids := rulesAfter(t, said, `in group "g"`)
				o.send(http.MethodDelete, rulesRoute+ids[0], "")
				awaitRefresh()
				require.False(t, isAnyTagged())
				o.updateRule(ids[1], `{"description":"repaired"}`)
				awaitRefresh()
				assert.True(t, isAnyTagged())
			})
		})
	}
}

const overlappingRules = `
groups: {logs: {}, app: {}, shop: {}, blog: {}}
rules:
  logs: {group: logs, indices: [logs-*]}
  app: {group: app, indices: [logs-app-*]}
  shop: {group: shop, indices: [shop]}
  blog: {group: blog, indices: [blog]}
`

func TestImportPredictsWhatTheIDsDecide(t *testing.T) {
	seeds := uint64(40)
	if testing.Short() {
		seeds = 10
	}
	outcomes := map[bool]int{}
	for seed := uint64(1); seed <= seeds; seed++ {
		var imported *scenario.File
		var joined bool
		operate(t, seed, overlappingRules, func(o operator) {
			said := o.audit()
			imported, joined = o.draft().File, o.joins("ann", "logs-app-1", "app")
			if !strings.Contains(said, "may go to") {
				outcomes[joined]++
				want := map[bool]string{true: "app", false: "logs"}[joined]
				require.Contains(t, said, fmt.Sprintf(`searches of "logs-app-*" by any user go to group %q`, want), "seed %d", seed)
			}

			if seed%2 == 0 {
				o.updateRule(rulesAfter(t, said, `group "logs"`)[0], `{"index_pattern":["logs-1*"]}`)
			} else {
				o.updateRule(rulesAfter(t, said, `{"username": ["*"]} to`)[0], `{"principal":{"username":["*"]}}`)
			}
			awaitRefresh()
			assert.True(t, o.joins("ann", "logs-app-1", "app") && o.joins("ann", "logs-1", "logs"), "seed %d", seed)
			assert.Empty(t, o.audit(), "seed %d", seed)
		})

		ids, err := json.Marshal(imported.GroupIDs)
		require.NoError(t, err)
		operate(t, seed+1000, fmt.Sprintf("%sgroup_ids: %s", overlappingRules, ids), func(o operator) {
			assert.Equal(t, joined, o.joins("ann", "logs-app-1", "app"), "a run with the IDs of seed %d", seed)
		})
	}
	require.Len(t, outcomes, 2, "the seeds must show both outcomes")
}

func TestAnyUserIsAdvisedOnlyIfItHelps(t *testing.T) {
	nested := strings.Replace(overlappingRules, "[shop]", "[logs-app-us-*]", 1)
	for _, rule := range []string{"roles: [ops]", "indices: [logs-app-eu-*]"} {
		operate(t, 1, strings.Replace(nested, "indices: [blog]", rule, 1), func(o operator) {
			said := o.audit()
			assert.Contains(t, said, "narrow the rules", rule)
			assert.NotContains(t, said, "username", rule)
		})
	}
}

func TestDeletingRulesLoadsTheOneThatWasLeftOut(t *testing.T) {
	text := "groups: {g: {}, last: {}}\nrules:\n"
	for i := range 50 {
		text += fmt.Sprintf("  r%d: {group: g, indices: [index-%[1]d]}\n", i)
	}
	operate(t, 1, text+"  last: {group: last, indices: [shop]}", func(o operator) {
		said := o.audit()
		require.False(t, o.joins("ann", "shop", "last"))
		require.Equal(t, "last", o.draft().File.Rules[50].Group)
		leftOut, others := rulesAfter(t, said, "only 50 of the cluster's 51 rules"), rulesAfter(t, said, `in group "g"`)
		require.Len(t, leftOut, 1)
		require.NotContains(t, others, leftOut[0])

		o.send(http.MethodDelete, rulesRoute+others[0], "")
		awaitRefresh()
		assert.True(t, o.joins("ann", "shop", "last"))
		assert.NotContains(t, o.audit(), "loads only")
	})
}

func TestImportedRulesBeginWithTheUnsortedFirstPage(t *testing.T) {
	p := newPagedRules(120)
	f := importFrom(t, &p.fake, p)
	for _, r := range p.rules[:50] {
		isSame := func(imported scenario.Rule) bool {
			return slices.Equal(imported.Indices, r["index_pattern"].([]string))
		}
		require.True(t, slices.ContainsFunc(f.Rules[:50], isSame), r)
	}
}

func TestEnablingWorkloadManagementLoadsFrozenRules(t *testing.T) {
	for _, mode := range []string{"monitor_only", "disabled"} {
		operate(t, 1, "groups: {g: {}}", func(o operator) {
			const setMode = `{"persistent":{"wlm.workload_group.mode":%q}}`
			o.send(http.MethodPut, "/_rules/workload_group", fmt.Sprintf(`{"description":"r","index_pattern":["shop"],"workload_group":%q}`, o.Group("g")))
			o.send(http.MethodPut, "/_cluster/settings", fmt.Sprintf(setMode, mode))
			awaitRefresh()
			require.Regexp(t, "workload management is "+mode+".*\nadvice +set wlm.workload_group.mode to enabled", o.audit())
			require.False(t, o.joins("ann", "shop", "g"), mode)

			o.send(http.MethodPut, "/_cluster/settings", fmt.Sprintf(setMode, "enabled"))
			awaitRefresh()
			assert.True(t, o.joins("ann", "shop", "g"), mode)
			assert.Empty(t, o.audit())
		})
	}
}

func TestAuditOfManyRulesIsShort(t *testing.T) {
	c := &importer.Cluster{Mode: "monitor_only", Nodes: []importer.Node{{Name: "n1", Data: true, Workers: 13, Queue: 1000, Share: 1}}}
	for i := range 200 {
		group := fmt.Sprintf("%022d", i/4)
		if i%4 == 0 {
			c.Groups = append(c.Groups, importer.Group{ID: group, Name: fmt.Sprint("team-", i/4)})
		}
		r := importer.Rule{ID: fmt.Sprintf("%036d", i), Group: group, Indices: []string{cmp.Or(map[int]string{0: "*"}[i], fmt.Sprintf("t%d-*", i))}}
		if i%4 == 3 {
			r.Principal.Username = []string{fmt.Sprint("user", i)}
		}
		if i%8 == 7 {
			r.Indices = nil
		}
		c.Rules = append(c.Rules, r)
	}
	var report strings.Builder
	c.Draft(1, true).Report(&report)
	t.Log(report.String())
	require.Equal(t, 5, strings.Count(report.String(), "\nwarning"))
	require.Less(t, report.Len(), 4500)
}

func TestMadeUpRulesAreNotMisapplied(t *testing.T) {
	log := "time,user,index,duration\n"
	add := func(index string) {
		log += fmt.Sprintf("2026-03-04T10:00:00.%03dZ,ann,%s,300ms\n", strings.Count(log, "\n"), index)
	}
	for range 2 {
		add("logs-2026.03.17")
		add("logs-app-2026.03.17")
	}
	for i := range 60 {
		add(fmt.Sprintf("logs-%c%c-1", 'm'+i/26, 'a'+i%26))
	}
	r, err := importer.ReadLogs([]string{writeFile(t, log)}, importer.LogOptions{TimeIs: "start"})
	require.NoError(t, err)
	f := imported(t, r, nil)
	require.Len(t, f.Rules, 50)
	require.Equal(t, []string{"logs-2*"}, f.Rules[0].Indices)
	require.Equal(t, []string{"logs-app-*"}, f.Rules[1].Indices)

	tagger := f.Tagger()
	for _, s := range f.Trace("requests") {
		assert.Empty(t, tagger.OtherGroups(s.User, nil, s.Index), s.Index)
		assert.Equal(t, rollingindex.Name(s.Index), cmp.Or(s.Group, tagger.Group(s.User, nil, s.Index)))
	}
}
