package player

import (
	"fmt"
	"maps"
	"net/http"
	"slices"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// symptomSeparator stands between the parts of a [check.Result.Symptom].
const symptomSeparator = ", "

// noResponseSymptom stands for status 0, and for the searches of a load whose client gave up.
const noResponseSymptom = "no response"

// These are the metrics of a load that each way of not being served changes.
var (
	metricsOf429s = []string{
		"served", "refused", "refused_share", "throttled", "throttled_share", "rejected", "status_429", "status_429_share",
	}
	metricsOfErrors   = []string{"served", "failed", "status_other"}
	metricsOfGivingUp = []string{"served", "gave_up"}
)

// symptomsOf returns the sorted parts of the [check.Result.Symptom] of a failed expectation in a run. They name
// no request and no load, so that one outage, which hits other searches with each seed, stays one failure.
func (p *Player) symptomsOf(e evaluation, vars map[string]any) []string {
	if p.script.explored || e.Verdict != check.Failed || e.Kind == check.Fails {
		return nil
	}
	symptoms := failedStatuses(vars) // An expectation in the step of a request has the fields of its response.
	for _, id := range e.Responses.Items() {
		symptoms = append(symptoms, failedStatuses(fieldsOf(vars[id]))...)
	}
	for _, condition := range e.unmet {
		symptoms = append(symptoms, p.loadSymptoms(condition, vars)...)
	}
	return sortedSet(symptoms)
}

func sortedSet(texts []string) []string {
	slices.Sort(texts)
	return slices.Compact(texts)
}

// failedStatuses names each status other than 200 among the fields of a response, and of its items.
func failedStatuses(fields map[string]any) (statuses []string) {
	switch status, ok := fields["status"].(int); {
	case ok && status == 0:
		statuses = append(statuses, noResponseSymptom)
	case ok && status != http.StatusOK:
		statuses = append(statuses, fmt.Sprintf("status %d", status))
	}
	items, _ := fields["items"].([]scenario.ItemAnswer)
	for _, item := range items {
		statuses = append(statuses, failedStatuses(fieldsOf(item))...)
	}
	return statuses
}

// loadSymptoms says whether the searches of loads that a condition counts had 429s, errors or no response. A
// condition on 429s says nothing about errors, and the reverse.
func (p *Player) loadSymptoms(condition *scenario.Program, vars map[string]any) (symptoms []string) {
	for name, value := range fieldsOf(vars["load"]) {
		isRead := func(metric string) bool { return condition.Reads("load." + name + "." + metric) }
		counts429s, countsErrors := slices.ContainsFunc(metricsOf429s, isRead), slices.ContainsFunc(metricsOfErrors, isRead)
		countsGivingUp := slices.ContainsFunc(metricsOfGivingUp, isRead)
		countsAny := counts429s || countsErrors || countsGivingUp
		if _, isLoad := value.(scenario.LoadAnswer); !isLoad || !countsAny {
			continue
		}
		for _, counted := range p.periodsReadBy(condition, name, vars) {
			if counts429s && counted.Status429 > 0 {
				symptoms = append(symptoms, "status 429")
			}
			if countsErrors && counted.StatusOther > 0 {
				symptoms = append(symptoms, "errors")
			}
			if countsGivingUp && counted.GaveUp > 0 {
				symptoms = append(symptoms, noResponseSymptom)
			}
		}
	}
	return symptoms
}

// periodsReadBy returns the metrics of each period of a load that a condition selects, as load.web.until(5s)
// does, or else those of the whole load. The bounds of a period can be computed, so it evaluates the condition
// again and records them.
func (p *Player) periodsReadBy(condition *scenario.Program, load string, vars map[string]any) (periods []scenario.LoadAnswer) {
	count := p.periodReader(latenciesReadBy([]*scenario.Program{condition}))
	env := scenario.Env{Loads: map[string]scenario.LoadAnswer{}}
	for name, value := range fieldsOf(vars["load"]) {
		env.Loads[name], _ = value.(scenario.LoadAnswer)
	}
	env.Period = func(name string, period scenario.Period) scenario.LoadAnswer {
		counted := count(name, period)
		if name == load {
			periods = append(periods, counted)
		}
		return counted
	}
	recording := maps.Clone(vars)
	recording["load"] = p.script.file.VarsFor(nil, env)["load"]
	_, _ = condition.Eval(recording) // The expectation's own evaluation has reported any error.
	if periods == nil {
		return []scenario.LoadAnswer{env.Loads[load]}
	}
	return periods
}

// fieldsOf returns the fields of a variable by their names in expressions, or nil if there is no such variable.
func fieldsOf(variable any) map[string]any {
	if variable == nil {
		return nil
	}
	return scenario.AnswerVars(variable)
}
