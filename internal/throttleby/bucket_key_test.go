package throttleby

import (
	"encoding/json"
	"strconv"
	"testing"
)

func TestValidNameKeepsOpenSearchsKey(t *testing.T) {
	for _, name := range []string{"", "alice", "jörg", "a:b", `"quoted"`, "\ufffd"} {
		if got, want := BucketKey("id", "username", name), "id:username:"+name; got != want {
			t.Errorf("the key of %q is %q, want %q", name, got, want)
		}
	}
}

// A key that gives its name back cannot also be the key of another name.
func TestKeyGivesItsNameBackAfterTravellingAsJSON(t *testing.T) {
	names := []string{"", "jörg", "j\xf6rg", "j\xfcrg", "j\ufffdrg", "\xff:\"\\", "\xc3"}
	for _, name := range names {
		// These valid names imitate the key of an invalid one.
		names = append(names, strconv.Quote(name), quotedMark+":"+strconv.Quote(name))
	}

	for _, name := range names {
		sent := BucketKey("id", "role", name)
		var received string
		text, err := json.Marshal(sent)
		if err != nil || json.Unmarshal(text, &received) != nil || received != sent {
			t.Errorf("the key %q arrives as %q, error %v", sent, received, err)
		}
		if group, by, got := ParseBucketKey(received); group != "id" || by != "role" || got != name {
			t.Errorf("the key of %q is parsed as %q, %q, %q", name, group, by, got)
		}
	}
}
