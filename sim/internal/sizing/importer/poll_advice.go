package importer

import (
	"fmt"
	"maps"
	"slices"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// negligibleShare is the largest fraction of throttled searches that polls may miss without harm. Above it, the
// import advises the user to put the group in monitor mode before polling. It is half of the 2% in the goal that
// the import suggests.
const negligibleShare = 0.01

// noteThrottledShares records in the scenario what fraction of each group's searches the real cluster throttled.
//
// d.trafficByGroup holds either rates or counts, depending on the source. The caller chooses scale so that
// multiplying by it gives the number of searches that ran while the cluster was watched.
func (d *Draft) noteThrottledShares(scale float64) {
	shares := map[string]float64{}
	for _, g := range d.cluster.Groups {
		// ran is 0 if the import cannot tell which searches belong to the group. The group is then left out,
		// because its throttled fraction would wrongly come out as 100%.
		throttled, ran := float64(d.cluster.throttled[g.Name]), scale*d.trafficByGroup[g.Name]
		if throttled > 0 && ran > 0 {
			shares[g.Name] = significant(throttled / (throttled + ran))
		}
	}
	if len(shares) > 0 {
		d.File.Imported.ThrottledShare = shares
	}
}

// advisePolls returns the lines that advise the user to poll the cluster. The first is advice itself, and the
// others say what such polls would miss. It returns nil if all searches are in groups with a per-role limit. Polls
// show no roles, so they would be of no use.
func (d *Draft) advisePolls(advice string) []string {
	lines := []string{advice}
	if throttling := d.throttlingGroups(); throttling != "" {
		addLine(&lines, "polls cannot see throttled searches, so first put %s in monitor mode", throttling)
	} else if d.logHasMany429s() {
		addLine(&lines, "polls cannot see throttled searches, so if a group's limit caused the 429s, first put that group in monitor mode")
	}

	perRole := 0
	for _, g := range d.File.Groups {
		if g.By == cluster.ByRole && d.trafficByGroup[g.Name] > 0 {
			lines = append(lines, pollsShowNoRoles(g.Name))
			perRole++
		}
	}
	if perRole > 0 && perRole == len(d.trafficByGroup) {
		return nil
	}
	return lines
}

// adviseToPollAgain returns the advice for polls that missed many throttled searches, or nil if they missed few.
func (d *Draft) adviseToPollAgain() (lines []string) {
	if throttling := d.throttlingGroups(); throttling != "" {
		addLine(&lines, "polls cannot see throttled searches, so a limit that is sized from these polls can be far too low. "+
			"Put %s in monitor mode, and poll again", throttling)
	}
	return lines
}

// throttlingGroups names the groups that throttled more than a [negligibleShare] of their searches, as in: group
// "shop". It returns "" if there is none.
func (d *Draft) throttlingGroups() string {
	var names []string
	shares := d.File.Imported.ThrottledShare
	for _, name := range slices.Sorted(maps.Keys(shares)) {
		if shares[name] > negligibleShare {
			names = append(names, fmt.Sprintf("group %q", name))
		}
	}
	return examples(names)
}

func (d *Draft) logHasMany429s() bool {
	count := d.distortions.find(scenario.LogRetries).Count
	return count > 0 && float64(count) > negligibleShare*float64(d.requests.Len())
}

func pollsShowNoRoles(group string) string {
	return fmt.Sprintf("polls show no roles, so they cannot size the per-role limit of group %q; import a log that names roles instead", group)
}
