package throttleby

import (
	"slices"
	"strings"
)

// Principal has the user and roles of a search, which decide the bucket that it uses. It converts to and from a
// wlm.Principal.
type Principal struct {
	User  string
	Roles []string
}

// NewPrincipal returns the principal of a search. Code that predicts or decides a search's bucket should call it
// instead of writing a struct literal. When Principal gets a new field, that code then fails to compile until it
// supplies a value.
func NewPrincipal(user string, roles []string) Principal { return Principal{user, roles} }

// Equal reports whether two principals have the same names.
func (p Principal) Equal(other Principal) bool {
	return p.User == other.User && slices.Equal(p.Roles, other.Roles)
}

// IsZero reports whether p has no names, like the principal of an anonymous search.
func (p Principal) IsZero() bool { return p.Equal(Principal{}) }

// CacheKey returns a text that is the same for equal principals. It differs for other principals, unless a name
// contains a NUL byte.
func (p Principal) CacheKey() string {
	if len(p.Roles) == 0 {
		return p.User
	}
	return p.User + "\x00" + strings.Join(p.Roles, "\x00")
}
