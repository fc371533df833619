package replica

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/atomicfile"
)

// This file migrates a store from data format 1, in which raft's configurations identify a server only
// by name, to the current format, which adds the ID of the server's store. No command, index or term
// changes. Each node migrates on its own, and takes the IDs from the replicated state so that all nodes
// arrive at the same ones.
//
// Each step is atomic and idempotent. An old store is recognized by the Raft configuration in its
// snapshot or first log entry, which is therefore rewritten last: after a crash, the store still looks
// old, and the migration runs again.

// unknownID is the placeholder ID for a server that is in raft's configuration but not yet in the
// cluster state, because it was still joining. No server accepts connections for this ID, so the leader
// replaces the server as if its node had lost its disk.
const unknownID = "unknown"

// migrate converts a store in data format 1 to the current format. It leaves a current store unchanged.
func (f files) migrate(self Server, log *slog.Logger) error {
	steps, err := f.migration(self)
	for i := 0; err == nil && i < len(steps); i++ {
		err = steps[i]()
	}
	if err != nil {
		return fmt.Errorf("migrate %s from the format of release e61ace6: %w", f.dir, err)
	}
	if len(steps) > 0 {
		log.Warn("migrated the data of release e61ace6, which can no longer open it", "directory", f.dir)
	}
	return nil
}

// migration reads the store and returns the writes that migrate it. A store in the current format needs none.
func (f files) migration(self Server) ([]func() error, error) {
	snapshots, err := f.snapshots.List() // The store lists only its newest snapshot.
	if err != nil || !slices.ContainsFunc(f.baseConfiguration(snapshots).Servers, lacksID) {
		return nil, err
	}
	entries, err := f.entries()
	if err != nil {
		return nil, err
	}

	ids := serverIDs{self.Name: self.ID}
	var compacted uint64
	if len(snapshots) > 0 {
		compacted = snapshots[0].Index
		if err := ids.readSnapshot(f.snapshots, snapshots[0].ID); err != nil {
			return nil, err
		}
	}
	if err := ids.readLog(entries, compacted); err != nil {
		return nil, err
	}
	if err := ids.addToLog(entries); err != nil {
		return nil, damaged(boltFile(f.dir), err)
	}

	// The log is rewritten in one transaction, which also adds the per-entry checksums that the old
	// format lacks.
	steps := []func() error{func() error { return f.log.StoreLogs(entries) }}
	for _, s := range snapshots {
		setIDs := func() error { return f.setConfiguration(s.ID, ids.addTo(s.Configuration)) }
		steps = append(steps, setIDs, f.storeChecksum)
	}
	return steps, nil
}

func lacksID(s raft.Server) bool {
	_, id := splitID(s.ID)
	return id == ""
}

// baseConfiguration returns the Raft configuration (the list of servers) in the snapshot, or in the
// first log entry if there is no snapshot. For an empty store, the result has no servers.
func (f files) baseConfiguration(snapshots []*raft.SnapshotMeta) raft.Configuration {
	if len(snapshots) > 0 {
		return snapshots[0].Configuration
	}
	var first raft.Log
	if f.log.GetLog(1, &first) != nil || first.Type != raft.LogConfiguration {
		return raft.Configuration{}
	}
	c, err := decodeConfiguration(&first)
	if err != nil {
		// The entry is damaged although GetLog, which verifies checksums, accepted it. So it has no
		// checksum, which means that it is in the old format. Returning a server without an ID triggers
		// the migration, which then reports the damage.
		return raft.Configuration{Servers: []raft.Server{{}}}
	}
	return c
}

func decodeConfiguration(entry *raft.Log) (c raft.Configuration, err error) {
	defer func() {
		if p := recover(); p != nil { // Raft panics on invalid data.
			err = fmt.Errorf("log entry %d: %v", entry.Index, p)
		}
	}()
	return raft.DecodeConfiguration(entry.Data), nil
}

// entries returns the whole log.
func (f files) entries() ([]*raft.Log, error) {
	first, err := f.log.FirstIndex()
	if err != nil {
		return nil, err
	}
	last, err := f.log.LastIndex()
	if err != nil {
		return nil, err
	}
	var entries []*raft.Log
	for index := first; index <= last; index++ {
		entry := &raft.Log{}
		err := f.log.GetLog(index, entry)
		if errors.Is(err, raft.ErrLogNotFound) { // A snapshot from the leader can leave a gap in the log.
			continue
		}
		if err != nil {
			return nil, err
		}
		entries = append(entries, entry)
	}
	return entries, nil
}

// setConfiguration replaces the raft configuration in a snapshot's meta.json.
func (f files) setConfiguration(snapshot string, c raft.Configuration) error {
	text, err := os.ReadFile(f.description(snapshot))
	if err != nil {
		return err
	}
	var description snapshotDescription
	if err := json.Unmarshal(text, &description); err != nil {
		return err
	}
	description.Configuration = c
	return atomicfile.WriteJSON(f.description(snapshot), description)
}

// serverIDs maps each node's name to the latest ID that the snapshot or the log has for it.
type serverIDs map[string]string

func (ids serverIDs) readSnapshot(store raft.SnapshotStore, id string) error {
	_, content, err := store.Open(id)
	if err != nil {
		return err
	}
	defer content.Close()
	state, err := quietDecoder().State(content)
	if err != nil {
		return err
	}
	for _, n := range state.Nodes() {
		ids[n.Name] = n.ID
	}
	return nil
}

// readLog records the node ID of each PutNode command whose log index is greater than after.
func (ids serverIDs) readLog(entries []*raft.Log, after uint64) error {
	for _, entry := range entries {
		if entry.Type != raft.LogCommand || entry.Index <= after {
			continue
		}
		command, err := quietDecoder().Command(entry.Data)
		if err != nil {
			return fmt.Errorf("log entry %d: %w", entry.Index, err)
		}
		if put, ok := command.(*cluster.PutNode); ok {
			ids[put.Node.Name] = put.Node.ID
		}
	}
	return nil
}

// quietDecoder returns a decoder that skips unknown fields without a warning. The state machine reads the
// same data later, and warns then.
func quietDecoder() cluster.Decoder { return cluster.Decoder{OnUnknownField: func(_, _ string) {}} }

func (ids serverIDs) addToLog(entries []*raft.Log) error {
	for _, entry := range entries {
		if entry.Type != raft.LogConfiguration {
			continue
		}
		c, err := decodeConfiguration(entry)
		if err != nil {
			return err
		}
		entry.Data = raft.EncodeConfiguration(ids.addTo(c))
	}
	return nil
}

func (ids serverIDs) addTo(c raft.Configuration) raft.Configuration {
	c = c.Clone()
	for i, old := range c.Servers {
		if lacksID(old) {
			s := Server{Name: string(old.ID), ID: cmp.Or(ids[string(old.ID)], unknownID), Address: string(old.Address)}
			c.Servers[i].ID, c.Servers[i].Address = s.raftID(), s.raftAddress()
		}
	}
	return c
}
