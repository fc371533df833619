package scenario

import (
	"fmt"
	"maps"
	"math/big"
	"slices"
	"strconv"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/english"
)

// shownGroups is the maximum number of groups that a message lists.
const shownGroups = 3

// explainTotal says why adding the valid group g to s takes a resource's total above 1, although the limits that the
// author wrote add up to at most 1. The cause is then rounding, or the [defaultResourceLimits]. In any other case it
// returns "". hasDefault reports whether the named group has no written limits.
func explainTotal(s *cluster.State, g *cluster.Group, hasDefault func(name string) bool) string {
	resource, ok := exceededResource(s, g)
	if !ok {
		return ""
	}

	var total, written big.Rat
	var defaulted []string
	for _, one := range append([]*cluster.Group{g}, s.Groups()...) {
		limit := decimal(one.ResourceLimits[resource])
		total.Add(&total, limit)
		if limit.Sign() > 0 && hasDefault(one.Name) {
			defaulted = append(defaulted, one.Name)
		} else {
			written.Add(&written, limit)
		}
	}
	whole := big.NewRat(1, 1)
	if written.Cmp(whole) > 0 {
		return ""
	}

	text := "The sum"
	if len(defaulted) > 0 {
		text += fmt.Sprintf(" includes %s for %s", DefaultResourceText, english.List(defaulted, shownGroups))
		if total.Cmp(whole) > 0 {
			return text + ": lower a cpu limit, or write other resource_limits"
		}
		text += ". It"
	}
	return text + " exceeds 1 only by floating-point rounding, and OpenSearch rounds likewise: lower one limit slightly"
}

// exceededResource returns the first resource of which too little is left for g. It returns false if g
// fits, or cannot be created for another reason.
func exceededResource(s *cluster.State, g *cluster.Group) (string, bool) {
	if _, err := createWith(s, g, nil); err != nil {
		return "", false
	}
	for _, resource := range slices.Sorted(maps.Keys(g.ResourceLimits)) {
		if _, err := createWith(s, g, map[string]float64{resource: g.ResourceLimits[resource]}); err != nil {
			return resource, true
		}
	}
	return "", false
}

// decimal returns a limit as it was written, such as exactly a tenth for 0.1.
func decimal(limit float64) *big.Rat {
	exact, _ := new(big.Rat).SetString(strconv.FormatFloat(limit, 'g', -1, 64)) // A valid limit is finite.
	return exact
}
