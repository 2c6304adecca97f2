package planner

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/construct"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// A plan starts from the state after the due moves. So an entry that still fits a resource which the plan drops is not due, and is a near miss.

// mayMiss reports whether the deployment has applied all that is due of a file of moves.
func (d *deployment) mayMiss() bool {
	return len(d.req.Moves.Entries) > 0 && d.Moves.Refused == nil && !Reverts(d.req)
}

// appStacks returns the stacks of the app. A request that does not describe them has no Stages.
func (d *deployment) appStacks() []moves.Stack {
	if len(d.req.Moves.App) > 0 {
		return d.req.Moves.App
	}
	var app []moves.Stack
	listed := map[addrs.StackRef]bool{}
	for _, s := range d.req.Stacks[:deployedCount(d.req.Stacks)] {
		app = append(app, moves.Stack{StackRef: s.StackRef, Path: s.DisplayName})
		listed[s.StackRef] = true
	}
	for _, ref := range d.req.App {
		if !listed[ref] {
			app = append(app, moves.Stack{StackRef: ref, Path: ref.Name})
		}
	}
	return app
}

// statefulChanges returns the stateful resources that the plans drop, and those that they create empty.
func (d *deployment) statefulChanges() (dropped, created []moves.Changed) {
	return d.changed(func(p *Stack) (gone, added []moves.Resource) {
		for _, risk := range planrisk.DataRisks(p.View) {
			removed := risk.Action == diff.ActionDelete && risk.Leftover == "" && !resourcetype.IsStack(risk.Type)
			if removed && risk.Stateful && !risk.StatefulExempt && !resourcetype.Of(risk.Type).ContentOnly {
				gone = append(gone, p.resourceOf(risk.Change))
			}
		}
		for _, c := range p.View.Changes {
			if c.Action == diff.ActionCreate && !c.Adopted && c.Imported == "" && planrisk.IsStateful(c.Type) && !resourcetype.IsStack(c.Type) {
				added = append(added, p.resourceOf(c))
			}
		}
		return gone, added
	})
}

// changed gives their places in the app to the dropped and created resources that choose returns for each plan.
func (d *deployment) changed(choose func(*Stack) (gone, added []moves.Resource)) (dropped, created []moves.Changed) {
	app := map[addrs.StackRef]moves.Stack{}
	for _, s := range d.appStacks() {
		app[s.StackRef] = s
	}
	for _, root := range d.plans {
		var gone, added []moves.Resource
		for _, p := range withNested([]*Stack{root}) {
			ownGone, ownAdded := choose(p)
			gone = append(gone, ownGone...)
			added = append(added, ownAdded...)
		}
		locator := moves.NewLocator(added, gone)
		in, inApp := app[root.ref()]
		if !inApp {
			in = moves.Stack{StackRef: root.ref(), Path: locator.StackPath(root.View.Stack)}
		}
		for _, r := range gone {
			dropped = append(dropped, moves.Changed{Resource: r, In: in, At: locator.Address(r)})
		}
		for _, r := range added {
			created = append(created, moves.Changed{Resource: r, In: in, At: locator.Address(r)})
		}
	}
	return dropped, created
}

func (p *Stack) resourceOf(c diff.Change) moves.Resource {
	return moves.Resource{Stack: p.View.Stack, LogicalID: c.LogicalID, Type: c.Type, Path: c.ConstructPath}
}

// missGroup identifies the resources that one entry misses in one stack for the same reason. They share a diagnostic.
type missGroup struct {
	stack      addrs.StackRef
	entry, fix moves.Entry
	cause      moves.Cause
	resource   string
}

