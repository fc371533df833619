package live

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/wlmsim/wlmsim/cluster/replica"
)

// foreignFileAdvice is added to the error for a file that cannot be decoded. That may be a damaged file of
// wlmsim, or an unrelated file of the user's with the same name.
const foreignFileAdvice = "if the file is not wlmsim's, keep it and choose another data directory"

// storedKeys lists the JSON keys that wlmsim writes to a cluster.json or a node.json. The keys distinguish such
// a file from an unrelated file of the user's with the same name, which must not be overwritten. Every release
// has written these files atomically, by renaming, so even a failed or killed start has left a file with all its
// keys.
type storedKeys struct {
	always   []string // written by every release, even with an empty value
	optional []string
}

func recordKeys() storedKeys {
	return storedKeys{always: []string{"managers"}, optional: []string{"format", "roles", "unpopulated", "demo_groups"}}
}

func identityKeys() storedKeys {
	return storedKeys{
		// Require only this key. A handwritten file that just chooses the Raft address is meant for wlmsim too.
		always:   []string{"raft"},
		optional: []string{"name", "id", "roles", "gossip", "format", "pid", "peers", "members", "join", "started"},
	}
}

// check returns an [OptionsError] if no release of wlmsim can have written text. format is the data format that
// the text states. Unknown keys are allowed if it states a format of wlmsim, because such a file is wlmsim's even if
// it has been edited since.
func (k storedKeys) check(path string, text []byte, format int) error {
	var fields map[string]json.RawMessage
	if err := json.Unmarshal(text, &fields); err != nil {
		return err
	}
	incomplete := slices.ContainsFunc(k.always, func(key string) bool { return fields[key] == nil })
	for _, key := range slices.Concat(k.always, k.optional) {
		delete(fields, key)
	}
	if incomplete || (len(fields) > 0 && format < firstNumberedFormat) {
		return OptionsError{fmt.Errorf("%s was not written by wlmsim, and would be replaced: choose another data directory", path)}
	}
	return nil
}

// checkOwnIdentity returns an error if a node that starts in dir would find a node.json that may be the user's.
func checkOwnIdentity(dir string) error {
	path := filepath.Join(dir, identityFile)
	text, err := os.ReadFile(path)
	if err != nil {
		return nil // A new directory has no such file. loadIdentity reports any other error.
	}
	var i identity
	if err := json.Unmarshal(text, &i); err != nil {
		return undecodableIdentity(path, err)
	}
	if _, err := os.Stat(filepath.Join(dir, "raft", "raft.db")); err == nil && i.ID != "" {
		return nil // A node has run here, so the file is wlmsim's even if it has been edited since.
	}
	return identityKeys().check(path, text, i.Format)
}

func undecodableIdentity(path string, err error) error {
	return fmt.Errorf("%w; %s", &replica.DamagedError{Path: path, Err: err}, foreignFileAdvice)
}
