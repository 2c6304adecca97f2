package migrate

import (
	"context"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/aws/cfn"
	"github.com/slipway-cdk/slipway/internal/core/tasks"
	"github.com/slipway-cdk/slipway/internal/util/collections"
	"github.com/slipway-cdk/slipway/internal/util/texts"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/intrinsic"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/run/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/internal/statecmd"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Check drafts the migration of the session's only stack, and compares the draft with CloudFormation and the live resources. It only reads
// from AWS. It goes on where a migration would stop, and reports every problem as a finding.
func Check(ctx context.Context, s *statecmd.Session) tasks.CheckedStack {
	st := s.Blank(s.Request.Stacks[0])
	c := &checker{
		report: tasks.CheckedStack{Stack: st.Name, Resources: []tasks.CheckedResource{}, Findings: []tasks.CheckFinding{}},
		seen:   map[diag.Diagnostic]bool{},
	}
	c.failed(nil, "", c.run(st.Context(ctx), s, st))
	c.report.Verdict = tasks.VerdictOf(c.report.Findings)
	return c.report
}

// checker collects the findings about one stack and its nested stacks.
type checker struct {
	deployed
	report tasks.CheckedStack
	seen   map[diag.Diagnostic]bool
}

func (c *checker) run(ctx context.Context, s *statecmd.Session, st *statecmd.Stack) error {
	service := cloudFormation(ctx, s)
	old, err := service.Stack(ctx, st.Name)
	switch {
	case err != nil:
		return err
	case old == nil:
		return st.Refusal("stack_not_found", "", "CloudFormation has no stack "+st.Name+" in "+st.Region, "Check the name, --region and --profile.")
	case old.Parent != "":
		return st.Refusal("stack_is_nested", "", old.Name+" is nested in "+cfn.Name(old.Parent), "Check the outermost stack.")
	}
	c.deployed = newDeployed(s, service, st.Name, old)
	c.checkSettings(st, old)
	root, err := (&drafter{Session: s, Deployed: c.source, Prepare: c.prepare, Claim: c.claim}).Stack(ctx, st)
	if err != nil {
		return err
	}
	root.Requested.Passed = nil
	attached := attachments(root.Family())
	for _, d := range root.Family() {
		if d.Template == nil {
			c.add(tasks.FoundUnchecked, d, d.Refusal("secret_missing", "",
				"stack "+d.Name+" can't be evaluated without the value of a NoEcho parameter or a custom resource",
				"`slipway migrate --dry-run` takes --parameters."))
			continue
		}
		c.compareResources(d, attached)
		c.compareOutputs(d)
		for _, problem := range s.Planner.Foresee(d.Requested, d.Facts, d.Places, d.Input) {
			kind := tasks.FoundBehavior
			if problem.Severity == diag.Error {
				kind = tasks.FoundRefusal
			}
			c.add(kind, d, diag.Diagnostics{problem})
		}
	}
	return nil
}

// checkSettings reports the settings of the CloudFormation stack that block a migration or end with it.
func (c *checker) checkSettings(st *statecmd.Stack, old *cfn.Stack) {
	if old.Protected {
		c.add(tasks.FoundStep, nil, protected(st, old))
	}
	if len(old.Topics) > 0 {
		c.add(tasks.FoundBehavior, nil, st.Refusal("setting_not_migrated", "", "the stack's notification topics will get no events",
			"Subscribe to the events of a control plane."))
	}
	if len(old.Alarms) > 0 {
		c.add(tasks.FoundBehavior, nil, st.Refusal("setting_not_migrated", "", "the stack's rollback triggers will not be watched",
			"Watch the alarms in the bake step of a rollout."))
	}
	if old.Role != "" {
		c.add(tasks.FoundBehavior, nil, st.Refusal("setting_not_migrated", "", "Slipway does not deploy with the service role "+old.Role,
			"`slipway rehearse` checks the permissions of the role that it uses."))
	}
}

// source implements drafter.Deployed.
func (c *checker) source(ctx context.Context, d *stackDraft) (resolved map[string]string, err error) {
	missing, err := c.load(ctx, d)
	if err != nil {
		return nil, err
	}
	c.add(tasks.FoundBehavior, d, c.session.TakeNotes())
	inUse, err := c.exportsInUse(ctx, d)
	c.add(tasks.FoundStep, d, inUse)
	c.failed(d, "", err)
	for _, name := range missing {
		c.add(tasks.FoundStep, d, diag.From(valueNeeded(d.Stack, name)))
	}
	if len(missing) > 0 {
		d.Requested.Passed = &request.Passed{Unknown: missing} // They are evaluated like the secrets that a parent passes.
	}
	return c.stacks[d.Name].Resolved, nil
}

// claim implements drafter.Claim. A resource that can't be read keeps CloudFormation's ID, so that its dependents can still be checked.
func (c *checker) claim(_ context.Context, d *stackDraft, want *wantedResource) (*state.Resource, error) {
	at := &want.Located
	var r *state.Resource
	if at.err == nil {
		// A migration has the values of NoEcho parameters. It lacks only the attributes of custom resources.
		want.Unknown = slices.DeleteFunc(want.Unknown, func(name string) bool { return !readsCustom(d, want.Plaintext[name]) })
		r, at.err = at.search.entry(at.live)
		c.add(tasks.FoundBehavior, d, c.session.TakeNotes())
	}
	if at.err == nil {
		c.checkAttributes(d, want, r)
		return r, nil
	}
	c.failed(d, want.LogicalID, at.err)
	r = new(want.Record)
	r.PhysicalID = c.ids[d.Name][want.LogicalID]
	for _, name := range want.Read {
		setUnknown(r, want.LogicalID, name)
	}
	if _, known := intrinsic.Ref(d.Input.Scope, diff.Readable(r)); !known {
		return nil, nil
	}
	return r, nil
}

// readsCustom reports whether a value is unknown because it comes from a custom resource of the stack.
func readsCustom(d *stackDraft, v any) bool {
	return slices.ContainsFunc(intrinsic.HasUnknown(v), func(ref string) bool {
		id, _, _ := strings.Cut(ref, ".")
		return d.Wanted[id] != nil && provider.IsCustom(d.Wanted[id].Type)
	})
}

func setUnknown(r *state.Resource, id, attribute string) {
	r.Attributes = collections.Merge(r.Attributes, map[string]any{attribute: intrinsic.Unknown{Refs: []string{id + "." + attribute}}})
}

// failed reports an error, if there is one. A denied or transient one says nothing about the migration. d may be nil, and id empty.
func (c *checker) failed(d *stackDraft, id string, err error) {
	_, transient := runstore.AsDiagnostics(err)
	unsure := transient != nil
	if id != "" {
		// A resource may not have been found only because a part of its identifier is unknown.
		at := d.Wanted[id].Located
		unsure = unsure || at.search != nil && at.live == nil && (at.search.denied || slices.ContainsFunc(d.Wanted[id].Unknown, at.search.createOnly))
	}
	for _, problem := range diag.From(err) {
		kind := tasks.FoundRefusal
		if unsure || strings.Contains(problem.Detail, "AccessDenied") {
			kind = tasks.FoundUnchecked
			problem.Next = ""
		}
		if id != "" {
			problem.Stack = d.Name
			problem.LogicalID = id
		}
		c.add(kind, d, diag.Diagnostics{problem})
	}
}

// add reports diagnostics as findings of one kind, each once. d may be nil.
func (c *checker) add(kind string, d *stackDraft, problems diag.Diagnostics) {
	for _, p := range problems {
		if c.seen[p] {
			continue
		}
		c.seen[p] = true
		f := tasks.CheckFinding{Kind: kind, Path: p.Path, Summary: texts.JoinNonEmpty(": ", p.Summary, p.Detail), Next: p.Next}
		f.Resource = strings.TrimSuffix(planner.ResourceAddress(p.Stack, p.LogicalID), "/")
		if d != nil && d.Wanted[p.LogicalID] != nil {
			f.Type = d.Wanted[p.LogicalID].Type
		}
		c.report.Findings = append(c.report.Findings, f)
	}
}
