package live

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/replica"
	"github.com/wlmsim/wlmsim/internal/atomicfile"
	"github.com/wlmsim/wlmsim/internal/lockfile"
)

// identity is the content of node.json in a node's data folder. A restarted node
// reads its name, id and addresses from it.
type identity struct {
	Format int            `json:"format"` // see dataFormat; 0 if an early release wrote it
	Name   string         `json:"name"`
	ID     string         `json:"id"`
	Roles  []cluster.Role `json:"roles"`
	Raft   string         `json:"raft"`            // last address, host:port
	Gossip string         `json:"gossip"`          // last address, host:port
	PID    int            `json:"pid,omitempty"`   // the process that last used the directory
	Peers  []string       `json:"peers,omitempty"` // last known gossip addresses of the other members
	// Members maps the names of the other members to their addresses in Peers. Earlier releases
	// stored no names.
	Members map[string]string `json:"members,omitempty"`
	// Join has the addresses that the node was told to join. It is cleared once the node knows
	// another member.
	Join []string `json:"join,omitempty"`
	// Started means that the node has run, so raft's files must exist.
	Started bool `json:"started,omitempty"`
}

const (
	identityFile = "node.json"
	lockFile     = "lock"
)

// lockFolder locks a data folder until the lock is closed or the process ends. It fails without
// writing anything if the folder has a newer data format, or a node.json that wlmsim did not write.
func lockFolder(dir string) (*lockfile.Lock, error) {
	if err := checkFormat(filepath.Join(dir, identityFile)); err != nil {
		return nil, err
	}
	if err := checkOwnIdentity(dir); err != nil {
		return nil, recovery(dir, err)
	}
	lock, err := lockfile.Acquire(filepath.Join(dir, lockFile))
	if errors.Is(err, lockfile.ErrLocked) {
		i, _ := loadIdentity(dir) // The identity is only for the message, so an error does not matter.
		return nil, fmt.Errorf("data directory %s is in use by process %d, which runs node %s: stop that process or choose another directory",
			dir, i.PID, i.Name)
	}
	if err != nil {
		return nil, fmt.Errorf("lock data directory %s: %w", dir, err)
	}
	return lock, nil
}

// loadIdentity reads the identity in a data folder. For a new folder it returns the zero value. It returns a
// [replica.DamagedError] if the identity cannot be decoded, or if the folder has lost the identity or the
// Raft log. It looks for damage inside the log only in a folder of data format 1 or 2 (see [dataFormat]).
func loadIdentity(dir string) (identity, error) {
	var i identity
	path, log := filepath.Join(dir, identityFile), filepath.Join(dir, "raft", "raft.db")
	text, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return i, err
	}
	_, logErr := os.Stat(log)
	if err != nil {
		if logErr == nil { // The identity is written before the log, so it must have been lost.
			return i, &replica.DamagedError{Path: path, Err: err}
		}
		return i, nil
	}
	if err := json.Unmarshal(text, &i); err != nil {
		return i, undecodableIdentity(path, err)
	}

	// Infer Started for data format 1 (stored as Format 0), which did not record it. Only a node that has started
	// knows peers.
	if i.Format == 0 && len(i.Peers) > 0 {
		i.Started = true
	}
	if i.Started && logErr != nil {
		return i, &replica.DamagedError{Path: log, Err: logErr}
	}

	if i.Format == 0 && logErr == nil {
		// Open the Raft log, because a log that is not empty shows that the node has started. This also fails if a
		// node of data format 1 is still running in this directory. Such a node locks only raft's file.
		empty, err := replica.Bolt(filepath.Dir(log)).Empty()
		if err != nil {
			return i, err
		}
		i.Started = i.Started || !empty
	}
	return i, nil
}

// fresh reports whether no node has run in the folder yet. A folder is still fresh if its first
// start failed before [peerWriter.update] was called.
func (i identity) fresh() bool { return !i.Started }

func (i identity) save(dir string) error {
	i.Format = dataFormat
	return atomicfile.WriteJSON(filepath.Join(dir, identityFile), i)
}
