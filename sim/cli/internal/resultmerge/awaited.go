package resultmerge

import (
	"path"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/sim/cli/internal/untried"
	"github.com/wlmsim/wlmsim/sim/internal/report"
	"github.com/wlmsim/wlmsim/sim/result"
)

// nameCampaign sets [result.Result.Campaign] where a verdict depends on other shards, if all results of d are from
// one campaign. A document with several campaigns is the output of an earlier merge, which has set the field.
func nameCampaign(d report.Document) {
	campaigns := campaignsOf(d.Shards)
	if len(campaigns) != 1 || d.Unchecked {
		return
	}
	for _, r := range d.Results {
		if untried.MayChange(r) {
			r.Campaign = campaigns[0][0].Inputs
		}
	}
}

// awaitsRuns returns the argument of [untried.Judge] for a merged document. A result awaits the missing shards of
// its own campaign, and the runs of its own file that were never started. It does not await any other missing run.
func awaitsRuns(d report.Document) func(*result.Result) bool {
	hasGap := map[string]bool{}
	for _, campaign := range campaignsOf(d.Shards) {
		hasGap[campaign[0].Inputs] = campaignGaps(campaign) != nil
	}
	return func(r *result.Result) bool {
		isOfFile := func(runName string) bool { return strings.HasPrefix(runName, path.Clean(r.File)+" ") }
		return hasGap[r.Campaign] || slices.ContainsFunc(d.NotRun, isOfFile)
	}
}
