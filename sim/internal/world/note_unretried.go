package world

import (
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

const restartStatusesReason = "Status 0 means no response. " +
	"A search gets 500 if it loses all its shards, and 503 from a starting node. " +
	"Without a replica, retry.wait must also outlast the restart"

// unretriedNotes returns a note for each load that lost searches without a response, although its retry or its
// balancer suggests that it would survive the loss of a node.
func unretriedNotes(f *scenario.File, loads map[string]result.Searches) (notes []result.Warning) {
	for _, l := range f.Load {
		lost := loads[l.Name].ErrorCauses.NoResponse
		var advice string
		switch {
		case lost == 0:
			continue
		case l.Retry != nil && !slices.Contains(l.Retry.Statuses, 0):
			advice = "To retry such searches, set retry.statuses to " + withRestartStatuses(l.Retry.Statuses)
		case l.Retry == nil && l.Via.Word == scenario.ViaBalancer:
			advice = "The balancer does not skip a node that is down. " +
				"To try another node, add retry: {attempts: 3, statuses: " + withRestartStatuses(nil) + "}"
		default:
			continue
		}

		subject := fmt.Sprintf("load %q did not retry", l.Name)
		message := fmt.Sprintf("%s %s that got no response. %s. %s",
			subject, english.CountWithCommas(lost, "search"), advice, restartStatusesReason)
		notes = append(notes, result.Warning{Line: f.Line("load." + l.Name), Message: message, Subject: subject})
	}
	return notes
}

// withRestartStatuses adds the statuses that a client gets from a restarting node, and returns the list as a
// scenario writes it, such as "[0, 429, 500, 503]".
func withRestartStatuses(statuses []int) string {
	all := append([]int{0, http.StatusInternalServerError, http.StatusServiceUnavailable}, statuses...)
	slices.Sort(all)
	return strings.ReplaceAll(fmt.Sprint(slices.Compact(all)), " ", ", ")
}
