package cluster_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
)

func TestMatchIndices(t *testing.T) {
	s := apply(t, cluster.Empty(), &cluster.PutNode{Node: cluster.Node{Name: "d2", ID: "2", Roles: []cluster.Role{cluster.Data}}},
		&cluster.PutNode{Node: cluster.Node{Name: "d1", ID: "1", Roles: []cluster.Role{cluster.Data}}}, &cluster.PutNode{Node: cluster.Node{Name: "m1", ID: "3"}})
	for _, name := range []string{"logs-2", "logs-1", "a", "aba", "metrics"} {
		s = apply(t, s, &cluster.CreateIndex{Name: name, Shards: 3})
	}
	require.Equal(t, []string{"d1", "d2", "d1"}, s.Index("a").ShardNodes, "round-robin over the data nodes by name")

	rows := []struct{ expression, want string }{
		{"", "a aba logs-1 logs-2 metrics"},
		{"_all", "a aba logs-1 logs-2 metrics"},
		{"*", "a aba logs-1 logs-2 metrics"},
		{"a,_all", "a aba logs-1 logs-2 metrics"},
		{"metrics", "metrics"},
		{"logs-*", "logs-1 logs-2"},
		{"*s*", "logs-1 logs-2 metrics"},
		{"metrics,logs-1,logs-*", "logs-1 logs-2 metrics"},
		{"a*a", "aba"},
		{"a*", "a aba"},
		{"*a", "a aba"},
		{"*ab*a", "aba"},
		{"nothing*", ""},
		{"logs", "no such index [logs]"},
		{"a,,a", "no such index []"},
		{"logs-*,x", "no such index [x]"},
	}

	for _, row := range rows {
		found, err := s.MatchIndices(row.expression)
		got := []string{}
		for _, x := range found {
			got = append(got, x.Name)
		}
		if err != nil {
			require.Equal(t, cluster.IndexNotFound, cluster.KindOf(err))
			got = []string{err.Error()}
		}

		require.Equal(t, row.want, strings.Join(got, " "), "MatchIndices(%q)", row.expression)
	}
}

func TestIndexOptions(t *testing.T) {
	s := apply(t, cluster.Empty(), &cluster.PutNode{Node: cluster.Node{Name: "d1", ID: "1", Roles: []cluster.Role{cluster.Data}}})
	for _, name := range []string{"a", "logs-1", "logs-2"} {
		s = apply(t, s, &cluster.CreateIndex{Name: name, Shards: 1})
	}
	ignoring, strict := cluster.IndexOptions{IgnoreUnavailable: true}, cluster.IndexOptions{RequireMatch: true}
	both, closed, none := cluster.IndexOptions{IgnoreUnavailable: true, RequireMatch: true}, cluster.IndexOptions{Wildcards: cluster.ExpandClosed}, cluster.IndexOptions{Wildcards: cluster.ExpandNone}
	rows := []struct {
		expression string
		options    cluster.IndexOptions
		want       string
	}{
		{"gone", ignoring, ""},
		{"gone,a", ignoring, "a"},
		{"gone*,logs-*", ignoring, "logs-1 logs-2"},
		{"gone*", strict, "no such index [gone*]"},
		{"a,gone*", strict, "no such index [gone*]"},
		{"logs*", strict, "logs-1 logs-2"},
		{"", strict, "a logs-1 logs-2"},
		{"gone", strict, "no such index [gone]"},
		{"gone", both, "no such index [gone]"},
		{"gone,a", both, "a"},
		{"logs*", closed, ""},
		{"_all", closed, ""},
		{"a", closed, "a"},
		{"", cluster.IndexOptions{RequireMatch: true, Wildcards: cluster.ExpandClosed}, "no such index [_all]"},
		{"logs*", none, ""},
		{"gone", none, ""},
		{"logs*,a", none, "no such index [logs*]"},
		{"a", none, "a"},
		{"", none, ""},
		{"logs*", cluster.IndexOptions{IgnoreUnavailable: true, Wildcards: cluster.ExpandNone}, ""},
	}

	for _, row := range rows {
		found, err := s.MatchIndicesBy(row.expression, row.options)
		got := []string{}
		for _, x := range found {
			got = append(got, x.Name)
		}
		if err != nil {
			require.Equal(t, cluster.IndexNotFound, cluster.KindOf(err))
			got = []string{err.Error()}
		}

		require.Equal(t, row.want, strings.Join(got, " "), "%q %+v", row.expression, row.options)
	}
}

func TestParseWildcards(t *testing.T) {
	rows := []struct {
		text string
		want cluster.Wildcards
	}{
		{"open", cluster.ExpandOpen},
		{"all", cluster.ExpandOpen},
		{"open,closed,hidden", cluster.ExpandOpen},
		{"closed", cluster.ExpandClosed},
		{"closed,hidden", cluster.ExpandClosed},
		{"none", cluster.ExpandNone},
		{"hidden", cluster.ExpandNone},
		{"open,none", cluster.ExpandNone},
		{"none,open", cluster.ExpandOpen},
	}

	for _, row := range rows {
		t.Run(row.text, func(t *testing.T) {
			got, err := cluster.ParseWildcards(row.text)
			require.NoError(t, err)
			require.Equal(t, row.want, got)
		})
	}

	for _, text := range []string{"", "Open", "open,", "opne"} {
		_, err := cluster.ParseWildcards(text)
		require.Equal(t, cluster.IllegalArgument, cluster.KindOf(err), text)
		require.ErrorContains(t, err, "No valid expand wildcard value [")
	}
}