// findNearMisses finds the entries that don't move a dropped resource, and marks the stateless resources that are recreated for that
// reason. It reads the history only of a stack that has such an entry.
func (d *deployment) findNearMisses(ctx context.Context) error {
	if d.at.command != runlog.CommandDeploy || !d.mayMiss() {
		return nil
	}
	near := moves.NewNear(d.req.Moves.Entries, d.appStacks())
	recreated := d.newRecreations()
	stateful := near.Misses(d.statefulChanges())
	stored := newStoredMoves(d.States)
	groups := map[missGroup]int{}
	for n, misses := range slices.Concat(stateful, recreated.misses(near, d)) {
		h, err := stored.history(ctx, misses[0].Dropped.In.StackRef)
		if err != nil && awscall.Code(err) != "AccessDenied" { // Without the history, no entry is known to have been applied.
			return err
		}
		i := slices.IndexFunc(misses, func(m moves.NearMiss) bool { return !near.Applied(m, h.History) })
		if i < 0 {
			continue
		}
		m := misses[i]
		k := missGroup{stack: m.Dropped.In.StackRef, entry: m.Entry, fix: m.Fix, cause: m.Cause}
		if m.Cause == moves.OtherType {
			k.resource = m.Dropped.String()
		}
		if _, known := groups[k]; !known {
			groups[k] = len(d.nearMisses)
			d.nearMisses = append(d.nearMisses, missedResources{stateless: n >= len(stateful)})
		}
		group := &d.nearMisses[groups[k]]
		if n >= len(stateful) {
			recreated.mark(m.Dropped.In.StackRef, m.Dropped.Resource, m.Created.Resource)
		}
		group.misses = append(group.misses, m)
	}
	return nil
}

// missedResources are the near misses of a missGroup, with those of stateful resources first.
type missedResources struct {
	misses []moves.NearMiss
	// stateless is true if none of the resources is stateful.
	stateless bool
}

func (d *deployment) checkNearMisses() diag.Diagnostics {
	return collections.Map(d.nearMisses, d.describeMiss)
}

// describeMiss returns the diagnostic for the resources that an entry misses for one reason.
func (d *deployment) describeMiss(group missedResources) diag.Diagnostic {
	m := group.misses[0]
	var names []string
	for _, one := range group.misses {
		names = append(names, one.Dropped.At.String())
	}
	found := diag.Diagnostic{
		Severity: diag.Warning, Stack: m.Dropped.Stack, LogicalID: m.Dropped.LogicalID, Origin: construct.NewOrigin(m.Dropped.Path, ""),
		Summary: "the deploy drops " + texts.FirstFew(names, maxNamedMoves) + ", because the entry " + m.Entry.String() + " does not apply",
	}.WithNext("If the resource should move, correct the entry in ", moves.FileName, ", or run ", diag.Slipway("refactor").Flags("--write"), ".")
	if group.stateless {
		found.Summary = "the deploy recreates " + texts.FirstFew(names, maxNamedMoves) + ", because the entry " + m.Entry.String() + " does not apply"
	}
	// Within one stack, the only boundary is a * that no longer applies to it.
	if m.Created != nil && (m.Cause != moves.Boundary || (m.Entry.HasWildcard() && m.Created.In.StackRef == m.Dropped.In.StackRef)) {
		found.Next = "To move the resource, add this line to " + moves.FileName + ": " + m.Fix.Line() + "."
	}
	switch m.Cause {
	case moves.NoTarget:
		found.Detail = "the deploy creates no stateful resource at " + m.Target.String()
	case moves.Boundary:
		found.Detail = "an entry can't move a resource into or out of a Stage, a group or a preview, and its * no longer applies to a stack that was deployed without its target"
	case moves.OtherStack:
		found.Detail = "the entry is for stack " + m.Stack + ", and not for " + m.Dropped.In.Name
	case moves.UnknownStack:
		found.Detail = "the entry names stack " + m.Stack + ", which is not in the app"
	case moves.OtherType:
		found.Detail = "a move can't change the type from " + m.Dropped.Type + " to " + m.Created.Type
		found = found.WithNext(d.adviseImport(m))
	}
	if m.Refuses() && !group.stateless && !d.req.Options.ForceStatefulRecreation {
		found.Severity = diag.Error
		found.Code = "move_missed"
		found.Next += " To start with a new, empty resource, pass --force-stateful-recreation."
	}
	return found
}

