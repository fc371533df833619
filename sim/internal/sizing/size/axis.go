package size

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// axis is a scenario key together with the values to compare for it. For example, the option --set
// groups.g.node_limit=1,2 gives an axis with the values 1 and 2.
//
// A limit is an axis even with a single value, because it is compared with having no limit. Any other
// key needs at least two values.
type axis struct {
	path    string
	values  []string
	isLimit bool // The scenario key is a workload group's node_limit or shared_limit.
}

// parseAxis parses an assignment such as groups.g.node_limit=1,2. The values of a limit are sorted
// from the strictest to the most generous.
func parseAxis(set string) axis {
	path, text, _ := strings.Cut(set, "=")
	shared := strings.HasSuffix(path, ".shared_limit")
	a := axis{path: path, isLimit: shared || strings.HasSuffix(path, ".node_limit")}
	if strings.HasPrefix(path, "steps.") { // A step's limit cannot be sized, since the fast model runs no steps.
		a.isLimit = false
	}
	a.values = scenario.SplitValues(text)
	if a.isLimit {
		slices.SortStableFunc(a.values, func(x, y string) int {
			return cmp.Compare(limitRank(x, shared), limitRank(y, shared))
		})
	}
	a.values = slices.Compact(a.values)
	return a
}

// noLimitRank is the [limitRank] of the node_limit "none".
const noLimitRank = 1 << 32

// limitRank returns a sort key for the value of a limit. The key is higher if the value admits more
// searches. shared says whether it is a shared_limit or a node_limit. The value "none" ranks highest as
// a node_limit. As a shared_limit it ranks lowest, because shared permits come on top of those of the
// node_limit.
func limitRank(value string, shared bool) uint64 {
	n, err := strconv.ParseUint(value, 10, 32)
	if err != nil && !shared {
		return noLimitRank
	}
	return n
}

func (a axis) isNodeLimit() bool { return a.isLimit && strings.HasSuffix(a.path, ".node_limit") }

// group returns the name of the workload group whose limit the axis varies. The axis's path may
// give the group by name, or by its position in the file as in groups.1.node_limit.
func (a axis) group(f *scenario.File) string {
	name := strings.TrimPrefix(a.path[:strings.LastIndexByte(a.path, '.')], "groups.")
	named := slices.ContainsFunc(f.Groups, func(g scenario.Group) bool { return g.Name == name })
	if n, _ := strconv.Atoi(name); !named && n >= 1 && n <= len(f.Groups) {
		return f.Groups[n-1].Name
	}
	return name
}

// axes lists all scenario keys whose values are being compared.
type axes []axis

func (all axes) anyLimit() bool {
	return slices.ContainsFunc(all, func(a axis) bool { return a.isLimit })
}

// onlyLimits reports whether every scenario key that is varied is a node_limit or a shared_limit. A
// limit does not change which searches the clients send. So the overlap of those searches
// ([inFlightCount]) then has to be worked out only once.
func (all axes) onlyLimits() bool {
	return !slices.ContainsFunc(all, func(a axis) bool { return !a.isLimit })
}

func (all axes) oneNodeLimit() bool { return len(all) == 1 && all[0].isNodeLimit() }

func (all axes) paths() (paths []string) {
	for _, a := range all {
		paths = append(paths, a.path)
	}
	return paths
}

// describe returns text such as "node_limit 2, shared_limit 4". chosen has one value for each scenario
// key in all, in the same order.
func (all axes) describe(chosen []string) string {
	var words []string
	for i, title := range result.Titles(all.paths()) {
		words = append(words, title+" "+chosen[i])
	}
	return strings.Join(words, ", ")
}
