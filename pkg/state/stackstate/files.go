package stackstate

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/ahead"
)

// Files gives access to the files of one stack: its state, its sidecar (Slipway's metadata about the state), its lock, the queue for that
// lock, its rollback journal and its history. The methods of the same names on state.Store describe the details.
//
// Changing the files takes a Writer. Only the history also gets the runs that never had the lock.
type Files struct {
	addrs.StateAddress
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

// DamagedExtension is state.Store.DamagedExtension for this stack.
func (f Files) DamagedExtension(key, afterwards string) error {
	return f.store.DamagedExtension(f.Name, f.Region, key, afterwards)
}

// QueuePrefix returns the key prefix of the lock's queue. The queue has one object for each run that waits for the lock.
func (f Files) QueuePrefix() string { return f.store.QueuePrefix(f.Name, f.Region) }

// Refactoring reports whether `cdkd refactor` has begun to move resources to or from the stack and has not finished.
func (f Files) Refactoring(ctx context.Context) (bool, error) {
	moving, err := f.store.PendingMoves(ctx)
	return moving[f.ref()], err
}

func (f Files) ref() state.Ref { return state.Ref{Stack: f.Name, Region: partition.Region(f.Region)} }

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

// HasMissedState reports whether the stack has a state, although a read has just found only its sidecar.
func (f Files) HasMissedState(ctx context.Context, sidecar *state.Sidecar) bool {
	return f.store.HasMissedState(ctx, f.Name, f.Region, sidecar)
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

// LoadSidecar returns the sidecar (Slipway's metadata file for the state) and its ETag, or state.ErrNotFound.
func (f Files) LoadSidecar(ctx context.Context) (*state.Sidecar, string, error) {
	return f.store.LoadSidecar(ctx, f.Name, f.Region)
}

// SidecarETag returns the ETag of the sidecar, which may be damaged.
func (f Files) SidecarETag(ctx context.Context) (string, error) {
	return f.store.SidecarETag(ctx, f.Name, f.Region)
}

// LoadJournal returns the rollback journal and its ETag, or state.ErrNotFound.
func (f Files) LoadJournal(ctx context.Context) (*state.Journal, string, error) {
	return f.store.LoadJournal(ctx, f.Name, f.Region)
}

// LoadInstance returns the stack's instance ID, if an interrupted first deploy has saved one. Generated resource names are derived from
// this ID, so a retried deploy uses the same one.
func (f Files) LoadInstance(ctx context.Context) (state.InstanceFile, error) {
	return f.store.LoadInstance(ctx, f.Name, f.Region)
}

// PrefixOf returns the key prefix under which cdkd, another deploy tool, has recorded that it stores this stack. It returns "" if cdkd has
// recorded none.
func (f Files) PrefixOf(ctx context.Context) (string, error) {
	return f.store.PrefixOf(ctx, f.Name, f.Region)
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

// ReleaseIfHeld releases the stack's lock if the owner holds it.
func (f Files) ReleaseIfHeld(ctx context.Context, owner string) error {
	return f.store.ReleaseIfHeld(ctx, f.Name, f.Region, owner)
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

// AheadOfPlan prefetches the files that a plan reads.
func (f Files) AheadOfPlan(ctx context.Context) context.Context {
	return f.store.AheadOfPlan(ctx, f.Name, f.Region)
}

// AheadOfUpdate prefetches those files of AheadOfPlan that the planner reads if the stack exists.
func (f Files) AheadOfUpdate(ctx context.Context) context.Context {
	return ahead.Read(ctx, f.store.Objects, f.store.StateKey(f.Name, f.Region), f.store.SidecarKey(f.Name, f.Region), f.store.JournalKey(f.Name, f.Region))
}

// AheadOfLoad prefetches the state and its sidecar.
func (f Files) AheadOfLoad(ctx context.Context) context.Context {
	return ahead.Read(ctx, f.store.Objects, f.store.StateKey(f.Name, f.Region), f.store.SidecarKey(f.Name, f.Region))
}

// AheadOfRedeploy prefetches the files that a deploy of an existing stack reads once it has the lock.
func (f Files) AheadOfRedeploy(ctx context.Context) context.Context {
	return f.store.AheadOfRedeploy(ctx, f.Name, f.Region)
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
