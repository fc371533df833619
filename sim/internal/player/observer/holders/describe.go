package holders

import (
	"cmp"
	"fmt"
	"math"
	"strings"

	"github.com/wlmsim/wlmsim/internal/throttleby"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/result"
)

const (
	silent   = "silent"            // The node does not respond, for no known reason.
	notOwner = "not yet the owner" // The node's own cluster state says that it does not own the bucket.
)

// describe returns sentences such as `Group "shop" reached its limit on c1. Load "checkout" held all 4 permits,
// waiting for d1 (paused).` The sentences describe a holder's part of the permits with words such as "most",
// because a mean or a percentage would seem to contradict the limit.
func (t *tally) describe(b *result.FullBucket, about topic) string {
	var leak string
	if about.leaked {
		leak = "Yet some permits were free. The throttle still counted them, although their searches had ended."
	}
	var fault string
	if share := ratio(t.metFault, t.throttled); share >= notable {
		fault = "That was so when the waits began. A fault began during " + quantity(share) + " of them, and may have prolonged them."
	}
	return paragraph(
		t.describeLimit(b, about),
		t.describeHolders(b, about),
		leak,
		about.sentenceFor(b.OutdatedShare, b.Outdated),
		t.room.describe(t.lastInspected, b.Nodes, about),
		fault,
	)
}

// describeLimit returns the first sentence of a description. It says which group, user or role reached its limit,
// and on which nodes. If the owner of the shared bucket was unavailable, it says that instead or in addition.
func (t *tally) describeLimit(b *result.FullBucket, about topic) string {
	who, whose, ofGroup := fmt.Sprintf("Group %q", b.Group), "its", ""
	if attribute, ok := throttleby.Lookup(b.By); ok {
		who = fmt.Sprintf("%s %q", capitalized(attribute.Noun), b.Principal)
		whose, ofGroup = "the", fmt.Sprintf(" of group %q", b.Group)
	}
	if b.OtherPrincipals {
		who += " and others"
	}

	local := "reached " + whose + " limit" + ofGroup + " on " + listNodes(b.Nodes)
	owners := listNodes(b.Owners)
	// [mainNodes] leaves out the nodes with few 429s, but the explanation's count includes their 429s. So the text
	// must say that there are more nodes.
	if len(t.nodes) > len(b.Nodes) {
		local += " (less often elsewhere)"
	}
	if len(t.owners) > len(b.Owners) {
		owners += " or, less often, another"
	}
	ownedBy := "(owned by " + owners + ")"

	switch {
	case b.OwnerState != "" && b.Nodes == nil:
		return fmt.Sprintf("%s got no shared permit%s, because %s.", who, ofGroup, describeOwner(b, owners))
	case b.OwnerState != "":
		return fmt.Sprintf("%s %s and got no shared permit, because %s.", who, local, describeOwner(b, owners))
	case about.groupFull:
		return fmt.Sprintf("%s %s, and %s.", who, local, history.GroupQueuesFull)
	case about.queueFull:
		return fmt.Sprintf("%s %s, and the request queue was full.", who, local)
	case b.Owners == nil:
		return fmt.Sprintf("%s %s.", who, local)
	case b.Nodes == nil:
		return fmt.Sprintf("%s reached %s shared limit%s %s.", who, whose, ofGroup, ownedBy)
	}
	return fmt.Sprintf("%s %s and the shared limit %s.", who, local, ownedBy)
}

// describeOwner says why the owner of a shared bucket was unavailable.
func describeOwner(b *result.FullBucket, owners string) string {
	if b.OwnerState == notOwner {
		return "the coordinator and " + owners + " disagreed about which node owned the shared limit"
	}
	text := "the shared limit's owner " + owners
	if len(b.Owners) > 1 {
		text = "the shared limit's owners " + owners
	}
	if b.OwnerState == silent {
		return text + " did not respond in time"
	}
	return text + " did not respond in time (" + b.OwnerState + ")"
}

