package controlapi

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/coordinator/rest"
	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/internal/throttleby"
	"github.com/wlmsim/wlmsim/sim/internal/live/control"
	"github.com/wlmsim/wlmsim/sim/internal/player/load"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

// These constants bound a burst's number of searches, and their service time. maxSearches also bounds all bursts
// together, because each search in flight takes two file descriptors.
const (
	maxSearches = 500
	maxTakes    = scenario.Duration(time.Minute)
)

// Burst is the request body of the command "burst", which sends concurrent searches to one node. The server sends
// them on the caller's behalf, because a browser can have only six requests to a host in flight.
type Burst struct {
	Node     string            `json:"node"`
	User     string            `json:"user"`
	Role     string            `json:"role"`  // an extra role, added to the roles that the nodes give the user
	Group    string            `json:"group"` // name, not ID; if "", the rules choose the group
	Searches int64             `json:"searches"`
	Takes    scenario.Duration `json:"takes"` // service time of each shard; if 0, that of the index
}

// principalOf returns the principal with which the searches of a burst or a load are sent.
func principalOf(user, role string) wlm.Principal {
	var roles []string
	if role != "" {
		roles = []string{role}
	}
	return wlm.Principal(throttleby.NewPrincipal(user, roles))
}

// BurstResult is the response to a [Burst].
type BurstResult struct {
	control.Searches
	Failure string `json:"failure,omitempty"` // the reason of one failed search, or else of a rejected or partial one
	Warning string `json:"warning,omitempty"` // why no limit was enforced, or that of the wrong group
	Note    string `json:"note,omitempty"`    // the burst's waits, or else how a burst without a 429 compares with its limit

	// Injected describes an injected failure (see /_wlmsim/throttle) that was active when the burst began. It is
	// read at the start because it may be limited to a number of searches, which the burst can use up.
	Injected string `json:"injected,omitempty"`
}

// BurstResponse is a [BurstResult] with its texts.
type BurstResponse struct {
	BurstResult
	Counts string `json:"counts"` // the first line of the conclusion
	Concluded
}

func (r BurstResult) response(searches int64) BurstResponse {
	c := &Conclusion{Lines: []string{r.Searches.String()}}
	if r.Failure != "" {
		c.Lines = append(c.Lines, "one of the searches reported this failure: "+r.Failure)
	}
	c.Lines = append(c.Lines, nonEmpty(r.Warning, r.Note)...)
	if r.Injected != "" {
		c.Warnings = []string{"when the burst began: " + r.Injected}
	}
	if r.Failed > 0 { // A 429 is an expected outcome.
		c.Failure = fmt.Sprintf("%d of %d searches failed: %s", r.Failed, searches, r.Failure)
	}
	return BurstResponse{r, c.Lines[0], Concluded{c}}
}

// sendBurst sends a burst, and waits until all its searches have ended. It calls progress with the counts so far:
// once at the start, and again after each search except the last.
func (s *server) sendBurst(r *http.Request, b Burst, progress func(any)) (any, error) {
	if b.Searches < 1 || b.Searches > maxSearches || b.Takes > maxTakes {
		return nil, control.Invalid("a burst must have 1 to %d searches of at most %v each, got %d of %v",
			maxSearches, maxTakes, b.Searches, b.Takes)
	}
	defer s.searches.Add(-b.Searches)
	if s.searches.Add(b.Searches) > maxSearches {
		return nil, fmt.Errorf("at most %d burst searches can be in flight: wait for earlier bursts to finish",
			maxSearches)
	}

	status := s.Controller.Status(r.Context())
	node, err := runningNode(status, b.Node)
	if err != nil {
		return nil, err
	}
	send := s.sender(r, node)
	group, err := status.Group(b.Group)
	if err != nil && b.Group != "" {
		return nil, err
	}

	search := &scenario.Search{Index: s.Index, Size: new(0)}
	if b.Takes > 0 {
		search.Takes = &scenario.ServiceTime{Fixed: b.Takes}
	}
	m := load.EncodeSearch(search, "")
	m.ID, m.User, m.Group = fmt.Sprint(control.BurstPrefix, s.bursts.Add(1)), b.User, group.ID
	m.Roles = principalOf(b.User, b.Role).Roles

	ended := make(chan load.Reply, b.Searches)
	for range b.Searches {
		go func() { ended <- send(m) }()
	}
	var replies []load.Reply
	result := BurstResult{Injected: status.Injected}
	for result.InFlight = uint64(b.Searches); result.InFlight > 0; result.InFlight-- {
		progress(result.response(b.Searches))
		reply := <-ended
		replies = append(replies, reply)
		result.count(reply)
	}

	// A burst without a 429 may surprise its sender, so look for the reason.
	hasPermit := func(r load.Reply) bool { return r.Header.Get(rest.HeaderPermit) == "true" }
	heldPermit := slices.ContainsFunc(replies, hasPermit)
	servedWithoutPermit := func(r load.Reply) bool {
		return r.Status == http.StatusOK && r.Header.Get(rest.HeaderPermit) != "true"
	}
	ranWithout := slices.ContainsFunc(replies, servedWithoutPermit)
	after := s.Controller.Status(r.Context())
	if joined, known := groupOfBurst(after, m.ID); known {
		group = joined
	}

	notEnforced := control.NotEnforced(node.Report, group)
	misassigned := whyMisassigned(after, m.ID)
	waits := describeWaits(replies)
	switch limit := int64(group.NodeLimit + group.SharedLimit); {
	case misassigned != "":
		result.Warning = strings.Join(append(notEnforced, misassigned), "; ")
	case waits != "":
		result.Note = waits
	case result.Throttled > 0:
	case notEnforced != nil:
		result.Warning = strings.Join(notEnforced, "; ")
	case !ranWithout && heldPermit && b.Searches <= limit:
		result.Note = fmt.Sprintf("a burst of %d is within the limit of group %v; send more than %d to see a 429",
			b.Searches, group.Limit(), limit)
	case !ranWithout && heldPermit && limit > 0:
		result.Note = fmt.Sprintf("a burst of %d is over the limit of group %v, but too few of its searches overlapped; let them take longer",
			b.Searches, group.Limit())
	case !ranWithout:
	case heldPermit || wasFull(node, group, b.bucketName(group, s.Switches)):
		result.Warning = whyAdmitted(node, s.Switches)
	default:
		result.Warning = whyUnlimited("burst", principalOf(b.User, b.Role), group, s.Switches)
	}
	return result.response(b.Searches), nil
}

