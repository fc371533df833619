package cluster_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/wlmsim/wlmsim/cluster"
)

var (
	names   = rapid.SampledFrom([]string{"a", "b", "c", "d", "", "é <&>", strings.Repeat("long", 20)})
	anyTime = rapid.Int64()
	limits  = rapid.OneOf(rapid.Just(map[string]float64(nil)), rapid.MapOf(rapid.SampledFrom([]string{"cpu", "memory", "CPU"}), rapid.SampledFrom([]float64{0.1, 0.25, 0.5, 1, 0, -1, 2})))
	lists   = rapid.OneOf(rapid.Just([]string(nil)), rapid.SliceOfN(names, 0, 3))
	keys    = rapid.SampledFrom([]string{cluster.SettingMode, cluster.SettingMaxGroups, cluster.SettingMaxRules, cluster.SettingCPUCancellation, "search.max_buckets", "guess"})
	texts   = rapid.SampledFrom([]string{"enabled", "2", "10", "0.5", "-1", "true", "5s", "?"})
)

func optional[T any](g *rapid.Generator[T]) *rapid.Generator[cluster.Optional[T]] {
	return rapid.Custom(func(t *rapid.T) cluster.Optional[T] {
		switch rapid.IntRange(0, 2).Draw(t, "given") {
		case 0:
			return cluster.Optional[T]{}
		case 1:
			return cluster.Null[T]()
		}
		return cluster.Give(g.Draw(t, "value"))
	})
}

var (
	nodeLimits = rapid.SampledFrom([]int64{1, 5, 0, -1, 1 << 40})
	attributes = rapid.SampledFrom([]cluster.Attribute{cluster.ByGroup, cluster.ByUsername, cluster.ByRole, "tenant"})
	forms      = rapid.SampledFrom([]cluster.DimensionKey{"", "", cluster.KeyBy})
	modes      = rapid.SampledFrom([]cluster.ResiliencyMode{cluster.Soft, cluster.Enforced, cluster.Monitor, "", "hard"})
	throttling = rapid.Ptr(rapid.Custom(func(t *rapid.T) cluster.Throttling {
		made := cluster.Throttling{NodeLimit: rapid.Ptr(nodeLimits, true).Draw(t, "limit")}
		dimension := rapid.OneOf(attributes, rapid.Just(cluster.Attribute(""))).Draw(t, "dimension")
		if forms.Draw(t, "field") == cluster.KeyBy {
			made.By = dimension
		} else {
			made.Attribute = dimension
		}
		return made
	}), true)
	patches = rapid.OneOf(rapid.Just(map[string]*string(nil)), rapid.MapOf(keys, rapid.Ptr(texts, true)))
	stored  = rapid.OneOf(rapid.Just(map[string]string(nil)), rapid.MapOf(keys, texts))
)

// anyCommand draws valid and invalid commands of every kind.
func anyCommand() *rapid.Generator[cluster.Command] {
	return rapid.OneOf(modeledCommand(), unmodeledCommand())
}

// The property tests check only the kinds of commands that anyCommand generates.
func TestGeneratorCoversEveryCommandKind(t *testing.T) {
	generated := map[string]bool{}
	commands := anyCommand()
	for seed := range 1000 {
		generated[cluster.KindName(commands.Example(seed))] = true
	}

	for _, c := range cluster.EmptyCommands() {
		require.True(t, generated[cluster.KindName(c)], "%T is never generated: add it to unmodeledCommand", c)
	}
}

// unmodeledCommand draws the kinds and fields that [model] does not implement.
func unmodeledCommand() *rapid.Generator[cluster.Command] {
	indices := rapid.SampledFrom([]string{"a", "b", "*"})
	aliases := rapid.Ptr(rapid.SampledFrom([]cluster.Alias{{}, {Write: new(true)}}), true)
	settings := rapid.SampledFrom([]map[string]string{nil, {"refresh_interval": ""}, {"refresh_interval": "1s"}})
	return rapid.Custom(func(t *rapid.T) cluster.Command {
		name := names.Draw(t, "name")
		index := indices.Draw(t, "index")
		alias := rapid.SampledFrom([]string{"other", "*", name}).Draw(t, "alias")
		node := cluster.Node{Name: name, ID: "i", Roles: []cluster.Role{cluster.Data}}
		rule := cluster.Rule{ID: name, Description: "d", WorkloadGroup: "a", Roles: lists.Draw(t, "roles")}
		sharedLimit := cluster.ThrottlingPatch{SharedLimit: optional(nodeLimits).Draw(t, "shared limit")}
		return rapid.SampledFrom([]cluster.Command{
			&cluster.UpdateIndices{
				Index:    index,
				Replicas: rapid.Ptr(rapid.IntRange(-1, 2), true).Draw(t, "replicas"),
				Settings: settings.Draw(t, "settings"),
			},
			&cluster.ChangeAliases{Actions: []cluster.AliasAction{{Index: index, Name: alias, Add: aliases.Draw(t, "add")}}},
			&cluster.PutTrouble{Trouble: &cluster.Trouble{ID: "t", Next: rapid.IntRange(0, 2).Draw(t, "next")}},
			&cluster.CountTrouble{ID: "t"},
			&cluster.SetUUID{UUID: name},
			&cluster.PutNodes{Nodes: slices.Repeat([]cluster.Node{node}, rapid.IntRange(0, 2).Draw(t, "nodes"))},
			&cluster.CreateRule{Rule: rule, Strict: true},
			&cluster.UpdateRule{ID: name, Roles: rule.Roles, Strict: true},
			&cluster.UpdateGroup{Name: name, Throttling: sharedLimit, Form: cluster.KeyByOrAttribute},
		}).Draw(t, "command")
	})
}

