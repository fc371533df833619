package scenario

import (
	"crypto/sha256"
	"fmt"

	"github.com/goccy/go-yaml/lexer"
	"github.com/goccy/go-yaml/token"

	"github.com/wlmsim/wlmsim/internal/textfile"
)

// Digest returns a hash of a scenario file's text. Comments, blank lines, spacing and the encoding do not change it.
func Digest(text []byte) []byte {
	hash := sha256.New()
	for _, t := range lexer.Tokenize(string(textfile.Decode(text))) {
		if t.Type != token.CommentType {
			fmt.Fprintf(hash, "%q", t.Value)
		}
	}
	return hash.Sum(nil)
}
