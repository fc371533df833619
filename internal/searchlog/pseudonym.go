package searchlog

import (
	"crypto/sha256"
	"encoding/hex"
)

// UserToken returns a short hash of a user's name. An import that replaces names with pseudonyms ends the user's
// pseudonym with this hash, which is the same in every import.
func UserToken(name string) string {
	hash := sha256.Sum256([]byte("user " + name))
	return hex.EncodeToString(hash[:5])
}
