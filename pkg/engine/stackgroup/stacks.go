package stackgroup

import (
	"context"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
)

// concurrentReads is how many stacks are read at once.
const concurrentReads = 16

// Stored holds a stack's group and app information, as read from its state and sidecar files.
type Stored struct {
	// Exists is true if the stack has a state.
	Exists bool
	// Record is that state, or nil.
	Record *state.Record
	Member Member
	App    *App
}

// Inspect finds out which group and which CDK app each stack belongs to. It reads the stack's state and the metadata file next to it.
func Inspect(ctx context.Context, states stackstate.Bucket, stacks []addrs.StackRef) ([]Stored, error) {
	found := make([]Stored, len(stacks))
	var reads errgroup.Group
	reads.SetLimit(concurrentReads)
	for i, ref := range stacks {
		reads.Go(func() error {
			files, err := states.Find(ctx, ref)
			if err != nil {
				return err
			}
			ctx := files.AheadOfWork(ctx)
			rec, err := files.Look(ctx)
			if err != nil && !state.IsNotFound(err) {
				return err
			}
			sidecar, _, err := files.LoadSidecar(ctx)
			if err != nil && !state.IsNotFound(err) {
				return err
			}
			found[i] = Stored{Exists: rec != nil, Record: rec, Member: MemberOf(rec, sidecar), App: AppOf(sidecar)}
			return nil
		})
	}
	return found, reads.Wait()
}

// Members returns the stacks to destroy when the group g is destroyed, dependencies first. It skips a stack that g still lists but that has
// left the group. It includes a stack that has no state, because the stack's first deploy may have been interrupted. Destroying such a
// stack cleans up after that deploy and removes the stack from the group.
func (x Index) Members(ctx context.Context, g Group) ([]Entry, error) {
	found, err := Inspect(ctx, x.States, collections.Map(g.Stacks, func(e Entry) addrs.StackRef { return e.StackRef }))
	if err != nil {
		return nil, err
	}
	var members []Entry
	for i, s := range found {
		if s.Member.Name == g.Name && s.Member.Preview == g.Preview || !s.Exists && !s.Member.Preview {
			members = append(members, g.Stacks[i])
		}
	}
	return ordered(members), nil
}

// Forget removes the preview g (a group of stacks that expires) from the file that lists all groups. Call it after Members has found no
// stacks in g. It does nothing if g is not a preview, or has been deployed again since it was read.
func (x Index) Forget(ctx context.Context, g Group) error {
	return x.Update(ctx, func(all Groups) error {
		if now := all[g.Name]; now.Preview && now.Deployed.Equal(g.Deployed) {
			delete(all, g.Name)
		}
		return nil
	})
}

// ordered sorts entries so that dependencies come first. The entries may have been recorded by different deploys, so their dependencies can
// form a cycle. To break cycles, ordered removes from each DependsOn the stacks that are not earlier in the result.
func ordered(entries []Entry) []Entry {
	unvisited := map[string][]Entry{}
	for _, e := range entries {
		unvisited[e.Name] = append(unvisited[e.Name], e)
	}
	var list []Entry
	listed := map[string]bool{}
	var visit func(name string)
	visit = func(name string) {
		namesakes := unvisited[name]
		if namesakes == nil {
			return
		}
		delete(unvisited, name)
		for _, e := range namesakes {
			for _, dependency := range e.DependsOn {
				visit(dependency)
			}
			e.DependsOn = slices.DeleteFunc(slices.Clone(e.DependsOn), func(dependency string) bool { return !listed[dependency] })
			list = append(list, e)
		}
		listed[name] = true
	}
	for _, e := range entries {
		visit(e.Name)
	}
	return list
}
