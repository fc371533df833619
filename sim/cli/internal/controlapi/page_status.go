package controlapi

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/wlmsim/wlmsim/sim/internal/live/control"
	"github.com/wlmsim/wlmsim/sim/internal/outcome"
	"github.com/wlmsim/wlmsim/sim/internal/report"
	"github.com/wlmsim/wlmsim/wlm"
)

// pageStatus is the part of the status that only the live page reads. It has finished texts, so that all tabs show the
// same and no script computes any.
type pageStatus struct {
	Loads     []loadReport  `json:"loads"`
	LoadTable *report.Table `json:"load_table,omitempty"` // nil if there has been no load
	NodeTable *report.Table `json:"node_table"`
	Demo      demoReport    `json:"demo"`
	// HasLateLimit is true if the nodes skip the throttle until a listener has seen a limit. Only then is the first
	// limit late.
	HasLateLimit bool `json:"has_late_limit"`
	// NoPrincipals is true if the nodes know no users or roles, and so accept only a limit for a whole group.
	NoPrincipals bool `json:"no_principals,omitzero"`
	// Quoted has the [visibleName] of each group, user and role for which that differs from its name.
	Quoted map[string]string `json:"quoted"`
}

// statusForPage returns the cluster's status, and what the live page shows besides it.
func (s *server) statusForPage(ctx context.Context, d *demo) (*control.Status, pageStatus) {
	// Read the report first. A status from before the demonstration's hold would suggest that the hold has ended.
	shown := d.report.current()
	status := s.Controller.Status(ctx)
	loads := s.loads.reports()
	return status, pageStatus{
		Loads: loads, LoadTable: loadTable(status.Loads, loads), NodeTable: nodeTable(status), Demo: shown.given(status),
		HasLateLimit: s.Switches.Gate == wlm.GateListener, NoPrincipals: s.REST.NoPrincipals, Quoted: quotedNames(status),
	}
}

// loadTable lists the loads of the scenario, and then those of clients, whether they have ended or not.
func loadTable(inStatus []control.Totals, ofClients []loadReport) *report.Table {
	var names []string
	var counts []outcome.Counts
	for _, t := range inStatus {
		if !slices.ContainsFunc(ofClients, func(l loadReport) bool { return l.Name == t.Name }) {
			names, counts = append(names, t.Name), append(counts, t.Counts())
		}
	}
	for _, l := range slices.Backward(ofClients) {
		names, counts = append(names, l.Name), append(counts, l.result.Counts())
	}
	if names == nil {
		return nil
	}
	return report.CountTable("Load", names, counts, true)
}

func nodeTable(status *control.Status) *report.Table {
	var names []string
	var counts []outcome.Counts
	for _, n := range status.Nodes {
		if n.Report != nil {
			names, counts = append(names, n.Name), append(counts, control.SearchesOf(n.Report).Counts())
		}
	}
	return report.CountTable("Node", names, counts, false)
}

func quotedNames(status *control.Status) map[string]string {
	quoted := map[string]string{}
	add := func(name string) {
		if visible := visibleName(name); visible != name {
			quoted[name] = visible
		}
	}
	for _, g := range status.Groups {
		add(g.Name)
	}
	for _, n := range status.Nodes {
		if n.Report == nil {
			continue
		}
		for _, b := range n.Buckets {
			add(b.Principal)
		}
	}
	return quoted
}

// visibleName returns a name as it is, or quoted if a browser would hide a part of it, as it does a space at its end.
// A browser also merges spaces inside the quotes, so each that follows another is escaped.
func visibleName(name string) string {
	hidesSpaces := strings.Join(strings.Fields(name), " ") != name
	hidesOthers := strings.ContainsFunc(name, func(r rune) bool { return !strconv.IsPrint(r) })
	if !hidesSpaces && !hidesOthers && !strings.HasPrefix(name, `"`) {
		return name
	}
	return strings.ReplaceAll(strconv.Quote(name), "  ", ` \x20`)
}
