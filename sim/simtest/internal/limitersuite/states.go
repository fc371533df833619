package limitersuite

import (
	"fmt"
	"strconv"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/check/limiterjudge"
	"github.com/wlmsim/wlmsim/wlm"
)

// firstState returns the cluster state with which each case begins. Its groups g and h have a node_limit of 1.
func firstState() *cluster.State {
	d := &driver{latest: cluster.Empty()}
	d.apply(&cluster.PutNode{Node: cluster.Node{Name: "m1", ID: "m1", Roles: []cluster.Role{cluster.Data}}})
	d.apply(d.command("enable", ""))
	d.apply(d.newGroup("h"))
	d.apply(d.newGroup("g"))
	return d.latest
}

// command returns the update of the cluster state that a word stands for, or nil.
func (d *driver) command(verb, arg string) cluster.Command {
	switch verb {
	case "limit":
		limit, _ := strconv.ParseInt(arg, 10, 64)
		return &cluster.UpdateGroup{Name: "g", Throttling: cluster.ThrottlingPatch{Clear: limit == 0, NodeLimit: cluster.Give(limit)}}
	case "by":
		return &cluster.UpdateGroup{Name: "g", Throttling: cluster.ThrottlingPatch{By: cluster.Give(cluster.Attribute(arg))}}
	case "shared":
		return &cluster.UpdateGroup{Name: "g", Throttling: cluster.ThrottlingPatch{SharedLimit: cluster.Give[int64](2)}}
	case "create":
		return d.newGroup("g")
	case "delete":
		return &cluster.DeleteGroup{Name: "g"}
	case "touch":
		return &cluster.CreateIndex{Name: fmt.Sprint("logs", d.latest.Version()), Shards: 1}
	case "enable", "disable":
		mode := map[string]*string{cluster.SettingMode: new(verb + "d")}
		return &cluster.PutSettings{Persistent: mode}
	}
	return nil
}

func describeUpdate(verb, arg string) string {
	if arg == "0" {
		return "group g loses its limit"
	}
	return map[string]string{
		"limit": "group g gets node_limit " + arg, "by": "group g is limited by " + arg,
		"create": "group g is created with node_limit 1", "delete": "group g is deleted", "touch": "an index is created",
		"shared": "group g gets shared_limit 2", "enable": "WLM is enabled", "disable": "WLM is disabled",
	}[verb]
}

func (d *driver) newGroup(name string) cluster.Command {
	return &cluster.CreateGroup{Form: cluster.KeyBy, Group: cluster.Group{
		ID: fmt.Sprintf("%s%021d", name, d.latest.Version()), Name: name, ResiliencyMode: cluster.Enforced,
		ResourceLimits: map[string]float64{"cpu": 0.1}, Throttling: &cluster.Throttling{NodeLimit: new(int64(1))},
	}}
}

// apply applies a command to d.latest, and reports whether the command was valid and changed the state.
func (d *driver) apply(c cluster.Command) bool {
	if update, ok := c.(*cluster.UpdateGroup); ok {
		update.Form = cluster.KeyBy
	}
	next, err := cluster.Apply(d.latest, c)
	if err != nil || next == d.latest {
		return false
	}
	d.latest = next
	return true
}

// bucketOf returns the bucket and the limit of a search, as the throttle does. The limit is 0 if none applies.
func bucketOf(s *cluster.State, group, user string) (wlm.Bucket, int) {
	g := s.GroupNamed(group)
	if g == nil || limitOf(s, g.ID) == 0 {
		return wlm.Bucket{}, 0
	}
	b := wlm.Bucket{Group: g.ID, By: g.Throttling.Dimension()}
	if b.By != cluster.ByGroup {
		b.Principal = user
	}
	if b.Principal == anonymous {
		return wlm.Bucket{}, 0
	}
	return b, limitOf(s, g.ID)
}

// limitOf returns the node_limit of a group, or 0 if its searches do not reach the limiter.
func limitOf(s *cluster.State, groupID string) int {
	if limit := limiterjudge.LimitOf(s, groupID); limit != limiterjudge.Unlimited {
		return limit
	}
	return 0
}
