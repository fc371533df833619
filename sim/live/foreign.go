package live

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/wlmsim/wlmsim/cluster/replica"
)

// foreignFileAdvice is for a file that cannot be decoded, which may be a damaged one of ours, or the user's.
const foreignFileAdvice = "if the file is not wlmsim's, keep it and choose another data directory"

// storedKeys tells a cluster.json or node.json of any release from a user's file of the same name. Every release
// has written these files whole, by renaming, so a failed or killed start has left the same keys as any other.
type storedKeys struct {
	always   []string // written by every release, even with an empty value
	optional []string
}

func recordKeys() storedKeys {
	return storedKeys{always: []string{"managers"}, optional: []string{"format", "roles", "unpopulated"}}
}

func identityKeys() storedKeys {
	return storedKeys{
		always:   []string{"raft"}, // A file that only chooses this port is meant for wlmsim too.
		optional: []string{"name", "id", "roles", "gossip", "format", "pid", "peers", "members", "join", "started"},
	}
}

// check returns an [OptionsError] if no release can have written text, which states the given data format. An
// unknown key is allowed in the current format, to which a later release may add.
func (k storedKeys) check(path string, text []byte, format int) error {
	var fields map[string]json.RawMessage
	if err := json.Unmarshal(text, &fields); err != nil {
		return err
	}
	incomplete := slices.ContainsFunc(k.always, func(key string) bool { return fields[key] == nil })
	for _, key := range slices.Concat(k.always, k.optional) {
		delete(fields, key)
	}
	if incomplete || (len(fields) > 0 && format != dataFormat) {
		return OptionsError{fmt.Errorf("%s was not written by wlmsim, and would be replaced: choose another data directory", path)}
	}
	return nil
}

// checkOwnIdentity returns an error if a node that starts in dir would find a node.json that may be the user's.
func checkOwnIdentity(dir string) error {
	path := filepath.Join(dir, identityFile)
	text, err := os.ReadFile(path)
	if err != nil {
		return nil // loadIdentity reports it, unless the directory is new.
	}
	var i identity
	if err := json.Unmarshal(text, &i); err != nil {
		return undecodableIdentity(path, err)
	}
	if _, err := os.Stat(filepath.Join(dir, "raft", "raft.db")); err == nil && i.ID != "" {
		return nil // A node has run here, though its file may have been edited since.
	}
	return identityKeys().check(path, text, i.Format)
}

func undecodableIdentity(path string, err error) error {
	return fmt.Errorf("%w; %s", &replica.DamagedError{Path: path, Err: err}, foreignFileAdvice)
}
