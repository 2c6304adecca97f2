package planner

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/state/resend"
)

// This file names the stacks that use a published store without being readers of its stack. After an import, they still have its name
// from the stack that had it before. A name in a state is only a guess at a use, so it postpones nothing.

// doomedStore is a store that an output names, and that a plan deletes.
type doomedStore struct {
	plan   *Stack
	change diff.Change
	// names are those of its names that can't occur by chance.
	names []string
}

// warnOfOtherUsers names the stacks outside the deployment that use a store which it deletes. It reads the states of the store's region
// once, and nothing if no published store is deleted.
func (d *deployment) warnOfOtherUsers(ctx context.Context) (diags diag.Diagnostics, _ error) {
	byPlace := map[addrs.StackRef][]doomedStore{}
	for _, p := range withNested(d.plans) {
		place := addrs.StackRef{Account: p.View.Account, Region: partition.Region(p.View.Region)}
		if stores := p.doomedStores(); len(stores) > 0 {
			byPlace[place] = append(byPlace[place], stores...)
		}
	}
	inOrder := func(a, b addrs.StackRef) int {
		return cmp.Or(cmp.Compare(a.Account, b.Account), cmp.Compare(a.Region, b.Region))
	}
	for _, place := range slices.SortedFunc(maps.Keys(byPlace), inOrder) {
		stores := byPlace[place]
		users, err := d.findUsers(ctx, place, stores)
		if awscall.Denied(err) {
			diags = append(diags, diag.Diagnostic{
				Severity: diag.Warning, Stack: stores[0].plan.View.Stack, Summary: "it could not be checked whether other stacks use the stateful resources that are deleted",
				Detail: "reading their states was denied", Next: "Allow s3:ListBucket and s3:GetObject on the state bucket.",
			})
			continue
		}
		if err != nil {
			return nil, err
		}
		for i, s := range stores {
			if len(users[i]) > 0 {
				diags = append(diags, s.warning(users[i]))
			}
		}
	}
	return diags, nil
}

// doomedStores leaves out a store that is recreated under its name, because the name stays valid.
func (p *Stack) doomedStores() (stores []doomedStore) {
	for _, c := range p.View.Changes {
		deleted := c.Action == diff.ActionDelete || (c.Action == diff.ActionReplace && !c.DeleteFirst)
		id := p.physicalID(c)
		if !deleted || c.Retain || id == "" || !planrisk.IsStore(c.Type) {
			continue
		}
		entry := workingstate.Entry(p.current, c.LogicalID)
		names := []string{id}
		if c.Leftover == "" {
			names = physical.Names(entry)
		}
		// A custom name may be an ordinary word, so only the ARN or URL of such a store counts.
		if entry == nil || len(givenNames(p.file.Facts.Types, c.Type, entry.Properties)) > 0 {
			names = slices.DeleteFunc(names, func(name string) bool { return !strings.Contains(name, ":") })
		}
		if p.current != nil && physical.Mentions(p.current.Outputs, names) {
			stores = append(stores, doomedStore{p, c, names})
		}
	}
	return stores
}

// findUsers returns, for each store, the outermost stacks of a region that use it and are not selected.
func (d *deployment) findUsers(ctx context.Context, place addrs.StackRef, stores []doomedStore) ([][]string, error) {
	stacks, used, err := inspectUnselected(ctx, d, place, func(rec *state.Record) []bool {
		return collections.Map(stores, func(s doomedStore) bool { return s.isUsedIn(rec) })
	})
	if err != nil {
		return nil, err
	}

	users := make([][]string, len(stores))
	for i, at := range stacks {
		for k, uses := range used[i] {
			if uses {
				users[k] = append(users[k], state.OutermostStack(at.Name))
			}
		}
	}
	return users, nil
}

// inspectUnselected returns the stacks of a region that are outside the deployment, and what inspect finds in the state of each.
func inspectUnselected[T any](ctx context.Context, d *deployment, place addrs.StackRef, inspect func(*state.Record) T) ([]addrs.StateAddress, []T, error) {
	selected := map[addrs.StackRef]bool{}
	for _, p := range d.plans {
		selected[addrs.StackRef{Account: p.View.Account, Region: partition.Region(p.View.Region), Name: state.OutermostStack(p.View.Stack)}] = true
	}

	stacks, err := d.States.ListAccount(ctx, place.Account)
	if err != nil {
		return nil, nil, err
	}
	stacks = slices.DeleteFunc(stacks, func(at addrs.StateAddress) bool {
		return at.Region != place.Region || selected[addrs.StackRef{Account: place.Account, Region: at.Region, Name: state.OutermostStack(at.Name)}]
	})

	found := make([]T, len(stacks))
	var reads errgroup.Group
	reads.SetLimit(concurrentReads)
	for i, at := range stacks {
		reads.Go(func() error {
			rec, err := d.States.Of(at).Look(ctx)
			if state.IsNotFound(err) {
				return nil
			}
			if err != nil {
				_, transient := runstore.AsDiagnostics(err) // A damaged state is left out.
				return transient
			}
			found[i] = inspect(rec)
			return nil
		})
	}
	return stacks, found, reads.Wait()
}

// isUsedIn reports whether a stack has the store's name, and is not among the readers that protect it.
func (s doomedStore) isUsedIn(rec *state.Record) bool {
	for _, p := range withNested([]*Stack{s.plan.outermost()}) {
		publishes := func(stack, name string) bool {
			return stack == p.View.Stack && p.current != nil && physical.Mentions(p.current.Outputs[name], s.names)
		}
		if slices.ContainsFunc(rec.Imports, func(i state.Import) bool { return publishes(i.SourceStack, i.ExportName) }) ||
			slices.ContainsFunc(rec.OutputReads, func(o state.OutputRead) bool { return publishes(o.SourceStack, o.OutputName) }) {
			return false
		}
	}
	for _, r := range rec.Resources {
		if len(resend.Referring(r, s.names)) > 0 {
			return true
		}
	}
	return false
}

func (s doomedStore) warning(users []string) diag.Diagnostic {
	return diag.Diagnostic{
		Severity: diag.Warning, Stack: s.plan.View.Stack, LogicalID: s.change.LogicalID, Origin: s.change.Origin,
		Summary: "stack " + strings.Join(collections.SortUnique(users), " or ") + " may still use " + s.plan.nameOf(s.change),
		Detail:  "its state has that name, but not from an output of this stack, so the deletion does not wait for it",
		Next:    "Deploy that stack without the resource first.",
	}
}
