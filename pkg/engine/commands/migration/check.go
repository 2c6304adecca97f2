package migration

import (
	"context"
	"slices"
	"strings"
	"sync"

	"github.com/slipway-cdk/slipway/pkg/aws/cfn"
	"github.com/slipway-cdk/slipway/pkg/engine/commands/draft"
	"github.com/slipway-cdk/slipway/pkg/engine/commands/imports"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/task"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// Check drafts the migration of the session's only stack, and compares the draft with CloudFormation and the live resources. It only reads
// from AWS. It goes on where a migration would stop, and reports every problem as a finding. conclusive is false if another attempt
// may find more, for example because a request was throttled.
func Check(ctx context.Context, s *task.Session) (_ tasks.CheckedStack, conclusive bool) {
	st := s.Blank(s.Request.Stacks[0])
	c := newChecker(s, st)
	old, err := draft.CloudFormation(st.Context(ctx), s).Stack(st.Context(ctx), st.Name)
	switch {
	case err != nil:
	case old == nil:
		err = st.Refusal("stack_not_found", "", "CloudFormation has no stack "+st.Name+" in "+st.Region,
			"Check the name, --region and --profile. If it is a Stage, pass "+texts.ForShell(st.Name+"-*")+".")
	case old.Parent != "":
		err = st.Refusal("stack_is_nested", "", old.Name+" is nested in "+cfn.Name(old.Parent), "Check the outermost stack.")
	case hasReceiverTag(old):
		err = st.Refusal("stack_exists", "", old.Name+" is the signal receiver of a stack that Slipway manages", "There is nothing to migrate.")
	default:
		_, err = c.examine(st.Context(ctx), st, old)
	}
	c.failed(nil, "", err)
	c.report.Verdict = tasks.VerdictOf(c.report.Findings)
	return c.report, c.transient == nil && c.throttled == nil
}

// checker drafts the migration of one stack and its nested stacks, and collects the findings about it.
type checker struct {
	deployed
	// migrating is true for the migration and its dry run, and false for the check.
	migrating bool
	// acceptsUpdates is true if the first deploy may send an Update to any handler whose response is unknown.
	acceptsUpdates bool
	// lacksParameters is true if the value of a NoEcho parameter is missing, as it is for the check.
	lacksParameters bool
	// recovered and live have the attributes and the resources that earlier drafts have found.
	recovered map[address]recoveredAttribute
	live      map[address]*provider.Snapshot
	// searches has the search for each resource that has a provider. mu guards it while prepare runs concurrently.
	searches map[*draft.Resource]*imports.Search
	mu       sync.Mutex

	report tasks.CheckedStack
	seen   map[diag.Key]bool
	// blockers, warnings and notes have the findings as the migration reports them.
	blockers, warnings, notes diag.Diagnostics
	// differences has the kind of each warning about two values.
	differences map[diag.Key]string
	// transient is the first error that a retry may resolve.
	transient error
	// throttled is the first throttling error of a request that the check can do without.
	throttled error
}

func newChecker(s *task.Session, st *task.Stack) *checker {
	return &checker{
		deployed: deployed{Adopter: imports.NewAdopter(s), stacks: map[string]*cfn.Stack{}, ids: map[string]map[string]string{}, reliedOn: map[string]bool{}},
		report:   tasks.NewCheckedStack(st.StackRef),
		seen:     map[diag.Key]bool{},

		differences: map[diag.Key]string{},
		recovered:   map[address]recoveredAttribute{},
		live:        map[address]*provider.Snapshot{},
		searches:    map[*draft.Resource]*imports.Search{},
	}
}

// examine drafts the state of a stack from the CloudFormation stack old, and collects the findings. It drafts the stack again as
// long as that recovers attributes, and keeps the findings of the last draft.
func (c *checker) examine(ctx context.Context, st *task.Stack, old *cfn.Stack) (*draft.Stack, error) {
	c.cfn = draft.CloudFormation(ctx, c.Session)
	c.stacks[st.Name] = old
	notes := c.Session.TakeNotes()
	for {
		c.add(tasks.FoundBehavior, nil, notes)
		c.checkSettings(st, old)
		root, err := (&draft.Builder{Session: c.Session, Deployed: c.source, Prepare: c.prepare, Claim: c.claim}).Stack(ctx, st)
		if err != nil {
			return nil, err
		}
		root.Requested.Passed = nil
		if !c.recoverAttributes(ctx, root) || c.transient != nil {
			c.review(ctx, root)
			return root, nil
		}
		c.restart(root)
	}
}

// restart drops the findings of a draft. It keeps the live resources whose properties were all known, so that they are not read again.
func (c *checker) restart(root *draft.Stack) {
	for _, d := range root.Family() {
		for id, want := range d.Wanted {
			if intrinsic.HasUnknown(want.Plaintext) == nil {
				c.live[address{d.Name, id}] = want.Live
			}
		}
	}
	clear(c.seen)
	clear(c.searches)
	c.report.Findings = []tasks.CheckFinding{}
	c.blockers = nil
	c.warnings = nil
	c.notes = nil
}

// checkHooks reports the CloudFormation Hooks that check the stack today. An account whose Hooks can't be listed gets a note.
func (c *checker) checkHooks(ctx context.Context, root *draft.Stack) {
	names, err := c.cfn.Hooks(ctx)
	c.noteThrottling(err)

	switch {
	case err != nil:
		c.add(tasks.FoundNote, nil, diag.Diagnostics{{
			Code: "hooks_unchecked", Stack: root.Name, Summary: "Slipway can't check whether CloudFormation Hooks apply to the stack",
			Detail: diag.From(err)[0].Error(), Next: "Allow cloudformation:ListTypes to have them listed.",
		}})
	case len(names) > 0:
		c.add(tasks.FoundBehavior, nil, root.Refusal("setting_not_migrated", "",
			"these CloudFormation Hooks will no longer check the stack: "+strings.Join(names, ", "), cfn.HookAdvice))
	}
}

// checkSettings reports the settings of the CloudFormation stack that block a migration or end with it.
func (c *checker) checkSettings(st *task.Stack, old *cfn.Stack) {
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
			diag.Slipway("rehearse"), " checks the permissions of the role that it uses."))
	}
}

