package stackstate

import (
	"context"
	"fmt"
	"time"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// RecoveryOperation is the operation in a lock that a recovery has taken again, after its run had lost it.
const RecoveryOperation = "recover"

// Writer changes the files of a stack for the run that holds the stack's lock.
//
// A process can be suspended at any point, and lose the lock meanwhile. It therefore reads the files, calls Confirm, and then writes on the
// condition that their ETags are unchanged. The absence of a file proves nothing, because a later run may have created and deleted it. The
// creation of a file therefore needs CheckFence too.
type Writer struct {
	Files
	Fence
	lock *state.Lock
}

// Fence tells a process whether it still acts for a run. The lock can't, because a run and its recovery have the same owner.
type Fence struct {
	// Run is the header as the process knows it. Read reads a header past every cache.
	Run  runlog.Header
	Read func(ctx context.Context, runID string) (runlog.Header, error)
}

// Writer returns state.ErrLockLost unless the fence's run holds the lock.
func (f Files) Writer(ctx context.Context, fence Fence) (Writer, error) {
	lock, err := f.Attach(ctx, fence.Run.Owner)
	if err != nil {
		return Writer{}, err
	}
	if lock.Info().Operation == RecoveryOperation && !fence.Run.LockLost {
		return Writer{}, fmt.Errorf("lock of stack %s in %s: the run's recovery has it: %w", f.Name, f.Region, state.ErrLockLost)
	}
	return Writer{Files: f, Fence: fence, lock: lock}, nil
}

// Nested returns the writer for the rollback journal of a nested stack. That journal continues its parent's, whose lock protects it.
func (w Writer) Nested(at addrs.StateAddress) Writer {
	w.Files = w.bucket.Of(at)
	return w
}

// Confirm renews the lock, which proves that the run has held it during all reads so far.
func (w Writer) Confirm(ctx context.Context) error { return w.lock.Renew(ctx) }

// Confirmed returns when the lock was last renewed.
func (w Writer) Confirmed() time.Time {
	return time.UnixMilli(w.lock.Info().ExpiresAt).Add(-state.LockTTL)
}

// CheckFence returns the run's stored header. The error is runlog.ErrFenced if another process has ended the run or begun to recover it.
func (f Fence) CheckFence(ctx context.Context) (runlog.Header, error) {
	now, err := f.Read(ctx, f.Run.RunID)
	if err == nil && (now.Result != "" || (now.Status == runlog.StatusSettling && f.Run.Status != runlog.StatusSettling)) {
		err = fmt.Errorf("run %s: %w", now.RunID, runlog.ErrFenced)
	}
	return now, err
}

// Save writes the state if the stored state still has the given ETag, and returns the new ETag.
func (w Writer) Save(ctx context.Context, rec *state.Record, etag string) (string, error) {
	return w.store.Save(ctx, rec, etag)
}

// SaveWithSidecar writes the sidecar (Slipway's metadata file for the state) and then the state. That order is safe if the process crashes.
func (w Writer) SaveWithSidecar(ctx context.Context, save state.Save) (state.Saved, error) {
	return w.store.SaveWithSidecar(ctx, save)
}

// SaveSidecar writes only the sidecar (Slipway's metadata file for the state), and leaves the state unchanged.
func (w Writer) SaveSidecar(ctx context.Context, sidecar *state.Sidecar, etag string) (string, error) {
	return w.store.SaveSidecar(ctx, sidecar, etag)
}

// SaveRetainedAssets records the assets used by retained resources, which still exist after the state is deleted.
func (w Writer) SaveRetainedAssets(ctx context.Context, assets state.RetainedAssets) error {
	return w.store.SaveRetainedAssets(ctx, w.Name, w.Region, assets)
}

// Delete removes the state if it still has this ETag.
func (w Writer) Delete(ctx context.Context, etag string) error {
	return w.store.Delete(ctx, w.Name, w.Region, etag)
}

// DeleteSidecar removes the sidecar (Slipway's metadata file for the state) if it still has this ETag.
func (w Writer) DeleteSidecar(ctx context.Context, etag string) error {
	return w.store.DeleteSidecar(ctx, w.Name, w.Region, etag)
}

// ReplaceJournal writes the whole rollback journal if it still has this ETag.
func (w Writer) ReplaceJournal(ctx context.Context, j *state.Journal, etag string) (string, error) {
	return w.store.ReplaceJournal(ctx, j, etag)
}

// DeleteJournal removes the rollback journal if it still has this ETag.
func (w Writer) DeleteJournal(ctx context.Context, etag string) error {
	return w.store.DeleteJournal(ctx, w.Name, w.Region, etag)
}

// DeleteInstance removes the file in which a first deploy saves the stack's instance ID, the ID from which generated resource names are
// derived.
func (w Writer) DeleteInstance(ctx context.Context) error {
	return w.store.DeleteInstance(ctx, w.Name, w.Region)
}

// DeleteTokens removes the file that holds cdkd's idempotency tokens for create requests.
func (w Writer) DeleteTokens(ctx context.Context) error {
	return w.store.DeleteTokens(ctx, w.Name, w.Region)
}

// KeepRetained records the resources that a destroy has retained.
func (w Writer) KeepRetained(ctx context.Context, kept []state.Retained) error {
	return w.store.KeepRetained(ctx, w.Name, w.Region, kept)
}

// Unregister deletes the marker object in which cdkd, another deploy tool, has recorded the key prefix of this stack.
func (w Writer) Unregister(ctx context.Context) error {
	return w.store.Unregister(ctx, w.Name, w.Region)
}

// ForgetDeployments removes the run with the ID newest, and all earlier runs, from the stack's deployment history.
func (w Writer) ForgetDeployments(ctx context.Context, newest string) error {
	return w.store.ForgetDeployments(ctx, w.Name, w.Region, newest)
}
