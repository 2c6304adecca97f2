package workingstate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/crossstack"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/state/restore"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// State is the working state of one stack: the state as it was loaded, a copy to which a run applies its results, and the sidecar.
//
// Load creates it, ApplyResults and the editing methods change it in memory, and Save writes it. Entries are shared between Record and
// Persisted, so an entry must be replaced and never changed in place.
//
// Save writes conditionally on the ETags from the last load or save, so it does not overwrite a change by another tool. After such a
// conflict, the caller loads the state again and applies the run's results with foreign set. A crash loses only the results that were not
// saved yet. They are still in the run log, and applying a result is idempotent.
//
// State does not take or check the stack's lock, and is not safe for concurrent use. Load normally reads two objects, and Save writes at
// most two.
type State struct {
	// Record is the state with the changes that have not been saved yet. It is never nil.
	Record *state.Record
	// Persisted is the state as it was loaded or last saved. It is nil if the stack has none.
	Persisted *state.Record
	StateETag string
	// digest caches the digest of the state that digested points to.
	digested    *state.Record
	digest      string
	Sidecar     *state.Sidecar
	SidecarETag string
	// JournalETag is the ETag of the rollback journal. It is only read at the end of a run.
	JournalETag string
	// Cleanup lists the resources that await deletion: the old resources of replacements, and remnants.
	Cleanup []state.OldHalf
	// Stale has the resources that refer to a recreated one and have not been written since, by logical ID. It is saved like Cleanup.
	Stale map[string]state.Stale
	// Generation is what the sidecar has about the persisted state, or nil if it has nothing. Masked has the digests of the values that
	// Record has as "***", and changes together with Record.
	Generation *state.Generation
	Masked     map[string]string
	// CrossStack describes the exports and imports of Record, and is saved with it.
	CrossStack crossstack.Stored
	// Unmatched is true if the sidecar does not describe the state. Generation then has only what Inherit keeps.
	Unmatched bool
	// Changed is true if Record differs from Persisted. CleanupChanged is true if Cleanup has changed since it was saved.
	Changed, CleanupChanged bool
	// toProbe has the live resources that ApplyResults still has to read, and probed has the results. The keys are type and physical ID.
	toProbe map[string]*state.Resource
	probed  map[string]Live
	// Conflicts lists the logical IDs of the resources whose entries another tool has changed during the run.
	Conflicts []string
	// Claimed is true if the file exists that has the stack's instance ID until the first state is saved.
	Claimed bool
	// Receiver is true if the run deletes the stack's signal receiver.
	Receiver bool
	// deletesHeld is true if Cleanup has got the credentials that only a destroy deletes.
	deletesHeld bool
	// Urgent is true if a failed attempt has changed the working state. The next attempt overwrites its result in the run log, so the state
	// must be saved first.
	Urgent bool
	// Results tracks which of the run's results have been applied.
	Results Results
	// Assets is what the run knows about the stack's assets.
	Assets Assets
	// Group is the stack's membership of a group. groupChanged is true if the sidecar does not have it yet, and deletedKeys has the
	// resources that a preview has deleted since the last save.
	Group        stackgroup.Member
	groupChanged bool
	deletedKeys  map[string]bool
}

// Load reads a stack's state and sidecar. A stack that has no state gets an empty Record.
func Load(ctx context.Context, files stackstate.Files) (*State, error) {
	ws, err := load(ctx, files)
	if err == nil && ws.Persisted == nil && files.HasMissedState(ctx, ws.Sidecar) {
		return load(objectstore.Expected(ctx), files)
	}

	return ws, err
}

func load(ctx context.Context, files stackstate.Files) (*State, error) {
	ws := &State{}
	rec, etag, err := files.Load(ctx)
	switch {
	case state.IsNotFound(err):
	case err != nil:
		return nil, err
	default:
		ws.Persisted = rec
		ws.StateETag = etag
	}
	digest, err := ws.persistedDigest()
	if err != nil {
		return nil, err
	}
	// The sidecar is written before the state, and describes both the new and the previous state. A sidecar that was prefetched together
	// with the state may still be older than it, so it is read again if it does not describe the state.
	for range 2 {
		if err := ws.loadSidecar(ctx, files); err != nil {
			return nil, err
		}
		if ws.Generation = ws.Sidecar.For(digest); ws.Generation != nil || ws.Persisted == nil {
			break
		}
		ctx = objectstore.Fresh(ctx)
	}
	if ws.Generation == nil && ws.Persisted != nil {
		ws.Inherit(files.Account)
	}
	ws.Masked = map[string]string{}
	if ws.Generation != nil {
		maps.Copy(ws.Masked, ws.Generation.Masked)
	}
	ws.CrossStack = ws.storedCrossStack()
	ws.Group = stackgroup.MemberOf(ws.Persisted, ws.Sidecar)
	ws.Cleanup = ws.Sidecar.Pending(ws.Persisted)
	ws.adoptSuperseded(false)
	ws.Record = CopyRecord(ws.Persisted, files.StackRef)
	return ws, nil
}