// modeledCommand draws valid and invalid commands that [model] implements.
func modeledCommand() *rapid.Generator[cluster.Command] {
	return rapid.Custom(func(t *rapid.T) cluster.Command {
		name := names.Draw(t, "name")
		at := anyTime.Draw(t, "at")
		switch rapid.IntRange(0, 10).Draw(t, "kind") {
		case 0:
			return &cluster.CreateGroup{Group: cluster.Group{ID: names.Draw(t, "id"), Name: name, ResiliencyMode: modes.Draw(t, "mode"), ResourceLimits: limits.Draw(t, "limits"),
				Settings: stored.Draw(t, "settings"), Throttling: throttling.Draw(t, "throttling"), UpdatedAt: at}, Form: forms.Draw(t, "form")}
		case 1:
			return &cluster.UpdateGroup{Name: name, ResiliencyMode: modes.Draw(t, "mode"), ResourceLimits: limits.Draw(t, "limits"),
				Settings: cluster.SettingsPatch{Clear: rapid.Bool().Draw(t, "clear"), Set: patches.Draw(t, "set")},
				Throttling: cluster.ThrottlingPatch{Clear: rapid.Bool().Draw(t, "clear"), Attribute: optional(attributes).Draw(t, "attribute"),
					By: optional(rapid.SampledFrom([]cluster.Attribute{cluster.ByUsername, cluster.ByRole})).Draw(t, "by"), NodeLimit: optional(nodeLimits).Draw(t, "limit")},
				UpdatedAt: at, Form: forms.Draw(t, "form")}
		case 2:
			return &cluster.DeleteGroup{Name: name}
		case 3:
			return &cluster.PutSettings{Persistent: patches.Draw(t, "persistent"), Transient: patches.Draw(t, "transient")}
		case 4:
			return &cluster.CreateRule{Rule: cluster.Rule{ID: name, Description: name, WorkloadGroup: names.Draw(t, "group"), IndexPatterns: lists.Draw(t, "indices"),
				Usernames: lists.Draw(t, "users"), Roles: lists.Draw(t, "roles"), UpdatedAt: at}}
		case 5:
			return &cluster.UpdateRule{ID: name, Description: names.Draw(t, "description"), WorkloadGroup: names.Draw(t, "group"), IndexPatterns: lists.Draw(t, "indices"),
				Usernames: lists.Draw(t, "users"), Roles: lists.Draw(t, "roles"), UpdatedAt: at}
		case 6:
			return &cluster.DeleteRule{ID: name}
		case 7:
			return &cluster.CreateIndex{Name: name, UUID: "u", Shards: rapid.IntRange(-1, 5).Draw(t, "shards"), CreatedAt: at,
				ServiceTime: cluster.ServiceTime{Distribution: cluster.Distribution(name), Mean: time.Duration(at)}}
		case 8:
			return &cluster.DeleteIndex{Name: name}
		case 9:
			return &cluster.PutNode{Node: cluster.Node{Name: name, ID: "i", Roles: rapid.OneOf(rapid.Just([]cluster.Role(nil)),
				rapid.SliceOfN(rapid.SampledFrom([]cluster.Role{cluster.Manager, cluster.Data, "x"}), 0, 2)).Draw(t, "roles")}}
		}
		return &cluster.RemoveNode{Name: name}
	})
}

func drawState(t *rapid.T) *cluster.State {
	s := seedState(t)
	for _, c := range rapid.SliceOfN(anyCommand(), 0, 15).Draw(t, "commands") {
		if next, err := cluster.Apply(s, c); err == nil {
			s = next
		}
	}
	return s
}
