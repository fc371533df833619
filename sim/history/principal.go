package history

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"strings"
)

// PrincipalKey returns a key that stands for a user and its roles in events, without containing their names. The
// key has the form USER/ROLE. USER is a hash of the user's name, and ROLE is a hash of the first role that is not
// empty. Each part is "-" if there is no such name. Different names have different hashes, except with a
// probability of 1 in 2^64.
//
// A hash is followed by a mark, such as [MarkComma], if the name has a character that some versions of the
// throttle treat specially. Hashing takes time, so keep the key if a principal sends many searches.
func PrincipalKey(user string, roles []string) string {
	firstNonEmptyRole := cmp.Or(roles...)
	userKey := nameKey(user)
	if user != "" && user[0] <= ' ' {
		userKey += MarkLeadingBlank
	}
	return userKey + "/" + nameKey(firstNonEmptyRole)
}

// SplitPrincipal splits a [PrincipalKey] into its parts for the user and the role. A part is "" if the principal
// has no such name. ok is false if s is not such a key.
func SplitPrincipal(s string) (user, role string, ok bool) {
	user, role, ok = strings.Cut(s, "/")
	if !ok || !isNameKey(user) || !isNameKey(role) {
		return "", "", false
	}
	return strings.TrimPrefix(user, "-"), strings.TrimPrefix(role, "-"), true
}

// These marks follow the hash of a name in a [PrincipalKey], in this order, if the name has certain characters.
const (
	MarkComma     = "," // the name has a comma
	MarkSeparator = "^" // the name has a U+001F
	MarkBlank     = "_" // the name ends with a blank or a control character
	// MarkLeadingBlank is only for a user, whose name begins with a blank or a control character.
	MarkLeadingBlank = "~"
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
	sum := strings.TrimRight(s, MarkComma+MarkSeparator+MarkBlank+MarkLeadingBlank)
	_, err := hex.DecodeString(sum)
	return s == "-" || err == nil && len(sum) == 2*nameKeyBytes
}
