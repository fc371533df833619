package history

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"strings"
)

// PrincipalKey returns a key for a principal that does not contain its names. It has a
// hash of the user and one of the role that is charged, which is the first role that is
// not empty. Each is "-" if there is none. Different names have different hashes,
// except with a probability of 1 in 2^64. Marks after a hash show characters that some
// versions of the throttle treat specially. Hashing takes time, so keep the key if a
// principal sends many searches.
func PrincipalKey(user string, roles []string) string {
	firstNonEmptyRole := cmp.Or(roles...)
	return nameKey(user) + "/" + nameKey(firstNonEmptyRole)
}

// SplitPrincipal returns the two parts of a principal's key, with "" for "-". It
// returns ok false if s is not a key.
func SplitPrincipal(s string) (user, role string, ok bool) {
	user, role, ok = strings.Cut(s, "/")
	if !ok || !isNameKey(user) || !isNameKey(role) {
		return "", "", false
	}
	return strings.TrimPrefix(user, "-"), strings.TrimPrefix(role, "-"), true
}

// Marks of a name. A key has them in this order.
const (
	MarkComma     = "," // the name has a comma
	MarkSeparator = "^" // the name has a U+001F
	MarkBlank     = "_" // the name ends with a blank or a control character
)

const nameKeyBytes = 8

func nameKey(name string) string {
	if name == "" {
		return "-"
	}
	sum := sha256.Sum256([]byte(name))
	key := hex.EncodeToString(sum[:nameKeyBytes])
	if strings.Contains(name, ",") {
		key += MarkComma
	}
	if strings.Contains(name, "\x1f") {
		key += MarkSeparator
	}
	if name[len(name)-1] <= ' ' {
		key += MarkBlank
	}
	return key
}

func isNameKey(s string) bool {
	sum := strings.TrimRight(s, MarkComma+MarkSeparator+MarkBlank)
	_, err := hex.DecodeString(sum)
	return s == "-" || err == nil && len(sum) == 2*nameKeyBytes
}
