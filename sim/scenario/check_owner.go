package scenario

import (
	"slices"

	"github.com/wlmsim/wlmsim/cluster"
)

// nodeOrOwner validates the target of a fault. That can be a node's name, one of the given keywords such as
// "leader", or "owner of GROUP", the node that grants the permits of the group's shared_limit.
func (c *checker) nodeOrOwner(path, name string, words ...string) {
	bucket, namesOwner := ParseOwner(name)
	switch {
	// Accept the keywords first, because they can include a remote cluster's alias, which can be "owner".
	case slices.Contains(words, name):
	case name == "owner" || name == "owner of":
		c.errorAt(path, "the owner of which bucket? Write %q", ownerSyntax)
	case !namesOwner:
		c.node(path, name, words...)
	case !slices.Contains(c.groups, bucket.Group):
		c.requireKnown(path, "group", bucket.Group, c.groups)
	default:
		c.err(path, c.checkBucket(bucket))
	}
}

// checkBucket returns an error if no definition of b's group could have the shared bucket b, for example because
// the group never has a shared_limit. Steps can change a group, so only a run can tell whether the bucket exists
// when the fault begins.
func (c *checker) checkBucket(b SharedBucket) (err error) {
	sharedLimit := 0
	var attributes []cluster.Attribute
	for _, g := range c.file.definitionsOf(b.Group) {
		sharedLimit = max(sharedLimit, int(g.SharedLimit))
		attributes = append(attributes, g.By)
	}
	// Sort the values of "by", so that the unset ones come first. Only the last error is returned, and it should
	// be about a value that the file sets.
	slices.Sort(attributes)
	for _, by := range attributes {
		if err = b.Check(by, sharedLimit); err == nil {
			return nil
		}
	}
	return err
}

// definitionsOf returns the declaration of a group, and the steps that create or update it.
func (f *File) definitionsOf(name string) []Group {
	return slices.DeleteFunc(f.definitions(), func(g Group) bool { return g.Name != name })
}

// definitions returns the declarations of all groups, including those of remote clusters, and the group of each
// put_group action. A name can therefore occur several times.
func (f *File) definitions() []Group {
	all := slices.Clone(f.Groups)
	for _, r := range f.Remotes {
		groups, _ := r.Qualified()
		all = append(all, groups...)
	}
	for _, a := range slices.Concat(f.actions(InRun), f.actions(InExplore)) {
		if a.PutGroup != nil {
			all = append(all, a.PutGroup.Group)
		}
	}
	return all
}
