package groupkey

import (
	"regexp"
	"strconv"
)

var numberSuffix = regexp.MustCompile(`#[1-9]\d*$`)

// Of returns the key of the nth group that has had a name, counting from 1. The first group's key is its name, unless
// that name could be mistaken for a numbered key: the first group named "web#2" has the key "web#2#1".
func Of(name string, nth int) string {
	if nth <= 1 && !numberSuffix.MatchString(name) {
		return name
	}
	return name + "#" + strconv.Itoa(max(1, nth))
}

// Parse splits a key into the group's name and its number. It is the inverse of [Of].
func Parse(key string) (name string, nth int) {
	suffix := numberSuffix.FindString(key)
	if suffix == "" {
		return key, 1
	}
	nth, _ = strconv.Atoi(suffix[1:]) // Too large a number becomes the largest int, which no group reaches either.
	return key[:len(key)-len(suffix)], nth
}
