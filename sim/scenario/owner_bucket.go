package scenario

import (
	"errors"
	"fmt"
	"strings"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/throttleby"
	"github.com/wlmsim/wlmsim/wlm"
)

// This file reads the phrase by which a fault names the owner of a shared bucket, and finds
// that node. Scenario files and wlmsim ctl both use it.
//
//	owner of reports             the group has one bucket
//	owner of reports for alice   the group has a bucket for each user or role
//
// The name of the user or role is normalized in the same way as when a node throttles a search. Every name has an
// owner, even if no search uses its bucket. [chargedNames] tells whether any search does.
//
// Start with [ParseOwner].

// ownerSyntax is the phrase that names a bucket's owner, in the form that help texts and error messages show.
const ownerSyntax = "owner of GROUP"

// SharedBucket names a shared bucket.
type SharedBucket struct {
	Group     string // This is the group's name.
	Principal string // This is a user or role, or "" if the whole group shares the bucket.
}

// ParseOwner returns the bucket that a phrase such as "owner of reports" names. It returns false for any other
// text, such as the name of a node.
func ParseOwner(text string) (SharedBucket, bool) {
	rest, ok := strings.CutPrefix(text, "owner of ")
	group, principal, _ := strings.Cut(rest, " for ")
	return SharedBucket{group, principal}, ok
}

// Check returns an error if a group with these settings cannot have the bucket. The group needs a shared limit, and
// b must name a user or role exactly if the group is limited by one.
func (b SharedBucket) Check(by cluster.Attribute, sharedLimit int) error {
	attribute, perPrincipal := throttleby.Lookup(by)
	switch {
	case sharedLimit <= 0:
		return fmt.Errorf("group %s has no shared_limit, and only a shared bucket has an owner", b.Group)
	case perPrincipal && b.Principal == "":
		return fmt.Errorf("group %s has a bucket for each %s: write \"owner of %[1]s for NAME\"",
			b.Group, attribute.Noun)
	case !perPrincipal && b.Principal != "":
		return fmt.Errorf("group %s has one bucket for all its searches: write \"owner of %[1]s\"", b.Group)
	}
	return nil
}

// String returns the phrase that names the bucket's owner.
func (b SharedBucket) String() string {
	if b.Principal == "" {
		return "owner of " + b.Group
	}
	return "owner of " + b.Group + " for " + b.Principal
}

// chargedName returns the bucket's user or role as the nodes would normalize it for a bucket key. It returns "" if
// the group has a single bucket.
func (b SharedBucket) chargedName(s wlm.Switches, by cluster.Attribute) string {
	attribute, perPrincipal := throttleby.Lookup(by)
	if !perPrincipal {
		return ""
	}
	return s.ChargedName(wlm.Principal(attribute.Only(b.Principal)), by)
}

// Owner returns which of the eligible nodes owns the bucket, given the ID and the settings of its group.
func (b SharedBucket) Owner(s wlm.Switches, groupID string, by cluster.Attribute, sharedLimit int, eligible []string) (string, error) {
	if err := b.Check(by, sharedLimit); err != nil {
		return "", err
	}
	if len(eligible) == 0 {
		return "", errors.New("there is currently no data node that could own a bucket")
	}
	return wlm.OwnerOf(throttleby.BucketKey(groupID, by, b.chargedName(s, by)), eligible), nil
}
