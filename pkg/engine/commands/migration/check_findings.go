package migration

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/engine/commands/draft"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// review adds the findings that need the finished draft of a stack and its nested stacks. The check and the migration both call it, so
// a finding belongs here unless the walk over the resources has to find it.
func (c *checker) review(ctx context.Context, root *draft.Stack) {
	c.checkHooks(ctx, root)
	attached := attachments(root.Family())
	obstacles := wayBack(root)
	for _, d := range root.Family() {
		if d.Template == nil {
			c.add(tasks.FoundUnchecked, d, d.Refusal("secret_missing", "",
				"stack "+d.Name+" can't be evaluated without the value of a NoEcho parameter or a custom resource",
				diag.Slipway("migrate").Flags("--dry-run"), " takes --parameters."))
			continue
		}
		c.compareResources(d, attached)
		c.compareOutputs(d)
		c.checkUpdates(d)
		c.foresee(d, c.keepInit(d))
		c.add(tasks.FoundBehavior, d, slices.DeleteFunc(slices.Clone(obstacles), func(p diag.Diagnostic) bool { return p.Stack != d.Name }))
		c.listMoveOfAssets(root, d)
	}
}

// checkOwners refuses the resources that a stack of Slipway has already. The check has no state bucket, so only a migration calls it.
func (c *checker) checkOwners(ctx context.Context, root *draft.Stack) {
	for _, d := range root.Family() {
		for _, id := range slices.Sorted(maps.Keys(d.Added)) {
			if d.Nested[id] == nil && d.Wanted[id].LiveErr == nil {
				c.failed(d, id, c.Own(ctx, d, id, d.Added[id]))
			}
		}
	}
}

// noteThrottling remembers an error if it is throttling, so that a warning is not lost only because many stacks are read at once.
func (c *checker) noteThrottling(err error) {
	if awscall.Throttled(err) {
		c.throttled = cmp.Or(c.throttled, err)
	}
}

// foresee reports what a later deploy would refuse or warn of. initRead has the resources whose metadata cfn-init reads today, for which
// the warning is a certain failure.
func (c *checker) foresee(d *draft.Stack, initRead map[string]bool) {
	places := *d.Places
	places.Unmarked.Pseudo.StackName = c.stacks[d.Name].Name // A template may spell that name out.
	for _, problem := range c.Session.Planner.Foresee(d.Requested, d.Facts, &places, d.Input) {
		kind := tasks.FoundBehavior
		switch {
		case problem.Code == codeInitUnserved && (initRead[problem.LogicalID] || problem.Severity == diag.Error):
			kind = tasks.FoundRefusal
			problem.Severity = diag.Error // A create and an update then give the same finding.
			problem.Next += " Deploy that with cdk before you migrate."
		case problem.Severity == diag.Error:
			kind = tasks.FoundRefusal
		}
		c.add(kind, d, diag.Diagnostics{problem})
	}
}

// failed reports an error, if there is one. A denied or transient one says nothing about the migration. d may be nil, and id empty.
func (c *checker) failed(d *draft.Stack, id string, err error) {
	_, transient := runstore.AsDiagnostics(err)
	c.transient = cmp.Or(c.transient, transient)
	unsure := transient != nil
	if id != "" {
		// A resource may not have been found only because a part of its identifier is unknown.
		want := d.Wanted[id]
		if q := c.searches[want]; q != nil && want.Live == nil {
			unsure = unsure || q.Denied || slices.ContainsFunc(want.Unknown, q.CreateOnly)
		}
	}
	for _, problem := range diag.From(err) {
		kind := tasks.FoundRefusal
		if !c.migrating && (unsure || strings.Contains(problem.Detail, "AccessDenied")) {
			kind = tasks.FoundUnchecked
			problem = problem.WithNext()
		}
		if id != "" {
			problem.Stack = d.Name
			problem.LogicalID = id
		}
		c.add(kind, d, diag.Diagnostics{problem})
	}
}

// add reports diagnostics as findings of one kind, each once. d may be nil. The kind decides whether a finding stops the migration, and the
// diagnostic's severity does not.
func (c *checker) add(kind string, d *draft.Stack, problems diag.Diagnostics) {
	for _, p := range problems {
		if c.seen[p.Key()] {
			continue
		}
		c.seen[p.Key()] = true
		f := tasks.CheckFinding{Kind: kind, Path: p.Path, Summary: texts.JoinNonEmpty(": ", p.Summary, p.Detail), Next: p.Next}
		f.Advised = p.NextText().Advised
		f.Resource = strings.TrimSuffix(planner.ResourceAddress(p.Stack, p.LogicalID), "/")
		if d != nil && d.Wanted[p.LogicalID] != nil {
			f.Type = d.Wanted[p.LogicalID].Type
		}
		c.record(f, p)
	}
}

// differs reports a value that Slipway resolves differently. id is empty for an output or an export. The migration leaves out both
// values, because a run stores its diagnostics and a live value may be a secret.
func (c *checker) differs(d *draft.Stack, id string, f tasks.CheckFinding) {
	f.Resource = strings.TrimSuffix(planner.ResourceAddress(d.Name, id), "/")
	if id != "" {
		f.Type = d.Wanted[id].Type
	}
	p := diag.Diagnostic{Code: "migration_differs", Stack: d.Name, LogicalID: id, Path: f.Path, Summary: f.Summary}
	if f.Slipway != nil || f.Actual != nil {
		old := addrs.Outermost(d.StackRef)
		old.Name = c.stacks[old.Name].Name
		p = p.WithNext(diag.Slipway("migrate").Flags("--check").On(old), " shows both values.")
	}
	c.record(f, p)
}

// record keeps a finding in both of its forms: for the report of the check, and as a diagnostic of the migration.
func (c *checker) record(f tasks.CheckFinding, p diag.Diagnostic) {
	// A migration is certain to fail if the user has not taken a step to prepare it, or if it can't read a resource.
	if c.migrating && (f.Kind == tasks.FoundStep || f.Kind == tasks.FoundUnchecked) {
		f.Kind = tasks.FoundRefusal
	}
	c.report.Findings = append(c.report.Findings, f)
	p.Severity = diag.Warning
	switch {
	case tasks.VerdictOf([]tasks.CheckFinding{f}) == tasks.VerdictBlocked:
		p.Severity = diag.Error
		c.blockers = append(c.blockers, p)
	case f.Kind == tasks.FoundNote:
		c.notes = append(c.notes, p)
	default:
		c.warnings = append(c.warnings, p)
		if f.Slipway != nil || f.Actual != nil {
			c.differences[p.Key()] = f.Kind
		}
	}
}

// announce reports the findings to the caller of a migration, and returns an error if the verdict is "blocked". The notes come last,
// because a run keeps a limited number of warnings.
func (c *checker) announce(stack addrs.StackRef) error {
	if err := cmp.Or(c.transient, c.throttled); err != nil {
		return err
	}

	// The check needs the CloudFormation stack, which is about to be deleted.
	for i, p := range c.warnings {
		switch kind := c.differences[p.Key()]; {
		case kind == "" || c.Session.DryRun || len(c.blockers) > 0:
		case kind == tasks.FoundProperty:
			c.warnings[i] = c.warnings[i].WithNext("After the migration, ", diag.Slipway("drift").On(stack), " shows both values.")
		default:
			c.warnings[i] = c.warnings[i].WithNext()
		}
	}

	c.Session.Note(slices.Concat(c.warnings, c.notes)...)
	return c.blockers.Err()
}
