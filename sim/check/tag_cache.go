package check

import "strings"

// tagCache remembers which group one set of rules assigns to each kind of search. The reference model is slow, and
// most runs repeat few combinations of a user and an index. The zero value is empty.
type tagCache struct{ tags map[tagKey]string }

// tagKey is all that rules see of a search.
type tagKey struct {
	user, roles, index string
	page               bool
}

// maxCachedTags bounds the memory of a [tagCache]. Further kinds of search are matched each time.
const maxCachedTags = 4096

// get returns the result of tag for this kind of search.
func (c *tagCache) get(s *modelSearch, tag func() string) string {
	key := tagKey{s.principal.User, strings.Join(s.principal.Roles, "\x00"), s.index, s.page}
	group, known := c.tags[key]
	if known {
		return group
	}
	group = tag()
	if c.tags == nil {
		c.tags = map[tagKey]string{}
	}
	if len(c.tags) < maxCachedTags {
		c.tags[key] = group
	}
	return group
}
