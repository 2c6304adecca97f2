// Package ledger is the record of one stack while a run works on it: what stands, and what the run's results make of it, also where
// another tool has written the record meanwhile. What is to be done with the stack, and whether a step may still write, is decided
// elsewhere; the files themselves are those of package state.
package workingstate

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/internal/model/stackstate"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/secret"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// State is the recorded state of one stack while a run works on it: the record, the old halves that wait for
// their deletion, and what is needed to save both conditionally.
type State struct {
	Record *state.Record
	// Stands is the record as it was loaded or last saved, nil when there is none.
	Stands    *state.Record
	StateETag string
	// digested is the record that digest was made of.
	digested    *state.Record
	digest      string
	Sidecar     *state.Sidecar
	SidecarETag string
	// JournalETag is that of the rollback journal, where it was looked at: at the end of a run.
	JournalETag string
	Cleanup     []state.OldHalf
	// Generation is what the sidecar knows of the record as it was loaded, nil when nothing; Masked its digests of
	// what the record holds as "***", kept up to date.
	Generation *state.Generation
	Masked     map[string]string
	// Unmatched is true if the sidecar does not describe the state. Generation then has only what Inherit keeps.
	Unmatched bool
	// Changed: the record differs from what stands; CleanupChanged: the old halves do.
	Changed, CleanupChanged bool
	// asked are the live resources that folding has to know of, by type and physical id, and answers what is known.
	asked   map[string]*state.Resource
	answers map[string]Live
	// Conflicts names the resources whose record somebody else has changed meanwhile.
	Conflicts []string
	// Claimed: the file stands that holds the stack's instance id until the record does.
	Claimed bool
	// Receiver: the run deletes what receives the stack's signals.
	Receiver bool
	// Urgent: a failed attempt has left something, and its entry in the journal makes way for that of the next one. The record has
	// to be saved before.
	Urgent bool
	// Results are those of the run that are in here.
	Results Results
	// Assets is what the run knows about the stack's assets.
	Assets Assets
}

// Load reads a stack's record and sidecar.
func Load(ctx context.Context, files stackstate.Files) (*State, error) {
	l := &State{}
	rec, etag, err := files.Load(ctx)
	switch {
	case state.IsNotFound(err):
	case err != nil:
		return nil, err
	default:
		l.Stands, l.StateETag = rec, etag
	}
	standing, err := l.standing()
	if err != nil {
		return nil, err
	}
	// The sidecar is written first, and tells of the record before as well. One that was asked for together with the record may
	// be older than that, and is read again where it does not know it.
	for range 2 {
		if err := l.loadSidecar(ctx, files); err != nil {
			return nil, err
		}
		if l.Generation = l.Sidecar.For(standing); l.Generation != nil || l.Stands == nil {
			break
		}
	}
	if l.Generation == nil && l.Stands != nil {
		l.Inherit(files.Account)
	}
	l.Masked = map[string]string{}
	if l.Generation != nil {
		maps.Copy(l.Masked, l.Generation.Masked)
	}
	l.Cleanup = l.Sidecar.Pending(l.Stands)
	l.adoptSuperseded()
	l.Record = CopyRecord(l.Stands, files.StackRef)
	return l, nil
}

// standing is the digest of the record that stands.
func (l *State) standing() (string, error) {
	if l.digested == l.Stands && l.digest != "" {
		return l.digest, nil
	}
	digest, err := state.Digest(l.Stands)
	if err == nil {
		l.digested, l.digest = l.Stands, digest
	}
	return digest, err
}

func (l *State) loadSidecar(ctx context.Context, files stackstate.Files) error {
	sidecar, etag, err := files.LoadSidecar(ctx)
	switch {
	case state.IsNotFound(err):
		l.Sidecar, l.SidecarETag = &state.Sidecar{StackName: files.Name, Region: files.Region}, ""
	case err != nil:
		return err
	default:
		l.Sidecar, l.SidecarETag = sidecar, etag
	}
	return nil
}

