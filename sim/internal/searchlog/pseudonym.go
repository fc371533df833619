package searchlog

import (
	"crypto/sha256"
	"encoding/hex"
)

// UserToken returns the last part of a user's pseudonym. It is the same in every import.
func UserToken(name string) string {
	hash := sha256.Sum256([]byte("user " + name))
	return hex.EncodeToString(hash[:5])
}
