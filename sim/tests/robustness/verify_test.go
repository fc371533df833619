package robustness

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// verify requires that a healed cluster has lost nothing and has nothing of another. It kills
// the nodes to read their directories, and returns the cluster's ID.
func (c *liveCluster) verify() (id string) {
	t := c.t
	c.stopWriting()
	var last string
	await(t, c.name+" acknowledges a write", func() (ok bool) {
		last, ok = c.write(t.Context(), c.members[0])
		return ok
	})
	states := make([]string, len(c.members))
	await(t, "the nodes of "+c.name+" have one version", func() bool {
		var versions []string
		for i, m := range c.members {
			var whole bool
			if states[i], whole = m.get("/_cluster/state/version,metadata"); !whole {
				return false
			}
			version, _, _ := strings.Cut(states[i], `"metadata"`)
			_, version, _ = strings.Cut(version, `"version"`)
			versions = append(versions, version)
		}
		return versions[0] != "" && len(slices.Compact(versions)) == 1
	})
	for _, m := range c.members {
		m.stop(true)
	}
	for i, m := range c.members {
		var state struct {
			ID       string `json:"cluster_uuid"`
			Metadata struct{ Indices map[string]json.RawMessage }
		}
		require.NoError(t, json.Unmarshal([]byte(states[i]), &state))
		id = state.ID
		lost := slices.DeleteFunc(slices.Clone(c.acknowledged), func(index string) bool { return state.Metadata.Indices[index] != nil })
		assert.Empty(t, lost, "%s-%s has lost acknowledged writes", c.name, m.name)
		assert.Equal(t, strings.Count(states[i], `"write-`), strings.Count(states[i], `"write-`+c.name+"-"), "%s-%s has writes of another cluster", c.name, m.name)
		assert.True(t, states[0] == states[i], "%s-%s has another state than %s", c.name, m.name, c.members[0].name)
	}
	c.compareLogs(last)
	return id
}

// compareLogs requires that the stored logs agree up to the entry that creates an index, which
// every node has applied. Each log may begin at another entry.
func (c *liveCluster) compareLogs(index string) {
	logs := make([][]raft.Log, len(c.members))
	var committed uint64 // stays 0 if every node has compacted the entry
	for i, m := range c.members {
		logs[i] = m.storedLog()
		if at := slices.IndexFunc(logs[i], func(e raft.Log) bool { return bytes.Contains(e.Data, []byte(`"`+index+`"`)) }); at >= 0 {
			committed = logs[i][at].Index
		}
	}
	byIndex := map[uint64]string{}
	for i, log := range logs {
		for _, e := range log {
			text := fmt.Sprintf("%d %d %q", e.Term, e.Type, e.Data)
			if other, seen := byIndex[e.Index]; seen && e.Index <= committed {
				require.Equal(c.t, other, text, "entry %d of %s", e.Index, c.members[i].dir)
			}
			byIndex[e.Index] = text
		}
	}
}

// storedLog returns the entries of a node that is down, and requires that they have no gap.
func (m *member) storedLog() (log []raft.Log) {
	store, err := raftboltdb.NewBoltStore(filepath.Join(m.dir, "raft", "raft.db"))
	require.NoError(m.t, err)
	defer store.Close()
	first, firstErr := store.FirstIndex()
	last, lastErr := store.LastIndex()
	require.NoError(m.t, errors.Join(firstErr, lastErr))
	for i := max(first, 1); i <= last; i++ {
		var entry raft.Log
		require.NoError(m.t, store.GetLog(i, &entry), "entry %d of %s", i, m.dir)
		log = append(log, entry)
	}
	return log
}
