package scenario

import (
	"regexp"
	"strconv"
)

// This file defines the keys of a scenario's group_ids. The recorder writes them, validation checks them, and
// the player looks them up.
//
// A name alone does not identify a group, because a group can be deleted and created again, with a new ID. So a key
// also says which of the groups with that name it means:
//
//	GroupKey("web", 1) // "web"
//	GroupKey("web", 2) // "web#2"

var numberSuffix = regexp.MustCompile(`#[1-9]\d*$`)

// GroupKey returns the key of the nth group that has had a name, counting from 1. The first group's key is its name,
// unless that name could be mistaken for a numbered key: the first group named "web#2" has the key "web#2#1".
func GroupKey(name string, nth int) string {
	if nth <= 1 && !numberSuffix.MatchString(name) {
		return name
	}
	return name + "#" + strconv.Itoa(max(1, nth))
}

// ParseGroupKey splits a key into the group's name and its number. It is the inverse of [GroupKey].
func ParseGroupKey(key string) (name string, nth int) {
	suffix := numberSuffix.FindString(key)
	if suffix == "" {
		return key, 1
	}
	nth, _ = strconv.Atoi(suffix[1:]) // Too large a number becomes the largest int, which no group reaches either.
	return key[:len(key)-len(suffix)], nth
}
