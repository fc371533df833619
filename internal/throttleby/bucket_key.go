package throttleby

import (
	"strconv"
	"strings"
	"unicode/utf8"
)

// quotedMark follows the attribute in a key whose user or role is quoted. The mark cannot be part of the name,
// since any text is some user's valid name, and two users would then share a bucket.
const quotedMark = "+quoted"

// BucketKey returns the key of a shared bucket in OpenSearch's format, such as "GROUP_ID:username:alice". The key
// determines which node owns the bucket.
//
// A name that is not valid UTF-8, such as one in Latin-1, is quoted: GROUP_ID:username+quoted:"j\xf6rg". The key
// travels as JSON, which would replace the invalid bytes, and so change the bucket and its owner.
func BucketKey[K ~string](groupID string, by K, charged string) string {
	if !utf8.ValidString(charged) {
		return groupID + ":" + string(by) + quotedMark + ":" + strconv.Quote(charged)
	}
	return groupID + ":" + string(by) + ":" + charged
}

// ParseBucketKey is the inverse of [BucketKey]. Only the last part, the user or role, can contain a colon, so
// splitting at the first two colons is safe.
func ParseBucketKey(key string) (groupID, by, charged string) {
	groupID, rest, _ := strings.Cut(key, ":")
	by, charged, _ = strings.Cut(rest, ":")
	if attribute, isQuoted := strings.CutSuffix(by, quotedMark); isQuoted {
		if name, err := strconv.Unquote(charged); err == nil {
			return groupID, attribute, name
		}
	}
	return groupID, by, charged
}
