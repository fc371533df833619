package check

import (
	"fmt"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/cluster"
)

// maxBucketPrincipals is how many users or roles of one bucket a message lists.
const maxBucketPrincipals = 3

// bucketLabel names a bucket in a message: "group g, user U", or only "group g" for the bucket of a whole group. U
// is the hash that stands for the user in events. The checks do not know the user's name, so the code that runs the
// scenario later replaces the hash with the name.
//
// The bucket's user or role is looked up only when the label is printed. Most labels are never printed, because a
// message has only the first violation of an invariant.
type bucketLabel struct {
	// requests is the check that records which users or roles have requested each bucket. It has no records if the
	// run does not check buckets_distinct, and the label then shows the bucket's hash.
	requests    *bucketsDistinct
	coordinator incarnation
	hash        uint64
	// group is printed beside the bucket's hash if requests has no record of the bucket. It may be "".
	group string
}

func (l bucketLabel) String() string {
	// Collect a name for each limit that has used the bucket. There can be several, because a buggy node can use
	// one bucket for several limits, such as for a user and for a role of the same name.
	var names []string
	for space, pairs := range l.requests.spaces {
		if first, has := pairs.principalOf[l.hash]; has && space.incarnation == l.coordinator {
			names = append(names, space.nameBucketOf(append([]string{first}, pairs.othersOf[l.hash]...)))
		}
	}
	slices.Sort(names)

	switch {
	case len(names) > 0:
		return strings.Join(slices.Compact(names), " and ")
	case l.group != "":
		return fmt.Sprintf("group %s, bucket %016x", l.group, l.hash)
	}
	return fmt.Sprintf("bucket %016x", l.hash)
}

// nameBucketOf returns a bucket's name for a message, such as "group g, users A, B". principals has the users or
// roles that have requested permits of the bucket.
func (s bucketSpace) nameBucketOf(principals []string) string {
	var noun string
	switch s.attribute {
	case cluster.ByUsername:
		noun = "user"
	case cluster.ByRole:
		noun = "role"
	default:
		return "group " + s.group
	}
	if len(principals) > 1 {
		noun += "s"
	}

	list := strings.Join(principals[:min(len(principals), maxBucketPrincipals)], ", ")
	if len(principals) > maxBucketPrincipals {
		list += " and others"
	}
	return fmt.Sprintf("group %s, %s %s", s.group, noun, list)
}