// describeHolders says which holder had the most permits, and what its searches waited for. It also mentions other
// permits if they were stuck; see [findStuck].
func (t *tally) describeHolders(b *result.FullBucket, about topic) string {
	switch {
	case b.OwnerState != "" && b.Nodes == nil: // No bucket was full.
		return ""
	case len(b.Holders) == 0 && b.Nodes == nil:
		return "The permits were free again when the owner's response arrived."
	case len(b.Holders) == 0 && t.hadRoom:
		return "Yet no permit was held at the moment of the 429."
	case len(b.Holders) == 0: // The bucket was full, but its holders had ended before the 429 was reported.
		return ""
	}
	top := &b.Holders[0]
	if meanInUse := top.Permits / top.Share; about.leaked && meanInUse < 0.5 {
		return "" // Usually no search was running at all.
	}
	waits := mainWaits(top)
	var others string
	i, stuck, found := findStuck(b, waits)
	switch {
	case found && i == 0:
		waits = append(waits, stuck)
	case found:
		others = capitalized(label(b.Holders[i].Name)) + " also held permits, " + describeWaits(b.Holders[i].Name, stuck) + "."
	}
	if others == "" && top.Share <= 1-notable {
		others = capitalized(listHolders(holderNames(b.Holders[1:]))) + " held the rest."
	}
	held, mismatch := t.describePermits(b, about)
	text := capitalized(label(top.Name)) + " held " + held
	if len(waits) > 0 {
		text += ", " + describeWaits(top.Name, waits...)
	}
	return paragraph(text+".", others, mismatch, t.holders[top.Name].describeClients(top.Name))
}

func holderNames(holders []result.Holder) (names []string) {
	for _, h := range holders {
		names = append(names, h.Name)
	}
	return names
}

// describePermits says how many of the permits the largest holder had, as in "most of the 4 permits". mismatch is
// "", or a further sentence if more permits were in use than the limit allows, or fewer for no known reason.
func (t *tally) describePermits(b *result.FullBucket, about topic) (held, mismatch string) {
	top := b.Holders[0]
	inUse := math.Round(top.Permits / top.Share)
	limit := fmt.Sprintf("%.0f", b.Limit)
	// If both limits were reached, name each of them. b.Limit is their sum, which is not a limit that anyone has
	// set.
	both := about.nodeLimit > 0 && about.sharedLimit > 0
	if both {
		limit = result.GroupLimit{NodeLimit: about.nodeLimit, SharedLimit: about.sharedLimit}.LimitText()
	}
	part := quantity(top.Share)
	switch {
	case inUse > b.Limit: // The limit was lowered while the searches ran.
		return part + " of the permits", "More permits were in use than the current limit of " + limit + " allows."
	case inUse < b.Limit && about.sharedLimit == 0 && t.hadRoom:
		return part + " of the permits that were in use (limit " + limit + ")", "Yet some permits were free."
	// Some permits were released during the wait for the owner, or have leaked.
	case inUse < b.Limit && (about.reply != "" || about.leaked):
		return part + " of the permits that were still in use (limit " + limit + ")", ""
	case both:
		return part + " of the permits (" + limit + ")", ""
	// Say that each user or role has its own limit. Otherwise the holders would seem to compete for one bucket.
	case b.OtherPrincipals && part != "all":
		return part + " of these permits (the limit is " + limit + perBucket(b) + ")", ""
	case b.Limit == 1 && part == "all":
		return "the only permit" + perBucket(b), ""
	case b.Limit == 1 && about.queued:
		return "the only permit" + perBucket(b) + " when " + part + " of these waits began", ""
	case b.Limit == 1:
		return "the only permit" + perBucket(b) + " for " + part + " of these 429s", ""
	case part == "all":
		return "all " + limit + " permits" + perBucket(b), ""
	}
	return part + " of the " + limit + " permits" + perBucket(b), ""
}

