package observer

import (
	"slices"
	"time"
)

const shortPartitionNote = "a shard request or the release of a permit was lost in a partition, because the simulated network " +
	"drops requests under wlmsim's fast failure detection. Live nodes and OpenSearch would deliver it when the partition heals. " +
	"To simulate that, set failure_detection: opensearch under cluster"

// lateLoss is how long after the end of a partition a sender can find out that a request was lost in it. To find
// out, the sender's gossip asks the receiver about the request every 500 ms, and needs two responses. The first
// dial can take another second.
const lateLoss = 3 * time.Second

// partitionedLink is one direction of the connection between two nodes, during one partition that separates them.
type partitionedLink struct {
	partition *Fault
	from, to  string
}

// SawLostRequest records that a shard request or the release of a permit was lost between two simulated nodes,
// although the receiver is running and the sender considers it alive. That happens in a partition under wlmsim's
// fast failure detection, and can cause [shortPartitionNote].
func (o *Observer) SawLostRequest(from, to string) {
	for _, link := range o.partitionedLinks(from, to) {
		o.differences.lossyLinks.Store(link, true)
	}
}

// IsFirstLoss reports whether a current or recent partition separates two nodes, and has lost no request from the
// first to the second yet. If not, [Observer.SawLostRequest] would record nothing new, so the backend can skip its
// own checks.
func (o *Observer) IsFirstLoss(from, to string) bool {
	return slices.ContainsFunc(o.partitionedLinks(from, to), func(link partitionedLink) bool {
		_, seen := o.differences.lossyLinks.Load(link)
		return !seen
	})
}

// sawDeclaredDead records that one node has declared another dead. If a partition lasts long enough for that, live
// nodes would fail their requests too, so a request that it has lost needs no note.
func (o *Observer) sawDeclaredDead(judge, subject string) {
	for _, link := range o.partitionedLinks(judge, subject) {
		o.differences.deadLinks.Store(link, true)
	}
}

// partitionedLinks returns a link for each partition that separates two nodes, or did so within [lateLoss].
func (o *Observer) partitionedLinks(from, to string) (links []partitionedLink) {
	for _, f := range o.run.RecentFaults(lateLoss) {
		if f.Partition && f.separates(from, to) {
			links = append(links, partitionedLink{f, from, to})
		}
	}
	return links
}

// lostDeliverableRequest reports whether a partition has lost a request that live nodes would have delivered once
// the partition had healed.
func (d *differences) lostDeliverableRequest() bool {
	for link := range d.lossyLinks.Range {
		if _, isDead := d.deadLinks.Load(link); !isDead {
			return true
		}
	}
	return false
}