// source implements draft.Builder.Deployed.
func (c *checker) source(ctx context.Context, d *draft.Stack) (resolved map[string]string, err error) {
	missing, err := c.load(ctx, d)
	if err != nil {
		return nil, err
	}
	c.warnStackPolicy(ctx, d)
	c.add(tasks.FoundBehavior, d, c.Session.TakeNotes())
	inUse, err := c.exportsInUse(ctx, d)
	c.add(tasks.FoundStep, d, inUse)
	c.failed(d, "", err)
	for _, name := range missing {
		c.add(tasks.FoundStep, d, diag.From(valueNeeded(d.Stack, name)))
	}
	if len(missing) > 0 {
		c.lacksParameters = true
		d.Requested.Passed = &request.Passed{Unknown: missing} // They are evaluated like the secrets that a parent passes.
	}
	return c.stacks[d.Name].Resolved, nil
}

// claim implements draft.Builder.Claim. A resource that can't be read keeps CloudFormation's ID, so that its dependents can still be checked.
func (c *checker) claim(ctx context.Context, d *draft.Stack, want *draft.Resource) (*state.Resource, error) {
	var r *state.Resource
	if want.LiveErr == nil {
		// A migration has the values of NoEcho parameters.
		unknown := c.unknownProperties(want)
		want.Unknown = slices.DeleteFunc(want.Unknown, func(name string) bool { return !slices.Contains(unknown, name) })
		r, want.LiveErr = c.searches[want].Entry(want.Live)
		c.add(tasks.FoundBehavior, d, c.Session.TakeNotes())
	}
	if want.LiveErr == nil {
		want.Redacted = r.ObservedProperties
		c.searches[want].LeaveDrift(r, want.Live)
		want.LiveErr = c.completeAttributes(ctx, d, want, r)
	}
	if want.LiveErr == nil {
		c.checkAttributes(d, want, r)
		return r, nil
	}
	c.failed(d, want.LogicalID, want.LiveErr)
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

func setUnknown(r *state.Resource, id, attribute string) {
	r.Attributes = collections.Merge(r.Attributes, map[string]any{attribute: intrinsic.Unknown{Refs: []string{id + "." + attribute}}})
}