// adviseImport says how a resource gets another type without being recreated.
func (d *deployment) adviseImport(m moves.NearMiss) diag.Text {
	id := "ID"
	for _, p := range withNested(d.plans) {
		if p.View.Stack != m.Dropped.Stack || p.View.Account != m.Dropped.In.Account || p.View.Region != m.Dropped.In.Region {
			continue
		}
		if r := workingstate.Entry(p.current, m.Dropped.LogicalID); r != nil {
			id = r.PhysicalID
		}
	}
	from := addrs.StackRef{Account: m.Dropped.In.Account, Region: m.Dropped.In.Region, Name: m.Dropped.Stack}
	to := addrs.StackRef{Account: m.Created.In.Account, Region: m.Created.In.Region, Name: m.Created.Stack}
	return diag.Say("If both types can manage the resource, as those of Table and TableV2 can, release it with ",
		addrs.RemoveCommand(from, m.Dropped.LogicalID),
		". Then run ", tasks.ImportCommand(to, tasks.Finding{LogicalID: m.Created.LogicalID, PhysicalID: id}), ".")
}

// predecessor is a deployed stack whose place a new one seems to take.
type predecessor struct {
	moves.Predecessor
	of *Stack
	// unread is set if its state could not be read.
	unread error
}

// findPredecessors sets StackView.Predecessor. It reads nothing unless a new stack gets a stateful resource.
func (d *deployment) findPredecessors(ctx context.Context) error {
	if !d.mayMiss() || !slices.ContainsFunc(d.plans, func(p *Stack) bool { return p.isNew }) {
		return nil
	}
	planned := d.plansByStack()
	near := moves.NewNear(d.req.Moves.Entries, d.appStacks())
	stored := newStoredMoves(d.States)
	seen := map[addrs.StackRef]bool{}
	_, created := d.statefulChanges()
	for _, c := range created {
		p := planned[c.In.StackRef]
		if !p.isNew || seen[p.ref()] {
			continue
		}
		seen[p.ref()] = true
		for _, candidate := range near.Predecessors(c.In) {
			if planned[candidate.StackRef] != nil {
				continue // Its own plan shows what it drops.
			}
			s, err := stored.state(ctx, candidate.StackRef)
			if err != nil && awscall.Code(err) != "AccessDenied" {
				return err
			}
			kept := addressSet(d.req.Moves.Stateful[candidate.String()])
			hasData := slices.ContainsFunc(s.list, func(r moves.Resource) bool {
				return !kept[r.String()] && planrisk.IsStateful(r.Type) && !resourcetype.IsStack(r.Type) && s.risksData(r)
			})
			if hasData || err != nil {
				d.predecessors = append(d.predecessors, predecessor{Predecessor: candidate, of: p, unread: err})
			}
			if hasData {
				p.View.Predecessor = candidate.Name
				break
			}
		}
	}
	return nil
}

func (d *deployment) warnOfPredecessors() (diags diag.Diagnostics) {
	for _, found := range d.predecessors {
		warning := diag.Diagnostic{
			Severity: diag.Warning, Stack: found.of.View.Stack,
			Summary: "the new stack starts with empty resources, while stack " + found.Name + " has stateful ones",
			Detail:  "the entry " + found.Entry.String() + " applies only to the stacks that it names",
		}.WithNext("To move the resources, add this line to ", moves.FileName, ": ", found.Fix.Line(),
			". Or run ", diag.Slipway("refactor").Flags("--write").Option("--additional-stack-name", found.Name), ".")
		if found.unread != nil {
			warning.Summary = "it is not known whether the new stack takes the place of stack " + found.Name
			warning.Detail = found.unread.Error()
			warning.Next = "Allow s3:GetObject for that object."
		}
		diags = append(diags, warning)
	}
	return diags
}