// perBucket returns words such as " per node" if b lists several nodes, or " per user" if it covers several users.
// It returns "" if b names only one bucket.
func perBucket(b *result.FullBucket) string {
	var nouns []string
	if attribute, ok := throttleby.Lookup(b.By); ok && b.OtherPrincipals {
		nouns = append(nouns, attribute.Noun)
	}
	if len(b.Nodes) > 1 {
		nouns = append(nouns, "node")
	}
	if nouns == nil {
		return ""
	}
	return " per " + listNames(nouns)
}

// describeWaits describes some waits of a holder, which must be sorted with the most common first. It mentions
// ordinary work only if that is the first wait.
func describeWaits(holder string, waits ...result.Wait) string {
	var texts []string
	for i, w := range waits {
		if i > 0 && w.Kind == result.WaitWork {
			continue
		}
		text := describeWait(holder, &w)
		// Add "for searches that were" if the text will begin with "mostly" or "partly". On its own, "partly
		// waiting" could mean a part of the time as well as some of the load's searches.
		mentionsSearches := w.Kind == result.WaitWork || w.Kind == result.WaitEnded || w.Kind == result.WaitBacklog
		isQualified := w.Share <= 1-notable
		if isQualified && !mentionsSearches && !strings.HasPrefix(holder, StepPrefix) {
			text = "for searches that were " + text
		}
		texts = append(texts, qualified(text, w.Share))
	}
	return strings.Join(texts, ", and ")
}

func describeWait(holder string, w *result.Wait) string {
	nodes := listNodes(w.Nodes)
	switch w.Kind {
	case result.WaitHold:
		return "delayed at " + w.Detail + " on " + nodes
	case result.WaitEnded:
		return "for searches that had already ended (the owner still counted their permits)"
	case result.WaitSilent:
		return "waiting for " + nodes + " (" + cmp.Or(w.Detail, "a message was overdue") + ")"
	case result.WaitBacklog:
		if w.Detail == Paused {
			return "in a burst of searches that had piled up while " + nodes + " was paused"
		}
		return "in a burst of searches that had piled up at " + w.Detail + " on " + nodes
	case result.WaitSlow:
		return "waiting for " + nodes + " (slow shards)"
	case result.WaitRemote:
		return "waiting for remote cluster " + nodes
	case result.WaitQueue:
		return describeQueue(holder, w)
	}
	if strings.HasPrefix(holder, StepPrefix) {
		return "running normally"
	}
	return "for searches that were running normally"
}

// describeQueue describes a wait in a search queue. If the load or step that occupied the most search threads is
// not holder itself, the text names it.
func describeQueue(holder string, w *result.Wait) string {
	text := "waiting in " + listNodes(w.Nodes) + "'s search queue"
	if len(w.Nodes) > 1 {
		text = "waiting in the search queues of " + listNodes(w.Nodes)
	}
	if w.Detail != "" {
		text += " (" + w.Detail + ")"
	}
	if w.ThreadHolder != "" && w.ThreadHolder != holder {
		text += ", where " + hadThreads(w.ThreadHolder, w.ThreadShare)
	}
	return text
}

func hadThreads(holder string, share float64) string {
	return label(holder) + " had " + quantity(share) + " of the search threads"
}

// describeClients returns a sentence on how many of a holder's permits went to failovers, to retries, and to
// searches whose clients had given up. It returns "" if none of these fractions is [notable]. Failovers are kept
// apart from other retries, because a failover only moves traffic to another node, whereas a retry adds traffic.
func (h *holderTally) describeClients(holder string) string {
	var clauses []string
	add := func(share float64, searches string) {
		switch {
		case share < notable:
		case clauses == nil:
			clauses = append(clauses, quantity(share)+" of the permits that "+label(holder)+" held were for "+searches)
		default:
			clauses = append(clauses, quantity(share)+" for "+searches)
		}
	}
	failovers := h.failovers.total()
	add(ratio(failovers, h.permits), "searches that had failed over from "+listNodes(h.awayNodes()))
	add(ratio(h.retries-failovers, h.permits), "retried searches")
	add(ratio(h.abandoned, h.inspected), "searches whose clients had given up")
	if clauses == nil {
		return ""
	}
	return capitalized(strings.Join(clauses, ", and ")) + "."
}
