package planner

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state/crossstack"
)

// OtherAccounts returns for each planned stack the stacks of other accounts that may read its outputs. They are known from the app, from
// the sidecars of the deployment's stacks, and from the stack's earlier deploys.
func OtherAccounts(req request.Request, plans []*Stack) resolver.OtherAccounts {
	readers := resolver.OtherAccounts{}
	add := func(producer, reader addrs.StackRef) { readers[producer] = append(readers[producer], reader) }
	for _, link := range req.Links {
		if link.Reader.Account != link.Source.Account {
			add(link.Source, link.Reader)
		}
	}
	for _, root := range plans {
		for _, reader := range root.otherAccounts {
			add(root.ref(), reader)
		}
		for _, p := range withNested([]*Stack{root}) {
			for _, v := range slices.Concat(p.imported, p.file.Facts.FromStacks().Values) {
				if o, _ := crossstack.ParseOutput(v.Name); o.Account != "" {
					add(addrs.StackRef{Account: o.Account, Region: o.Region, Name: o.Stack}, root.ref())
				}
			}
		}
	}
	for producer, list := range readers {
		readers[producer] = slices.Compact(slices.SortedFunc(slices.Values(list), stackgroup.Compare))
	}
	return readers
}

// noteReaders stores the result of the deployment's search in the forecast. Most outputs are only for people, so a stack's own run does not
// read all states again for an output without readers.
func (p *Stack) noteReaders(users []resolver.ExportUser) {
	p.hasReaders = len(users) > 0
	read := collections.Set(collections.Map(users, func(u resolver.ExportUser) string { return u.Name }))
	for i, e := range p.Forecast.Exports {
		p.Forecast.Exports[i].NoReaders = crossstack.IsWeak(e.Name) && len(e.Deletions) > 0 && !read[e.Name]
	}
}

// outdated returns the users that may have a value which the export or output no longer has after the deploy.
func outdated(users []resolver.ExportUser) []resolver.ExportUser {
	return slices.DeleteFunc(slices.Clone(users), func(u resolver.ExportUser) bool { return !u.Outdated })
}

// readStack is a plan with the readers of its family's exports and outputs.
type readStack struct {
	*Stack
	users []resolver.ExportUser
	// undecided are the users outside the deployment for which only the deploy can tell whether their value changes.
	undecided []resolver.ExportUser
}

func (p readStack) warnOfUndecided() diag.Diagnostics {
	return collections.Map(p.undecided, func(u resolver.ExportUser) diag.Diagnostic { return undecidedReader(p.ref(), u.Reader) })
}

func undecidedReader(producer addrs.StackRef, r resolver.Reader) diag.Diagnostic {
	d := diag.Diagnostic{
		Severity: diag.Warning, Code: codes.ExportInUse, Stack: producer.Name, Path: "Outputs", Summary: "the value of the export " + r.Name + " may change, and it is imported",
		Detail: "stack " + r.Label(producer) + " would keep the old value, and the resources behind it would not be deleted yet",
		Next:   "Deploy that stack together with this one.",
	}
	if output, weak := crossstack.ParseOutput(r.Name); weak {
		d.Code = "output_in_use"
		d.Summary = "the value of the output " + output.Name + " may change, and another stack reads it"
	}
	return d
}

// leaveToReaders takes the deletions that wait for readers out of the plan that is shown, and warns of each. A retained store leaves
// the state at once, so only its release from the cleanup list waits.
func (p *Stack) leaveToReaders(users []resolver.ExportUser) (warnings diag.Diagnostics) {
	var postponed []diff.Change
	p.View.Changes = slices.DeleteFunc(p.View.Changes, func(c diff.Change) bool {
		var stacks []string
		how := "reads an output of"
		waits := mayDelete(c) || (releasesStore(c) && (p.View.Nested == nil || !p.View.Nested.Gone))
		for _, user := range users {
			if !waits || !user.Export.Protects(crossstack.Path(p.View.Stack, c.LogicalID)) || (user.Weak() && p.deletesFirst(c)) {
				continue
			}
			stacks = append(stacks, user.Label(p.ref()))
			if !user.Weak() {
				how = "imports from"
			}
		}
		if len(stacks) == 0 {
			return false
		}
		warning := diag.Diagnostic{
			Severity: diag.Warning, Code: "delete_postponed", Stack: p.View.Stack, LogicalID: c.LogicalID, Origin: c.Origin, Summary: p.nameOf(c) + " is not deleted yet",
			Detail: "stack " + strings.Join(collections.SortUnique(stacks), " or ") + " " + how + " this stack and may still use it",
			Next:   "Deploy that stack together with this one.",
		}
		if !mayDelete(c) {
			warning.Summary = "the stack still tracks the retained " + p.physicalID(c)
			warnings = append(warnings, warning)
			return c.Leftover != ""
		}
		warnings = append(warnings, warning)
		postponed = append(postponed, c)
		if c.Action == diff.ActionDelete {
			p.awaitingReaders = append(p.awaitingReaders, c)
		}
		return c.Action == diff.ActionDelete
	})
	return append(warnings, p.leaveEmptiers(postponed)...)
}

// warnOfEarlyDeletes names the weak readers of the resources whose deletion can't wait for them.
func (p readStack) warnOfEarlyDeletes() (warnings diag.Diagnostics) {
	for _, c := range p.View.Changes {
		var stacks []string
		for _, user := range p.users {
			if user.Weak() && mayDelete(c) && crossstack.ComesFrom(user.Export, crossstack.Path(p.View.Stack, c.LogicalID)) && p.deletesFirst(c) {
				stacks = append(stacks, user.Label(p.ref()))
			}
		}
		if len(stacks) > 0 {
			warnings = append(warnings, diag.Diagnostic{
				Severity: diag.Warning, Code: "output_in_use", Stack: p.View.Stack, LogicalID: c.LogicalID, Origin: c.Origin,
				Summary: "the deletion of " + p.nameOf(c) + " can't wait for stack " + strings.Join(collections.SortUnique(stacks), " or ") + ", which may use it",
				Detail:  "it has to be deleted before its replacement is created, and Fn::GetStackOutput does not prevent that",
				Next:    "Deploy that stack together with this one, or right after it.",
			})
		}
	}
	return warnings
}

// deletesFirst reports whether a change deletes a resource before the cleanup, so that the deletion can't be postponed.
func (p *Stack) deletesFirst(c diff.Change) bool {
	if p.View.Nested != nil && p.View.Nested.Gone {
		return false // The whole stack is deleted in the cleanup of its parent.
	}
	return c.DeleteFirst || slices.ContainsFunc(p.file.Plan.Operations, func(op plan.Operation) bool {
		return op.LogicalID == c.LogicalID && op.Action == plan.ActionDelete && !isCleanup(op) && op.PhysicalID == p.physicalID(c)
	})
}

// nameOf names the existing resource that a change concerns.
func (p *Stack) nameOf(c diff.Change) string {
	if c.Leftover != "" {
		return "the replaced " + c.Leftover
	}
	return p.physicalID(c)
}