// persistedDigest returns the digest of Persisted.
func (ws *State) persistedDigest() (string, error) {
	if ws.digested == ws.Persisted && ws.digest != "" {
		return ws.digest, nil
	}
	digest, err := state.Digest(ws.Persisted)
	if err == nil {
		ws.digested = ws.Persisted
		ws.digest = digest
	}
	return digest, err
}

func (ws *State) loadSidecar(ctx context.Context, files stackstate.Files) error {
	sidecar, etag, err := files.LoadSidecar(ctx)
	switch {
	case state.IsNotFound(err):
		ws.Sidecar = &state.Sidecar{StackName: files.Name, Region: files.Region}
		ws.SidecarETag = ""
	case err != nil:
		return err
	default:
		ws.Sidecar = sidecar
		ws.SidecarETag = etag
	}
	return ws.loadStale(files)
}

// CopyRecord returns a shallow copy of a state that has its own map of resources. If rec is nil it returns an empty state for ref.
func CopyRecord(rec *state.Record, ref addrs.StackRef) *state.Record {
	if rec == nil {
		return &state.Record{
			Version: state.SchemaVersion, StackName: ref.Name, Region: ref.Region,
			Resources: map[string]*state.Resource{}, Outputs: map[string]any{},
		}
	}
	c := *rec
	c.Resources = maps.Clone(rec.Resources)
	if c.Resources == nil {
		c.Resources = map[string]*state.Resource{}
	}
	return &c
}

// Saved describes a save. First is true if the stack had no state before. Existed is true if the same state was already stored, because a
// response was lost or another process wrote it.
type Saved struct{ First, Existed bool }

// Save writes the sidecar and then the state. It writes only the sidecar if the state is unchanged, and nothing if both are. gen is what
// the sidecar will store about this state.
func (ws *State) Save(ctx context.Context, files stackstate.Writer, now time.Time, runID string, gen state.Generation) (Saved, error) {
	var done Saved
	assets, err := ws.assetsToSave()
	if err != nil {
		return done, err
	}
	ws.pruneRefusedDeletes()
	for i := range ws.Cleanup {
		if old := &ws.Cleanup[i]; old.RunID == "" {
			old.RunID, old.Since = runID, now.UnixMilli()
		}
	}
	announced := ws.announcedCleanup()
	ws.Sidecar.Cleanup = ws.dropReceiver()
	ws.storeSuperseded(ws.Sidecar.Cleanup)
	if ws.Changed {
		ws.keepGenerations()
	}
	if err := ws.storeGroup(); err != nil {
		return done, err
	}
	ws.storeStale(runID)
	ws.storeEarlierSecrets(runID)
	ws.beginFirstSeries(runID)
	gen.RunID = runID
	gen.Masked = ws.Masked
	gen.Extensions.CrossStack = encodeCrossStack(ws.CrossStack)
	switch {
	case ws.Changed:
		was, err := ws.persistedDigest()
		if err != nil {
			return done, err
		}
		ws.Sidecar.Assets = assets
		saved, err := files.SaveWithSidecar(ctx, state.Save{
			Record: ws.Record, StateETag: ws.StateETag, Was: was,
			Sidecar: ws.Sidecar, SidecarETag: ws.SidecarETag, Next: gen,
		})
		sidecarWritten := saved.SidecarETag != ws.SidecarETag
		ws.Sidecar = saved.Sidecar
		ws.SidecarETag = saved.SidecarETag
		if errors.Is(err, state.ErrModified) && sidecarWritten && len(announced) > 0 {
			// The other process has saved its state after all, so the resources that it has replaced do await deletion.
			ws.Sidecar.Cleanup = slices.Concat(ws.Sidecar.Cleanup, announced)
			_, failed := files.SaveSidecar(ctx, ws.Sidecar, ws.SidecarETag)
			err = errors.Join(err, failed)
		}
		if err != nil {
			return done, err
		}
		done = Saved{First: ws.StateETag == "", Existed: saved.Stood}
		ws.StateETag = saved.StateETag
		ws.Persisted = ws.Record
		ws.digested = ws.Persisted
		ws.digest = saved.Digest
		ws.Generation = ws.Sidecar.For(ws.digest)
		ws.Unmatched = false
		ws.Record = CopyRecord(ws.Persisted, addrs.StackRef{})
	case ws.CleanupChanged || ws.generationChanged(gen) || ws.assetsNeedWrite(assets):
		ws.Sidecar.Assets = assets
		if err := ws.setGeneration(gen, files.Account); err != nil {
			return done, err
		}
		etag, err := files.SaveSidecar(ctx, ws.Sidecar, ws.SidecarETag)
		if err != nil {
			return done, err
		}
		ws.SidecarETag = etag
	}
	ws.Changed = false
	ws.CleanupChanged = false
	ws.Urgent = false
	ws.Assets.deleted = nil
	ws.Assets.forgotten = nil
	ws.Results.recorded()
	return done, nil
}

