package rest

import (
	"strings"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/breaker"
)

// These constants bound what requests can add to the cluster state. The node that receives a request
// checks them before it proposes the command, so concurrent requests can together exceed a bound.
// Checking in cluster.Apply would be exact, but could reject a command when a stored Raft log is
// replayed.
const (
	// maxShardCopies limits the primaries and replicas in the cluster. It equals OpenSearch's default
	// limit of 1,000 per data node, times 200 nodes.
	maxShardCopies   = 200_000
	maxMetadataBytes = 64 << 20
	maxSettingName   = 1024
)

// entryBytes estimates the fixed memory overhead of one index, one alias, or one dot-separated part of a
// setting's name.
const entryBytes = 400

func shardCopies(x *cluster.Index) int { return x.Shards() * (1 + x.Replicas) }

// metadataBytes estimates the memory of an index's mapping, settings and aliases once they are decoded.
func metadataBytes(x *cluster.Index) int {
	size := entryBytes + breaker.MeasureJSON([]byte(x.Mapping)).Decoded
	for name, value := range x.Settings {
		size += entryBytes*(1+strings.Count(name, ".")) + 3*(len(name)+len(value))
	}
	for _, alias := range x.Aliases {
		size += aliasBytes(&alias)
	}
	return size
}

func aliasBytes(a *cluster.Alias) int {
	return entryBytes + breaker.MeasureJSON([]byte(a.Filter)).Decoded
}

// growthOf returns upper bounds on the shard copies and the bytes of metadata that a command adds.
func growthOf(command cluster.Command, state *cluster.State) (copies, bytes int) {
	switch c := command.(type) {
	case *cluster.CreateIndex:
		index := &cluster.Index{Mapping: c.Mapping, Settings: c.Settings, Aliases: c.Aliases}
		return c.Shards * (1 + c.Replicas), metadataBytes(index)
	case *cluster.UpdateIndices:
		each := metadataBytes(&cluster.Index{Settings: c.Settings}) - entryBytes
		for _, x := range existingIndices(state, c.Index) {
			bytes += each
			if c.Replicas != nil {
				copies += x.Shards() * (*c.Replicas - x.Replicas)
			}
		}
	case *cluster.ChangeAliases:
		for _, a := range c.Actions {
			if bytes += len(a.Index); a.Add != nil && bytes <= maxMetadataBytes {
				bytes += aliasBytes(a.Add) * max(1, len(existingIndices(state, a.Index)))
			}
		}
	}
	return copies, bytes
}

// checkGrowth returns an error if a command would make the cluster state too large.
func (c *call) checkGrowth(command cluster.Command) error {
	state := c.stateForEstimates()
	addedCopies, addedBytes := growthOf(command, state)
	if addedCopies <= 0 && addedBytes == 0 {
		return nil
	}
	copies, bytes := 0, addedBytes
	for _, x := range state.Indices() {
		copies += shardCopies(x)
		bytes += metadataBytes(x)
	}
	switch {
	case addedCopies > 0 && copies+addedCopies > maxShardCopies:
		return cluster.Errorf(cluster.Validation,
			"this action would add [%d] total shards, but this cluster currently has [%d]/[%d] maximum shards open",
			addedCopies, copies, maxShardCopies)
	case bytes > maxMetadataBytes:
		return &breaker.Error{Label: "index metadata", Wanted: int64(bytes), Limit: maxMetadataBytes, Permanent: true}
	}
	return c.memory.Reserve(forRequest, addedBytes+shardBytes*max(0, addedCopies))
}
