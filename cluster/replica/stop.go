package replica

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/wlmsim/wlmsim/internal/atomicfile"
)

// Stop stops the replica because of an error, and returns when it no longer takes requests.
// [Config.OnStop] then reports the error. If reason wraps [ErrDiverged], the store is marked as
// diverged, and cannot be opened until the marker is removed.
func (r *Replica) Stop(reason error) {
	r.machine.failed.report(reason)
	<-r.done
}

// recordDivergence handles a replica whose log contradicts its leader's. It marks the store so that it
// cannot be opened again, and returns the error reason with recovery instructions appended. It closes
// the connections first, so that the replica neither votes nor acknowledges entries while the marker is
// being written.
func (r *Replica) recordDivergence(reason error) error {
	r.streams.closeAll()
	store := r.cfg.Store
	if err := store.markDiverged(reason); err != nil {
		return errors.Join(store.withRecoverySteps(reason), fmt.Errorf("a restart would not remember this: %w", err))
	}
	return store.withRecoverySteps(reason)
}

// divergedFile returns the path of the file that marks a store as diverged. The file contains the text
// of the error that stopped the replica.
func divergedFile(dir string) string { return filepath.Join(dir, "diverged") }

// markDiverged marks the store as diverged, so that it cannot be opened again. The marker file is written
// directly, not by an atomic rename: a full disk may leave it empty, but an empty marker works too.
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
	// Write errors are ignored. Only the file's existence matters, and the caller reports the divergence
	// error anyway.
	_, _ = fmt.Fprintln(file, strings.TrimSuffix(reason.Error(), ": "+ErrDiverged.Error()))
	_ = file.Sync()
	return atomicfile.SyncDirectory(s.dir)
}

// checkNotDivergedLocked returns an error if markDiverged has marked the store.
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

// withRecoverySteps appends recovery instructions to a divergence error. They say both how to keep the
// leader's data and how to keep this node's, since a replica cannot know which is right.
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