// CopyRecord copies what folding changes: the map of resources, not the resources.
func CopyRecord(rec *state.Record, ref runlog.StackRef) *state.Record {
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

// Saved tells of a save: whether it was the first of a stack without a record, and whether that record stood there already.
type Saved struct{ First, Stood bool }

// Save saves what has changed: the sidecar before the record.
func (l *State) Save(ctx context.Context, files stackstate.Files, now time.Time, runID string, gen state.Generation) (Saved, error) {
	var done Saved
	assets, err := l.assetsToSave()
	if err != nil {
		return done, err
	}
	l.dropSuperseded()
	for i := range l.Cleanup {
		if old := &l.Cleanup[i]; old.RunID == "" {
			old.RunID, old.Since = runID, now.UnixMilli()
		}
	}
	l.Sidecar.Cleanup = l.dropReceiver()
	if l.Changed {
		l.keepGenerations()
	}
	gen.RunID, gen.Masked = runID, l.Masked
	switch {
	case l.Changed:
		was, err := l.standing()
		if err != nil {
			return done, err
		}
		l.Sidecar.Assets = assets
		saved, err := files.SaveWithSidecar(ctx, state.Save{
			Record: l.Record, StateETag: l.StateETag, Was: was,
			Sidecar: l.Sidecar, SidecarETag: l.SidecarETag, Next: gen,
		})
		l.Sidecar, l.SidecarETag = saved.Sidecar, saved.SidecarETag
		if err != nil {
			return done, err
		}
		done = Saved{First: l.StateETag == "", Stood: saved.Stood}
		l.StateETag = saved.StateETag
		l.Stands = l.Record
		l.digested, l.digest = l.Stands, saved.Digest
		l.Generation, l.Unmatched = l.Sidecar.For(l.digest), false
		l.Record = CopyRecord(l.Stands, runlog.StackRef{})
	case l.CleanupChanged || l.describesAnew(gen) || l.assetsNeedWrite(assets):
		l.Sidecar.Assets = assets
		if err := l.describe(gen); err != nil {
			return done, err
		}
		etag, err := files.SaveSidecar(ctx, l.Sidecar, l.SidecarETag)
		if err != nil {
			return done, err
		}
		l.SidecarETag = etag
	}
	l.Changed, l.CleanupChanged, l.Urgent = false, false, false
	l.Assets.deleted, l.Assets.forgotten = nil, nil
	l.Results.recorded()
	return done, nil
}

// describesAnew reports whether a generation says something else of the standing record than the sidecar does.
func (l *State) describesAnew(gen state.Generation) bool {
	if l.Stands == nil {
		return false
	}
	was := state.Generation{}
	if l.Generation != nil && !l.Unmatched {
		was = *l.Generation
	}
	return gen.Account != "" && gen.Account != was.Account || !maps.Equal(was.Parameters, gen.Parameters) || !maps.Equal(was.NoEcho, gen.NoEcho) || !maps.Equal(was.Masked, gen.Masked) ||
		!reflect.DeepEqual(was.TerminationProtection, gen.TerminationProtection)
}

// describe puts a generation of the standing record into the sidecar, where the record itself does not change.
func (l *State) describe(gen state.Generation) error {
	if l.Stands == nil {
		l.Sidecar.Next.Account = gen.Account // the resources to clean up must not be taken for those of another account
		return nil
	}
	standing, err := l.standing()
	if err != nil {
		return err
	}
	gen.StateDigest = standing
	if l.Sidecar.Next.StateDigest != standing {
		l.Sidecar.Previous = nil
	}
	l.Sidecar.Next = gen
	l.Generation, l.Unmatched = &l.Sidecar.Next, false
	return nil
}

// Mask puts down the digests of a resource's places, by path, in place of those that it had. That of a credential stays while the record
// has it masked: an update may not tell it again.
func (l *State) Mask(id string, digests map[string]string) {
	kept := ""
	if r := Entry(l.Record, id); r != nil {
		if name, once := provider.SecretAttribute(r.ResourceType); once && r.Attributes[name] == secret.Mask {
			kept = id + ".@" + name
		}
	}
	maps.DeleteFunc(l.Masked, func(key, _ string) bool { return key != kept && strings.HasPrefix(key, id+".") })
	for path, digest := range digests {
		l.Masked[id+"."+path] = digest
	}
}

// foldAll folds the ended operations among some that are not folded yet, in the order in which they ended, and
// returns which. With foreign it also looks at those that are: at the last one of each resource, and at
// what was cleaned up.
func (l *State) foldAll(w Work, foreign bool) ([]string, error) {
	var ended []runlog.Op
	for _, op := range w.Recent {
		if _, known := w.ByID[op.OpID]; known && op.Status.Ended() && (foreign || !l.Results.has(op)) {
			ended = append(ended, op)
		}
	}
	slices.SortFunc(ended, EndedBefore)
	words := lastWords(ended)
	var folded []string
	for _, op := range ended {
		again := l.Results.has(op)
		if again && !words[AttemptKey(op)] && !plan.RoleOf(op.OpID).Old {
			continue
		}
		if err := l.Assets.note(op); err != nil {
			return nil, err
		}
		if err := l.fold(op, w.ByID[op.OpID], w.Ops, again, foreign); err != nil {
			return nil, err
		}
		if !again {
			folded = append(folded, AttemptKey(op))
		}
	}
	return folded, nil
}

// EndedBefore orders operations by when they have ended. The wave comes first: it is one count for the whole run, while
// each process has a clock of its own, and what undoes an operation is in a later wave.
func EndedBefore(a, b runlog.Op) int {
	return cmp.Or(cmp.Compare(a.Wave, b.Wave), a.FinishedAt.Compare(b.FinishedAt), strings.Compare(a.OpID, b.OpID))
}

// AttemptKey names one attempt at an operation in the list of what has been folded.
func AttemptKey(op runlog.Op) string { return fmt.Sprintf("%s#%d", op.OpID, op.Attempt) }