// describeWaits says how many searches of a burst have waited in a request queue, or returns "" if none has.
func describeWaits(replies []load.Reply) string {
	waited, withoutPermit, longest := 0, 0, time.Duration(0)
	for _, r := range replies {
		if wait := r.Waited(0); wait > 0 {
			waited, longest = waited+1, max(longest, wait)
			if r.Status == http.StatusOK && r.Header.Get(rest.HeaderPermit) != "true" {
				withoutPermit++
			}
		}
	}
	if waited == 0 {
		return ""
	}
	text := fmt.Sprintf("%s waited in the request queue, for up to %v", english.Count(waited, "search"), longest.Round(time.Millisecond))
	if withoutPermit > 0 {
		text += fmt.Sprintf("; %d of them started without a permit, because the group or the WLM mode changed meanwhile", withoutPermit)
	}
	return text
}

// groupOfBurst returns the group in which the searches of the burst with this ID ran. It looks in the nodes'
// reports, because only the nodes know which group the rules chose.
func groupOfBurst(status *control.Status, id string) (control.Group, bool) {
	for _, n := range status.Nodes {
		for _, g := range cmp.Or(n.Report, &control.Report{}).Groups {
			if g.LastBurst == id {
				return g, true
			}
		}
	}
	return control.Group{}, false
}

func (r *BurstResult) count(reply load.Reply) {
	response := reply.Response()
	r.Count(response)
	ended := response.Outcome()
	byAllShards := ended.IsServed() && !response.Partial
	if ended.IsError() || r.Failure == "" && !byAllShards && !response.Throttled {
		r.Failure = errorOfReply(reply).Error()
	}
}

// bucketName returns the user or role to whose bucket a group charges the burst, or "".
func (b Burst) bucketName(g control.Group, switches wlm.Switches) string {
	if g.By == cluster.ByGroup {
		return ""
	}
	return switches.ChargedName(principalOf(b.User, b.Role), g.By)
}

// wasFull reports whether other searches held all the local permits of a bucket on a node, according to the node's
// status from before the burst. name is the bucket's user or role, or "".
func wasFull(node *control.NodeStatus, g control.Group, name string) bool {
	return g.NodeLimit > 0 && slices.ContainsFunc(node.Buckets, func(b wlm.BucketUsage) bool {
		return b.Group == g.ID && b.By == g.By && b.Principal == name && !b.Shared && b.Held >= g.NodeLimit
	})
}

// whyAdmitted returns the warning for a burst in which some searches ran without a permit, although the limit was
// in use: other searches of the same bucket held permits. node is the coordinator's status from just before the
// burst.
func whyAdmitted(node *control.NodeStatus, switches wlm.Switches) string {
	const notEnforced = "the limit is not enforced: "
	countersUnreadable := node.DefaultThrottled == nil
	if countersUnreadable && switches.CountFailure == wlm.FailureSwallowsRejection {
		return notEnforced + node.Name + " could not count the 429s while its counter map was being written, and admitted the searches instead (count_failure=swallows_rejection)"
	}
	return notEnforced + "some searches ran without a permit, as they can while a group or a setting changes"
}

// whyUnlimited returns the warning for a burst or a load whose searches all ran without a permit. sender is "burst"
// or "load". g is the searches' group. It is the zero value if they named no group, and no rule is known to have
// chosen one.
func whyUnlimited(sender string, who wlm.Principal, g control.Group, switches wlm.Switches) string {
	const noBucket = "these searches belong to no bucket: "
	by, perPrincipal := throttleby.Lookup(g.By)
	switch {
	case g.Name == "":
		return "no search held a permit: no rule assigns them to a group whose limit applies to them"
	case g.NodeLimit+g.SharedLimit == 0:
		return noBucket + fmt.Sprintf("group %q has no limit", g.Name)
	case perPrincipal && switches.ChargedName(who, g.By) == "":
		return noBucket + fmt.Sprintf("group %q is limited by %s, and the %s has no %s", g.Name, by.Key, sender, by.Noun)
	}
	return "no search held a permit: the node does not enforce the limit yet"
}
