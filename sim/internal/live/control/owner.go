package control

import (
	"errors"
	"slices"

	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

// ownerOf returns the name of the node that owns a shared bucket, by the newest cluster state that any
// node has published.
func (s *Status) ownerOf(b scenario.SharedBucket, switches wlm.Switches) (string, error) {
	var newest *Report
	for _, n := range s.Nodes {
		if n.Report != nil && (newest == nil || n.Published > newest.Published) {
			newest = n.Report
		}
	}
	if newest == nil {
		return "", errors.New("no node is up, so no bucket has an owner")
	}
	i := slices.IndexFunc(newest.Groups, func(g Group) bool { return g.Name == b.Group })
	if i < 0 {
		return "", Invalid("unknown group %.60q", b.Group)
	}
	g := newest.Groups[i]
	if err := b.Check(g.By, g.SharedLimit); err != nil {
		return "", InvalidError(err.Error())
	}
	return b.Owner(switches, g.ID, g.By, g.SharedLimit, newest.Owners)
}
