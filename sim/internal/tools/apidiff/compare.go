package main

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
)

// comparison checks released facts against the current API.
//
// A type need not have the name that it was released with: it may have moved behind an alias, or be
// one that programs cannot name. So the names of the module's types are treated as variables. The
// first fact whose value mentions one binds it to the type that stands in the same place today, and
// all other facts must agree. For an exported type, that first fact is its declaration.
type comparison struct {
	current api
	byKey   map[string]fact   // the current facts
	today   map[string]string // the current name of each released type that has been matched to a current type
}

// compare returns a message for each released fact that no longer holds, and the facts that are new.
func compare(released []fact, current api) (broken []string, added []fact) {
	c := comparison{current, map[string]fact{}, map[string]string{}}
	for _, f := range current.facts {
		c.byKey[f.key()] = f
	}
	kept := map[fact]bool{}
	for pending := slices.Clone(released); len(pending) > 0; {
		var ready []fact
		ready, pending = c.splitReady(pending)
		for _, was := range ready {
			is, found := c.find(was)
			kept[is] = true
			if !found {
				broken = append(broken, fmt.Sprintf("removed: %s", was))
			} else if !c.sameValue(was.value, is.value) {
				broken = append(broken, fmt.Sprintf("changed: %s\n      now: %s", was, is))
			}
		}
	}
	slices.Sort(broken)
	return broken, slices.DeleteFunc(slices.Clone(current.facts), func(f fact) bool { return kept[f] })
}

// splitReady returns the facts to check next, and the others. The declarations of types come first, then the other
// declarations. A type's name is thus bound (see [comparison]) by its own declaration, and a function that now uses
// another type is reported as the change, instead of the type. Any other fact waits until the types in its key are
// bound, unless nothing is left that could bind them.
func (c comparison) splitReady(pending []fact) (ready, waiting []fact) {
	definesType := func(f fact) bool { return f.kind == kindType && slices.Contains(tokens(f.value), f.subject) }
	hasBoundKey := func(f fact) bool { return c.isBound(f.subject) && c.isBound(f.member) }
	for _, isReady := range []func(fact) bool{definesType, isDeclaration, hasBoundKey} {
		if slices.ContainsFunc(pending, isReady) {
			ready = slices.DeleteFunc(slices.Clone(pending), func(f fact) bool { return !isReady(f) })
			return ready, slices.DeleteFunc(pending, isReady)
		}
	}
	return pending, nil
}

func (c comparison) isBound(name string) bool {
	return c.today[name] != "" || !c.current.module.hasName(name)
}

// find returns the current fact that corresponds to a released one.
func (c comparison) find(f fact) (fact, bool) {
	if !isDeclaration(f) {
		f.subject = cmp.Or(c.today[f.subject], f.subject)
		f.member = cmp.Or(c.today[f.member], f.member)
	}
	if is, ok := c.byKey[f.key()]; ok {
		return is, true
	}
	f.kind = strongerKind[f.kind]
	is, ok := c.byKey[f.key()]
	return is, ok
}

// token matches a string literal, a word or qualified name, or any other character.
var token = regexp.MustCompile(`"(?:[^"\\]|\\.)*"|[\pL\d_][\pL\d_/.~-]*|.`)

func tokens(value string) []string { return token.FindAllString(value, -1) }

// sameValue reports whether two values are equal except for renamed types. As a side effect, if the released value
// mentions a type that is not bound yet (see [comparison]), it binds that type to the one at the same place in the
// current value.
func (c comparison) sameValue(was, is string) bool {
	return slices.EqualFunc(tokens(was), tokens(is), c.sameToken)
}

func (c comparison) sameToken(was, is string) bool {
	if !c.current.module.hasName(was) {
		aliases := c.current.aliases
		return cmp.Or(aliases[was], was) == cmp.Or(aliases[is], is)
	}
	if !c.isBound(was) && c.current.module.hasName(is) {
		c.today[was] = is
	}
	return c.today[was] == is
}
