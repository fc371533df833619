// Package timeline computes the step-by-step part of a page: the sentence of each row, and the state of the nodes
// after it. [OfRun] does that for the history of a run, and [OfExploration] for the explored schedules.
//
//	_, events, err := history.Read(file)
//	err = json.NewEncoder(w).Encode(timeline.OfRun(r, events))
//
// The page's scripts only draw these values; timeline.d.ts beside them describes the JSON. Every row carries
// values, never differences. A script can thus show any row without having seen the others, and a filter only
// has to hide rows.
//
// The words come from package narration, and the states from package nodestate. Both read only what histories
// and results have always stored, so those of earlier releases get a timeline too. A value that they do not show
// is given as unknown.
package timeline