// announcedCleanup returns the resources that the sidecar lists for deletion although the state still has them. Another process has then
// written the sidecar, and has crashed or is about to write the state.
func (ws *State) announcedCleanup() []state.OldHalf {
	return slices.DeleteFunc(slices.Clone(ws.Sidecar.Cleanup), func(old state.OldHalf) bool {
		kept := func(own state.OldHalf) bool { return physical.SameID(own.Resource, old.Resource) }
		return ws.Persisted == nil || !physical.SameID(ws.Persisted.Resources[old.LogicalID], old.Resource) || slices.ContainsFunc(ws.Cleanup, kept)
	})
}

// generationChanged reports whether gen differs from what the sidecar has about the persisted state.
func (ws *State) generationChanged(gen state.Generation) bool {
	if ws.Persisted == nil {
		return false
	}
	was := state.Generation{}
	if ws.Generation != nil && !ws.Unmatched {
		was = *ws.Generation
	}
	if outside := restore.OutsideOf(&gen); outside != nil && !maps.Equal(outside, restore.OutsideOf(&was)) {
		return true
	}
	if stackstate.KeepsCDKStorage(gen) != stackstate.KeepsCDKStorage(was) {
		return true
	}
	return gen.Account != "" && gen.Account != was.Account || !maps.Equal(was.Parameters, gen.Parameters) || !maps.Equal(was.NoEcho, gen.NoEcho) || !maps.Equal(was.Masked, gen.Masked) ||
		!reflect.DeepEqual(was.TerminationProtection, gen.TerminationProtection) || encodeCrossStack(ws.storedCrossStack()) != gen.Extensions.CrossStack
}

// setGeneration makes gen the sidecar's description of the persisted state, for a save in which the state does not change. account is
// the stack's account. gen may lack it, because a destroy takes the account from the persisted state.
func (ws *State) setGeneration(gen state.Generation, account string) error {
	if ws.Persisted == nil {
		ws.Sidecar.Next.Account = account // the sidecar and its resources to clean up must not be taken for those of another account
		return nil
	}
	digest, err := ws.persistedDigest()
	if err != nil {
		return err
	}
	gen.StateDigest = digest
	if ws.Sidecar.Next.StateDigest != digest {
		ws.Sidecar.Previous = nil
	}
	ws.Sidecar.Next = gen
	ws.Generation = &ws.Sidecar.Next
	ws.Unmatched = false
	return nil
}

// SetDigests replaces the digests of a resource's secret places. digests is keyed by path. The digest of a credential that AWS returns only
// once is kept while the state has it as "***", because an update does not return it again.
func (ws *State) SetDigests(id string, digests map[string]string) {
	kept := ""
	if r := Entry(ws.Record, id); r != nil {
		if name, once := provider.SecretAttribute(r.ResourceType); once && r.Attributes[name] == secret.Mask {
			kept = id + ".@" + name
		}
	}
	maps.DeleteFunc(ws.Masked, func(key, _ string) bool { return key != kept && strings.HasPrefix(key, id+".") })
	for path, digest := range digests {
		ws.Masked[id+"."+path] = digest
	}
}

// applyAll applies the ended operations of w.Recent that have not been applied yet, in the order in which they ended, and returns their
// keys. If foreign is true it also applies some earlier results again: the last one of each resource, and those of the cleanup.
func (ws *State) applyAll(w Work, foreign bool) ([]string, error) {
	var ended []runlog.Op
	for _, op := range w.Recent {
		if _, known := w.ByID[op.OpID]; known && op.Status.Ended() && (foreign || !ws.Results.has(op)) {
			ended = append(ended, op)
		}
	}
	slices.SortFunc(ended, endedBefore)
	last := lastAttempts(ended)
	var applied []string
	for _, op := range ended {
		again := ws.Results.has(op)
		if again && !last[AttemptKey(op)] && !op.Role().Old {
			continue
		}
		if err := runstore.CheckEntries(op); err != nil {
			return nil, err
		}

		ws.Assets.note(op)
		ws.noteForPreview(op, w.ByID[op.OpID])
		ws.applyResult(op, w.ByID[op.OpID], w.Ops, again, foreign)
		if again {
			continue
		}

		ws.noteStale(op, w.ByID)
		applied = append(applied, AttemptKey(op))
	}
	return applied, nil
}

// endedBefore orders operations by when they ended. It compares waves before times, because each process has its own clock while waves are
// counted for the whole run, and the rollback of an operation is always in a later wave.
func endedBefore(a, b runlog.Op) int {
	return cmp.Or(cmp.Compare(a.Wave, b.Wave), a.FinishedAt.Compare(b.FinishedAt), strings.Compare(a.OpID, b.OpID))
}

// AttemptKey identifies one attempt at an operation in Results.
func AttemptKey(op runlog.Op) string { return fmt.Sprintf("%s#%d", op.OpID, op.Attempt) }
