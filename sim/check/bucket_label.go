package check

import (
	"fmt"
	"maps"
	"slices"

	"github.com/wlmsim/wlmsim/internal/safetext"
	"github.com/wlmsim/wlmsim/internal/throttleby"
)

// maxBucketPrincipals is how many users or roles of one bucket a message lists.
const maxBucketPrincipals = 3

// bucketLabel names a bucket in a message: "group g, user U", or only "group g" for the bucket of a whole group.
// U is the hash that stands for the user in events. The run, which has sent the searches, replaces it with the name.
//
// The name is looked up only when it is printed, because only the first violation of an invariant is.
type bucketLabel struct {
	known *bucketsDistinct // It knows whose searches have requested each bucket, unless the run does not check it.
	group string           // for a bucket that is not known; "": none
	hash  uint64
}

func (n bucketLabel) String() string {
	var space bucketSpace
	senders := map[string]bool{}
	for s, pairs := range n.known.spaces {
		if first, has := pairs.principalOf[n.hash]; has {
			space, senders[first] = s, true
			maps.Copy(senders, pairs.othersOf[n.hash])
		}
	}

	attribute, isPerPrincipal := throttleby.Lookup(space.attribute)
	switch {
	case len(senders) == 0 && n.group == "":
		return fmt.Sprintf("bucket %016x", n.hash)
	case len(senders) == 0:
		return fmt.Sprintf("group %s, bucket %016x", n.group, n.hash)
	case !isPerPrincipal:
		return "group " + space.group
	}
	noun := attribute.Noun
	if len(senders) > 1 {
		noun = attribute.Plural
	}
	list := safetext.List(slices.Sorted(maps.Keys(senders)), maxBucketPrincipals)
	return fmt.Sprintf("group %s, %s %s", space.group, noun, list)
}
