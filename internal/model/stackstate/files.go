package stackstate

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Files gives access to the files of one stack: its state, its sidecar (Slipway's metadata about the state), its lock, the queue for that
// lock, its rollback journal and its history. The methods of the same names on state.Store describe the details.
type Files struct {
	runlog.StateAddress
	bucket Bucket
	store  *state.Store
}

// Prefix returns the key prefix of the stack's state. It is the value to pass as --state-prefix to cdkd, another tool that reads the state.
func (f Files) Prefix() string { return f.store.OwnPrefix() }

// StateKey returns the object key of the stack's state file.
func (f Files) StateKey() string { return f.store.StateKey(f.Name, f.Region) }

// LockKey returns the object key of the stack's lock file.
func (f Files) LockKey() string { return f.store.LockKey(f.Name, f.Region) }

// JournalKey returns the key of the rollback journal.
func (f Files) JournalKey() string { return f.store.JournalKey(f.Name, f.Region) }

// QueuePrefix returns the key prefix of the lock's queue. The queue has one object for each run that waits for the lock.
func (f Files) QueuePrefix() string { return f.store.QueuePrefix(f.Name, f.Region) }

// Save writes the state if the stored state still has the given ETag, and returns the new ETag.
func (f Files) Save(ctx context.Context, rec *state.Record, etag string) (string, error) {
	return f.store.Save(ctx, rec, etag)
}

// SaveWithSidecar writes the sidecar (Slipway's metadata file for the state) and then the state. That order is safe if the process crashes.
func (f Files) SaveWithSidecar(ctx context.Context, save state.Save) (state.Saved, error) {
	return f.store.SaveWithSidecar(ctx, save)
}

// SaveSidecar writes only the sidecar (Slipway's metadata file for the state), and leaves the state unchanged.
func (f Files) SaveSidecar(ctx context.Context, sidecar *state.Sidecar, etag string) (string, error) {
	return f.store.SaveSidecar(ctx, sidecar, etag)
}

// SaveRetainedAssets records the assets used by retained resources, which still exist after the state is deleted.
func (f Files) SaveRetainedAssets(ctx context.Context, assets state.RetainedAssets) error {
	return f.store.SaveRetainedAssets(ctx, f.Name, f.Region, assets)
}

// ReplaceJournal writes the whole rollback journal if it still has this ETag.
func (f Files) ReplaceJournal(ctx context.Context, j *state.Journal, etag string) (string, error) {
	return f.store.ReplaceJournal(ctx, j, etag)
}

// Refactoring reports whether `cdkd refactor` has begun to move resources to or from the stack and has not finished.
func (f Files) Refactoring(ctx context.Context) (bool, error) {
	moving, err := f.store.PendingMoves(ctx)
	return moving[f.ref()], err
}

func (f Files) ref() state.Ref { return state.Ref{Stack: f.Name, Region: state.Region(f.Region)} }

// AheadOfEnd prefetches the files that a run reads when it finishes.
func (f Files) AheadOfEnd(ctx context.Context) context.Context {
	return f.store.AheadOfEnd(ctx, f.Region, f.Name, f.Region)
}

// AheadOfIdle prefetches the files that a deploy without changes reads.
func (f Files) AheadOfIdle(ctx context.Context) context.Context {
	return f.store.AheadOfIdle(ctx, f.Region, f.Name, f.Region)
}

// Load returns the state and its ETag, or state.ErrNotFound.
func (f Files) Load(ctx context.Context) (*state.Record, string, error) {
	return f.store.Load(ctx, f.Name, f.Region)
}

// LoadLenient is like Load, but repairs damaged state and returns warnings. It is for callers that do not write the state.
func (f Files) LoadLenient(ctx context.Context) (*state.Record, string, diag.Diagnostics, error) {
	return f.store.LoadLenient(ctx, f.Name, f.Region)
}

// Look is like Load, but for read-only use. It also accepts a newer state format that is marked as readable by this release.
func (f Files) Look(ctx context.Context) (*state.Record, error) {
	return f.store.Look(ctx, f.Name, f.Region)
}

// Stored returns the raw bytes of the stack's state file.
func (f Files) Stored(ctx context.Context) ([]byte, error) {
	return f.store.Stored(ctx, f.Name, f.Region)
}

// ETag returns the ETag of the state, or "" if there is none.
func (f Files) ETag(ctx context.Context) (string, error) {
	return f.store.ETag(ctx, f.Name, f.Region)
}

// Delete removes the state if it still has this ETag.
func (f Files) Delete(ctx context.Context, etag string) error {
	return f.store.Delete(ctx, f.Name, f.Region, etag)
}

// LoadSidecar returns the sidecar (Slipway's metadata file for the state) and its ETag, or state.ErrNotFound.
func (f Files) LoadSidecar(ctx context.Context) (*state.Sidecar, string, error) {
	return f.store.LoadSidecar(ctx, f.Name, f.Region)
}

// DeleteSidecar removes the sidecar (Slipway's metadata file for the state) if it still has this ETag.
func (f Files) DeleteSidecar(ctx context.Context, etag string) error {
	return f.store.DeleteSidecar(ctx, f.Name, f.Region, etag)
}

// LoadJournal returns the rollback journal and its ETag, or state.ErrNotFound.
func (f Files) LoadJournal(ctx context.Context) (*state.Journal, string, error) {
	return f.store.LoadJournal(ctx, f.Name, f.Region)
}

// AppendSegment adds a segment, which describes one failed deploy, to the rollback journal.
func (f Files) AppendSegment(ctx context.Context, seg state.Segment) error {
	return f.store.AppendSegment(ctx, f.Name, f.Region, seg)
}

// DeleteJournal removes the rollback journal if it still has this ETag.
func (f Files) DeleteJournal(ctx context.Context, etag string) error {
	return f.store.DeleteJournal(ctx, f.Name, f.Region, etag)
}

// LoadInstance returns the stack's instance ID, if an interrupted first deploy has saved one. Generated resource names are derived from
// this ID, so a retried deploy uses the same one.
func (f Files) LoadInstance(ctx context.Context) (state.InstanceFile, error) {
	return f.store.LoadInstance(ctx, f.Name, f.Region)
}

// DeleteInstance removes the file in which a first deploy saves the stack's instance ID, the ID from which generated resource names are
// derived.
func (f Files) DeleteInstance(ctx context.Context) error {
	return f.store.DeleteInstance(ctx, f.Name, f.Region)
}

// DeleteTokens removes the file that holds cdkd's idempotency tokens for create requests.
func (f Files) DeleteTokens(ctx context.Context) error {
	return f.store.DeleteTokens(ctx, f.Name, f.Region)
}

// KeepRetained records the resources that a destroy has retained.
func (f Files) KeepRetained(ctx context.Context, kept []state.Retained) error {
	return f.store.KeepRetained(ctx, f.Name, f.Region, kept)
}

// PrefixOf returns the key prefix under which cdkd, another deploy tool, has recorded that it stores this stack. It returns "" if cdkd has
// recorded none.
func (f Files) PrefixOf(ctx context.Context) (string, error) {
	return f.store.PrefixOf(ctx, f.Name, f.Region)
}

// Unregister deletes the marker object in which cdkd, another deploy tool, has recorded the key prefix of this stack.
func (f Files) Unregister(ctx context.Context) error {
	return f.store.Unregister(ctx, f.Name, f.Region)
}

// Acquire takes the lock, or returns a *state.LockedError.
func (f Files) Acquire(ctx context.Context, owner, operation string) (*state.Lock, error) {
	return f.store.Acquire(ctx, f.Name, f.Region, owner, operation)
}

// Attach returns the stack's lock if owner already holds it, so that a new process can continue a run. Otherwise it returns
// state.ErrLockLost.
func (f Files) Attach(ctx context.Context, owner string) (*state.Lock, error) {
	return f.store.Attach(ctx, f.Name, f.Region, owner)
}

// ReadLock returns the lock, or state.ErrNotFound.
func (f Files) ReadLock(ctx context.Context) (state.StandingLock, error) {
	return f.store.ReadLock(ctx, f.Name, f.Region)
}

// ForceUnlock removes the lock regardless of its holder, and returns the removed lock.
func (f Files) ForceUnlock(ctx context.Context) (*state.StandingLock, error) {
	return f.store.ForceUnlock(ctx, f.Name, f.Region)
}

// WriteDeployment adds a run to the deployment history, which Slipway shares with cdkd.
func (f Files) WriteDeployment(ctx context.Context, events []state.DeploymentEvent, run state.DeploymentRun) error {
	return f.store.WriteDeployment(ctx, f.Name, f.Region, events, run)
}

// LoadDeployments returns the index of the deployment history.
func (f Files) LoadDeployments(ctx context.Context) (*state.DeploymentIndex, string, error) {
	return f.store.LoadDeployments(ctx, f.Name, f.Region)
}

// LoadDeploymentEvents returns the events of one run in the deployment history.
func (f Files) LoadDeploymentEvents(ctx context.Context, runID string) ([]state.DeploymentEvent, error) {
	return f.store.LoadDeploymentEvents(ctx, f.Name, f.Region, runID)
}

// DeploymentIDs lists the runs in the deployment history, oldest first.
func (f Files) DeploymentIDs(ctx context.Context) ([]string, error) {
	return f.store.DeploymentIDs(ctx, f.Name, f.Region)
}

// ForgetDeployments removes the run with the ID newest, and all earlier runs, from the stack's deployment history.
func (f Files) ForgetDeployments(ctx context.Context, newest string) error {
	return f.store.ForgetDeployments(ctx, f.Name, f.Region, newest)
}

// AheadOfPlan prefetches the files that a plan reads.
func (f Files) AheadOfPlan(ctx context.Context) context.Context {
	return f.store.AheadOfPlan(ctx, f.Name, f.Region)
}

// AheadOfWork prefetches the files that a run reads while it holds the stack's lock.
func (f Files) AheadOfWork(ctx context.Context) context.Context {
	return f.store.AheadOfWork(ctx, f.Name, f.Region)
}

// AheadOfMore prefetches the stack's lock file and the ETag of its state. A run that has cached the state needs only these two to check
// that its copy is current.
func (f Files) AheadOfMore(ctx context.Context) context.Context {
	return f.store.AheadOfMore(ctx, f.Name, f.Region)
}
