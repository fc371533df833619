package importer

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/coordinator"
)

const (
	rulesPath       = "/_rules/workload_group"
	rulesPermission = "cluster:admin/opensearch/rule/_get"
	// beforeAllIDs is the value of search_after that requests the first page of the sorted rules. It sorts before
	// the ID of every rule. An empty value would be simpler, but OpenSearch rejects it.
	beforeAllIDs = "-"
)

// rulesPage is a response of the rules API.
type rulesPage struct {
	Rules []Rule
	After []string `json:"search_after"`
}

// next returns the value of the parameter search_after that requests the next page, or "" if this page is the last.
func (p *rulesPage) next() string {
	if len(p.After) == 0 {
		return ""
	}
	return p.After[0]
}

// readRules fetches the cluster's rules, and adds each of them to w.Rules once.
//
// OpenSearch sorts the rules by ID only if the request has the parameter search_after. The first request omits that
// parameter, because a cluster can forbid sorting by ID, and one page is often enough.
//
// If there are more pages, readRules starts over and reads all rules in sorted order. Continuing from the end of
// the unsorted first page would repeat some rules and skip others.
func (w *watcher) readRules() {
	var first rulesPage
	if !w.getOptional("rules", route{rulesPath, rulesPermission}, &first) {
		return
	}
	pages := []rulesPage{first}
	var err error
	if first.next() != "" {
		var sorted []rulesPage
		sorted, err = w.readSortedRules()
		if err == nil {
			pages = nil // The sorted pages are complete, so the unsorted first page is not needed.
		}
		pages = append(pages, sorted...)
	}

	seen := map[string]bool{}
	for _, page := range pages {
		for _, r := range page.Rules {
			if r.ID == "" || !seen[r.ID] {
				w.Rules = append(w.Rules, r)
			}
			seen[r.ID] = true
		}
	}

	putLoadedFirst(w.Rules, first.Rules)

	if err != nil {
		w.Skipped["rules"] = err.Error()
		addLine(&w.warnings, "only %d rules could be read; any further rules are missing, so searches may be assigned to the wrong groups: %v",
			len(w.Rules), err)
	}
}

// putLoadedFirst moves the rules that a node loads to the beginning, since a scenario loads its first rules.
// OpenSearch loads the unsorted first page. wlmsim's nodes sort even that page by ID, and load the oldest rules.
func putLoadedFirst(all, firstPage []Rule) {
	if len(all) <= coordinator.MaxLoadedRules {
		return
	}
	if slices.IsSortedFunc(firstPage, func(a, b Rule) int { return cmp.Compare(a.ID, b.ID) }) {
		slices.SortStableFunc(all, func(a, b Rule) int { return a.updated().Compare(b.updated()) })
		return
	}
	rank := map[string]int{} // The other rules have the rank 0.
	for _, r := range firstPage {
		rank[r.ID] = -1
	}
	slices.SortStableFunc(all, func(a, b Rule) int { return cmp.Compare(rank[a.ID], rank[b.ID]) })
}

// updated returns the time of the rule's last change, or the zero time if it is unknown.
func (r Rule) updated() time.Time {
	text, _ := r.UpdatedAt.(string)
	t, _ := time.Parse(time.RFC3339, text) // The time only improves a guess, so a malformed one is no error.
	return t
}

// readSortedRules fetches all pages of the rules in the order of their IDs. With an error, it returns the
// pages that it has read so far.
func (w *watcher) readSortedRules() (pages []rulesPage, err error) {
	requested := map[string]bool{}
	for after := beforeAllIDs; after != ""; after = pages[len(pages)-1].next() {
		if requested[after] {
			return pages, fmt.Errorf("GET %s: the pages repeat, as if a proxy had removed search_after", rulesPath)
		}
		requested[after] = true

		r := route{rulesPath + "?search_after=" + url.QueryEscape(after), rulesPermission}
		w.api.worked[r] = true // The first page has shown that the API exists, so a 400 does not mean that it is absent.
		var page rulesPage
		err := w.api.get(w.ctx, r, &page)
		if status, ok := errors.AsType[*statusError](err); ok && status.status == http.StatusBadRequest {
			return pages, fmt.Errorf("they are paged by ID, which needs indices.id_field_data.enabled: %w", err)
		}
		if err != nil {
			return pages, err
		}
		pages = append(pages, page)
	}
	return pages, nil
}
