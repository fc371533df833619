package size

import (
	"encoding/json"
	"fmt"
	"math"
	"net/url"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/throttleby"
	"github.com/wlmsim/wlmsim/internal/throttlekey"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

// groupBody is the body of a request that creates or updates a workload group.
type groupBody struct {
	Name           string                 `json:"name,omitempty"`
	ResiliencyMode cluster.ResiliencyMode `json:"resiliency_mode"`
	ResourceLimits map[string]float64     `json:"resource_limits,omitempty"`
	Settings       map[string]string      `json:"settings,omitempty"`
	Throttling     any                    `json:"throttling,omitempty"`
}

// requests returns the HTTP requests with which the user can try the recommended limits on a real
// cluster. They set the limits in monitor mode, which only counts what would be throttled. The result
// is nil if no limit is recommended, or if the scenario's version of the throttle has no such counting.
//
// It is unknown whether a group already exists in the real cluster. So each group gets requests for
// both cases: one that updates it, and others that create it and its rules. A group that should have
// no limit gets only an update. A group whose searches those rules would take is created too.
func (e *explanation) requests() (all []result.Request) {
	f := withLoadedRules(e.q.options.filled(e.offered.file))
	switches, _ := f.NodeSwitches() // An invalid switch has already made newCandidate fail.
	if e.offer.values == nil || switches.Monitor != wlm.MonitorObserves {
		return nil
	}

	addWithAdvice := func(when, advice, path string, body any) {
		text, _ := json.Marshal(body) // This cannot fail, since a body has only strings and finite numbers.
		all = append(all, result.Request{
			When: strings.TrimSpace(when + " " + advice), BriefWhen: when, Method: "PUT", Path: path, Body: text,
		})
	}
	add := func(when, path string, body any) { addWithAdvice(when, "", path, body) }

	groups := e.q.limitedGroups(e.offered.file)
	if len(groups) > 0 && !e.q.statesEnabled() {
		const unlessEnabled = "Enable workload management, if it is off. This also enforces the resource_limits of existing groups."
		add(unlessEnabled, "_cluster/settings", map[string]map[string]any{
			"persistent": {cluster.SettingMode: cluster.Enabled},
			// A transient value would override the persistent one, so it is cleared.
			"transient": {cluster.SettingMode: nil},
		})
	}

	comparison := compareRules(f, groups)
	printedRules, mayLackGroups := 0, false
	create := func(g scenario.Group, when, advice string) {
		// The limit can depend on the settings, since a timeout ends the slowest searches.
		body := groupBody{g.Name, cluster.Monitor, g.ResourceLimits, g.Create().Settings, nil}
		if t := g.Create().Throttling; t != nil {
			body.Throttling = switches.DimensionKey.Write(t)
		}
		if g.ResourceLimits == nil { // OpenSearch does not create a group without resource limits.
			body.ResourceLimits = suggestResourceLimits(e.offered.file, g)
		}
		addWithAdvice(when, advice, "_wlm/workload_group", body)
		for _, rule := range rulesOf(f, g.Name) {
			when := "If you created the group, add this rule, with the group's _id as GROUP_ID."
			if rule.namesPrincipals() && e.q.hasPseudonyms() {
				when += " Its user or role names are pseudonyms. Replace them with the real names, or import again with --keep-names."
			}
			mayLackGroups = mayLackGroups || e.q.mayLackGroups(comparison.neighbors[g.Name])
			printedRules++
			if printedRules == maxRules+1 {
				when += fmt.Sprintf(" OpenSearch loads only %d rules, so do not add this rule or any later one."+
					" Their clients must send the group's _id in the header workloadGroupId instead.", maxRules)
			}
			add(when, "_rules/workload_group", rule)
		}
	}

	for _, g := range groups {
		withoutSecurity := e.withoutSecurityPlugin(g)
		throttling := switches.DimensionKey.Write(g.Create().Throttling)
		body := groupBody{ResiliencyMode: cluster.Monitor, Throttling: replacementPatch(throttling)}
		ifExists := fmt.Sprintf("If group %q exists, update it. Monitor mode enforces neither this limit nor the group's resource_limits.", g.Name)
		if len(g.Settings) > 0 {
			ifExists += " The update leaves the group's settings alone, so check that they are those in the next request."
		}
		addWithAdvice(ifExists, withoutSecurity, "_wlm/workload_group/"+url.PathEscape(g.Name), body)

		when := "If the group does not exist, create it."
		if rulesOf(f, g.Name) == nil {
			when += " The response has the group's _id. Its clients must send that _id in the header workloadGroupId."
		} else if comparison.needsHeader[g.Name] {
			when += " Clients that its rules do not match must send the _id from the response in the header workloadGroupId."
		}
		if loads := comparison.strayLoads[g.Name]; loads != nil {
			when += fmt.Sprintf(" Its rules also match the searches of %s, for which the limit was not sized.", describeLoads(loads))
		}
		create(g, when, withoutSecurity)
	}
	for _, g := range e.offered.file.Groups {
		isOfTheCluster := f.Imported != nil && g.ResourceLimits != nil // The import makes up no resource limits.
		if !comparison.neighbors[g.Name] || isOfTheCluster {
			continue
		}
		when := fmt.Sprintf("If group %q does not exist, create it too. Its rules keep searches out of a group that has a limit.", g.Name)
		advice := ""
		if _, isEnforced := e.q.limitsOf(f)[g.Name]; isEnforced {
			when += " The answer assumes that this group's limit is enforced too."
		}
		if g.Create().Throttling != nil {
			advice = e.withoutSecurityPlugin(g)
		}
		create(g, when, advice)
	}

	for _, name := range e.groupsSizedToNoLimit() {
		when := fmt.Sprintf("If group %q has a limit, remove the limit. This takes effect at once.", name)
		add(when, "_wlm/workload_group/"+url.PathEscape(name), map[string]any{"throttling": nil})
	}

	if mayLackGroups {
		// The caveat precedes all requests, because it also concerns a user who only updates an existing group.
		const caveat = "If your cluster has groups or rules that the scenario lacks, first add them to the scenario, " +
			"or import a log together with the cluster's URL. " +
			"Otherwise the limit can be wrong, and a rule below can take searches from an existing group. "
		all[0].When, all[0].BriefWhen = caveat+all[0].When, caveat+all[0].BriefWhen
	}
	return all
}

// mayLackGroups reports whether to warn that a printed rule can take searches from a group that the scenario lacks.
// Whoever writes a scenario knows the rule of the group that they size, but may not expect that of a neighbor.
func (q *Question) mayLackGroups(isNeighbor bool) bool {
	if !q.isImport() {
		return isNeighbor
	}
	return !q.sawCluster()
}

// groupsSizedToNoLimit returns the names of the groups for which the recommended limit is "none".
func (e *explanation) groupsSizedToNoLimit() (names []string) {
	if !e.q.axes.anyLimit() {
		return nil
	}
	for _, g := range e.offered.file.Groups {
		if e.q.sizesGroup(g.Name) && g.Create().Throttling == nil {
			names = append(names, g.Name)
		}
	}
	return names
}

// replacementPatch returns the "throttling" field for a request that updates a group, so that the group ends up
// with exactly the settings in t. OpenSearch keeps the stored value of each key that an update omits. So the keys
// that t does not use are sent as null.
func replacementPatch(t *cluster.Throttling) any {
	if t.Attribute != "" {
		// t is in the syntax of versions before 3.10, with "attribute" instead of "by". That syntax has no optional
		// key, so there is nothing to clear.
		return t
	}

	keys := map[string]any{"by": nil}
	if t.By != "" {
		keys["by"] = t.By
	}
	for _, f := range throttlekey.Fields(t.NodeLimit, t.SharedLimit) {
		keys[f.Name] = f.Value
	}
	return keys
}

// statesEnabled reports whether the file explicitly enables workload management, as the import of a cluster with
// that setting does. A file that omits the setting is simulated as enabled too. But that says nothing about the
// real cluster, because OpenSearch has another default.
func (q *Question) statesEnabled() bool {
	overridden := slices.ContainsFunc(q.overrides, func(set string) bool {
		return strings.Contains(set, cluster.SettingMode)
	})
	return modeOf(q.file) == cluster.Enabled && !overridden
}

// withoutSecurityPlugin returns a sentence on how to limit a group if the cluster has no security plugin. Such a
// cluster rejects a per-user or per-role limit. It returns "" if the group's limit needs no security plugin.
func (e *explanation) withoutSecurityPlugin(g scenario.Group) string {
	if !throttleby.NeedsSecurityPlugin(g.By) {
		return ""
	}
	const condition = "If your cluster has no security plugin, "
	if !e.offer.coversWholeGroup(e.q, g) {
		// The recommended limit is for each user or role. The whole group can need a higher limit, so it has to be
		// sized separately.
		return condition + "or your users share one login, size a limit for the whole group with " + result.Quoted("--set=groups."+g.Name+".by=group")
	}

	requests := "the requests"
	if len(e.q.limitedGroups(e.offered.file)) > 1 {
		requests += fmt.Sprintf(" for group %q", g.Name)
	}
	switches, _ := e.q.options.filled(e.offered.file).NodeSwitches() // An invalid switch has already made newCandidate fail.
	g.By = cluster.ByGroup
	if switches.DimensionKey.Write(g.Create().Throttling).Attribute != "" {
		return condition + `set "attribute" to "group" in ` + requests + "."
	}
	return condition + `omit "by" from ` + requests + "."
}

// describeWithoutSecurityPlugin returns the advice for a cluster without the security plugin
// ([explanation.withoutSecurityPlugin]), for all groups that get a limit. The brief form of the answer gives this
// advice in its text, instead of repeating it above each HTTP request.
func (e *explanation) describeWithoutSecurityPlugin() (all []string) {
	for _, g := range e.q.limitedGroups(e.offered.file) {
		if advice := e.withoutSecurityPlugin(g); advice != "" {
			all = append(all, advice)
		}
	}
	return all
}

// suggestResourceLimits returns the resource limits for a new group of the scenario. It divides the memory that no
// group has claimed by the number of groups plus one, so that some is left over. If too little memory is unclaimed,
// it divides the CPU instead.
//
// Scenarios default to a resource limit of 1% of the CPU. That would be a bad suggestion: a real cluster would
// reject searches as soon as the group is enforced. But a group without a throttling limit stays in monitor mode.
// So it gets only 1%, since OpenSearch rejects a new group if all groups together would claim over 100%.
func suggestResourceLimits(f *scenario.File, g scenario.Group) map[string]float64 {
	const least = 0.01
	for _, resource := range []string{"memory", "cpu"} {
		spare := 1.0
		for _, other := range f.Groups {
			spare -= other.ResourceLimits[resource]
		}
		share := math.Floor(100*spare/float64(len(f.Groups)+1)) / 100
		if g.Create().Throttling == nil {
			share = min(share, least)
		}
		if share >= least {
			return map[string]float64{resource: share}
		}
	}
	return map[string]float64{"memory": least}
}
