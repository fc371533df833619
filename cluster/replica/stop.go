package replica

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// Stop stops the replica because of an error, and returns when it no longer takes requests.
// [Config.OnStop] then reports the error. If that wraps [ErrDiverged], the store records it, and
// cannot be opened until the record is removed.
func (r *Replica) Stop(reason error) {
	r.machine.failed.report(reason)
	<-r.done
}

// recordDivergence keeps a diverged replica from starting again, and adds the recovery steps to
// the reason. It closes the connections first, so that the replica neither votes nor acknowledges
// while it waits for the disk.
func (r *Replica) recordDivergence(reason error) error {
	r.streams.closeAll()
	store := r.cfg.Store
	if err := store.markDiverged(reason); err != nil {
		return errors.Join(store.withRecoverySteps(reason), fmt.Errorf("a restart would not remember this: %w", err))
	}
	return store.withRecoverySteps(reason)
}

// divergedFile is the mark of a store whose replica has diverged. It has the reason, as text.
func divergedFile(dir string) string { return filepath.Join(dir, "diverged") }

// markDiverged writes the mark in place, since even the empty file that a full disk leaves counts.
func (s *Store) markDiverged(reason error) error {
	if s.dir == "" {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.diverged = reason
		return nil
	}
	file, err := os.OpenFile(divergedFile(s.dir), os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	defer file.Close()
	// The caller reports the reason too, so only the file's existence must be durable.
	_, _ = fmt.Fprintln(file, strings.TrimSuffix(reason.Error(), ": "+ErrDiverged.Error()))
	_ = file.Sync()
	return syncDirectory(s.dir)
}

// checkNotDivergedLocked returns an error if the store has the mark of markDiverged.
func (s *Store) checkNotDivergedLocked() error {
	if s.dir == "" {
		return s.diverged
	}
	reason, err := os.ReadFile(divergedFile(s.dir))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	stopped := fmt.Errorf("an earlier run stopped with %q: %w", strings.TrimSpace(string(reason)), ErrDiverged)
	return s.withRecoverySteps(stopped)
}

// withRecoverySteps adds to a divergence what a user can do. No replica can know which side is right.
func (s *Store) withRecoverySteps(divergence error) error {
	if s.dir == "" {
		return divergence
	}
	return fmt.Errorf("%w. Nothing was deleted.\n"+
		"  If the leader is right: move this node's data directory aside and start it again with --join, "+
		"one node at a time, while a majority of the voters is healthy.\n"+
		"  If this node is right: stop all nodes, delete the file %s, and move the other side's directories aside.\n"+
		"  \"Diverged replicas\" in docs/backups.md has the steps, also for a cluster without a majority",
		divergence, divergedFile(s.dir))
}
