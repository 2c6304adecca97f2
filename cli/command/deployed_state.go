package command

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/ahead"
)

// deployedStates has the states of stacks and nested stacks that have been read. That of a stack which is not deployed is nil.
type deployedStates map[addrs.StackRef]*state.Record

// readingOnce returns a context in which the search for a stack reads nothing in the state bucket twice. A control plane's search is a run,
// which must see its own writes.
func (b *backend) readingOnce(ctx context.Context) context.Context {
	if b.plane.Capabilities().Reports != nil {
		return ctx
	}

	return (&ahead.Shared{Listings: true}).In(ctx)
}

// statesPerRun limits the states that one run of a control plane returns, because the planner function holds them all in memory.
const statesPerRun = 100

// readStates reads the states of stacks or nested stacks whose accounts and regions are known.
func (b *backend) readStates(ctx context.Context, refs []addrs.StackRef) (deployedStates, error) {
	states := deployedStates{}
	if b.plane.Capabilities().Reports != nil {
		for batch := range slices.Chunk(refs, statesPerRun) {
			if err := b.pullStates(ctx, states, batch); err != nil {
				return nil, err
			}
		}
		return states, nil
	}

	records, err := parallel.Map(refs, func(ref addrs.StackRef) (*state.Record, error) { return b.loadState(ctx, ref) })
	if err != nil {
		return nil, err
	}
	for i, ref := range refs {
		states[ref] = records[i]
	}
	return states, nil
}

// readWithNested adds to states those of some stacks and of their nested stacks, unless it has them. It reads one level of nesting at a time.
func (b *backend) readWithNested(ctx context.Context, states deployedStates, refs []addrs.StackRef) error {
	for len(refs) > 0 {
		unread := slices.DeleteFunc(slices.Clone(refs), func(ref addrs.StackRef) bool {
			_, known := states[ref]
			return known
		})
		read, err := b.readStates(ctx, unread)
		if err != nil {
			return err
		}

		maps.Copy(states, read)
		refs = states.nestedIn(refs)
	}
	return nil
}

// nestedIn returns the stacks that are nested directly in the given ones.
func (states deployedStates) nestedIn(parents []addrs.StackRef) (nested []addrs.StackRef) {
	for _, parent := range parents {
		if states[parent] == nil {
			continue
		}
		for id, r := range states[parent].Resources {
			if resourcetype.IsStack(r.ResourceType) {
				nested = append(nested, addrs.StackRef{Account: parent.Account, Region: parent.Region, Name: state.NestedStackName(parent.Name, id)})
			}
		}
	}
	slices.SortFunc(nested, stackgroup.Compare)
	return nested
}

// loadState reads a stack's state from the state bucket. It returns nil if the stack is not deployed.
func (b *backend) loadState(ctx context.Context, ref addrs.StackRef) (*state.Record, error) {
	if b.selector.Scope.StateAccount == "" {
		// pull would list the whole state bucket for each stack.
		files, err := locate.StatesOf(b.plane).Find(ctx, ref)
		if err != nil {
			return nil, err
		}
		rec, _, err := files.Load(ctx)
		if state.IsNotFound(err) {
			return nil, nil
		}
		return rec, err
	}

	body, err := b.pull(ctx, locate.Scope{Account: ref.Account, Region: ref.Region, StateAccount: b.selector.Scope.StateAccount}, ref.Name)
	switch {
	case codes.InError(err, codes.StackNotDeployed):
		return nil, nil
	case err != nil:
		return nil, err
	}
	return decodeState(ref, body)
}

// pullStates adds to states those of some stacks, which one run of the control plane returns.
func (b *backend) pullStates(ctx context.Context, states deployedStates, refs []addrs.StackRef) error {
	var roots []*assembly.Stack
	for _, ref := range refs {
		states[ref] = nil

		root := locate.StackAt(addrs.Outermost(ref))
		root.ID = addrs.Outermost(ref).String() // Stacks in several accounts or regions may have one name.
		if !slices.ContainsFunc(roots, func(other *assembly.Stack) bool { return other.ID == root.ID }) {
			roots = append(roots, root)
		}
	}

	out, err := runTask[tasks.PullReport](ctx, b, taskCall{command: tasks.StatePull, input: tasks.PullInput{Stacks: refs}, stacks: roots})
	if err := cmp.Or(err, headerDiagnostics(out.Header).Err()); err != nil {
		return err
	}

	for _, pulled := range out.Report.States {
		if states[pulled.Stack], err = decodeState(pulled.Stack, pulled.Record); err != nil {
			return err
		}
	}
	return nil
}

func decodeState(ref addrs.StackRef, body []byte) (*state.Record, error) {
	rec, err := state.Decode(body)
	if err != nil {
		return nil, diag.From(err).InStack(ref.Name)
	}
	return rec, nil
}

// reportUndeployed names the selected stacks that are not deployed. That is an error if none of the selected stacks is deployed.
func (b *backend) reportUndeployed(names []string, selected int) error {
	switch {
	case len(names) == selected:
		return diag.Diagnostics{{
			Severity: diag.Error, Code: codes.StackNotDeployed, Summary: "none of the selected stacks is deployed", Detail: locate.Abridged(names),
		}}.WithNext(diag.Slipway("state list"), " shows the stacks that have been deployed.")
	case len(names) > 0:
		b.Streams.Notice("Leaving out the stacks that are not deployed: %s.", locate.Abridged(names))
	}
	return nil
}
