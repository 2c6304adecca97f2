package planner

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/observer"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/construct"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/drift"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/crossstack"
	"github.com/slipway-cdk/slipway/pkg/state/driftrecord"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// --on-drift extends the reads of a plan to all resources of its stacks. A revert is an update in the plan, so nothing is written before
// the approval.

const (
	// driftTimeout is how long a plan waits for the check of all resources. The rest is then unchecked.
	driftTimeout = 8 * time.Minute
	// driftConcurrency is how many resources of a stack are read at once, and how many stacks.
	driftConcurrency = 8
)

// driftCheck has what a deployment has found in its stacks and their nested stacks. It is nil without --on-drift.
type driftCheck []*checkedStack

// checkedStack is a deployed stack. stack is the outermost stack of its family, and plan is nil if its parent can't be compared.
type checkedStack struct {
	ref   addrs.StackRef
	stack request.Stack
	plan  *Stack
	// seen has the resources in the order of their logical IDs, without the drift that the app has taken over.
	seen []observer.Observation
	// events has an event for each drifted resource, whatever the app says.
	events []runlog.Event
	// reading is the same for the record of drift.
	reading driftrecord.Reading
	// busy is true if another run may have changed the resources.
	busy bool
	// ignoredTags has the saved and the new lists of the stack and of the stacks around it.
	ignoredTags []string
}

// checkDrift is the revision for --on-drift. It comes last, so the stacks are final. The next round plans the reverts.
func (d *deployment) checkDrift(ctx context.Context) (bool, error) {
	o := d.req.Options
	if o.OnDrift == "" || d.checkedDrift || d.at.command != runlog.CommandDeploy || d.diags.HasErrors() {
		return false, nil
	}
	d.checkedDrift = true
	var err error
	if !trustsPlanRun(d.req) {
		err = d.observeStacks(ctx)
	} else if o.OnDrift == request.RevertDrift {
		err = d.takeLiveOfPlanRun(ctx)
	}
	for _, c := range d.drift {
		if reverts := c.reverts(); o.OnDrift == request.RevertDrift && len(reverts) > 0 {
			d.live[runstore.StackID(c.ref)] = crossstack.Live{Reverts: reverts}
		}
	}
	if err != nil || !slices.ContainsFunc(slices.Collect(maps.Values(d.live)), func(l crossstack.Live) bool { return len(l.Reverts) > 0 }) {
		return false, err
	}
	d.forgetPrediction()
	return true, nil
}

func (d *deployment) observeStacks(ctx context.Context) error {
	plans := map[addrs.StackRef]*Stack{}
	for _, p := range withNested(d.plans) {
		plans[p.ref()] = p
	}
	reading, cancel := context.WithTimeout(ctx, driftTimeout)
	defer cancel()
	attachments := d.attachments()
	families := make([]driftCheck, deployedCount(d.req.Stacks))
	var readers errgroup.Group
	readers.SetLimit(driftConcurrency)
	for i, s := range d.req.Stacks[:len(families)] {
		if d.plans[i].isNew || d.plans[i].Occupant != "" {
			continue
		}
		readers.Go(func() error {
			inherited := map[addrs.StackRef][]string{}
			for queue := []addrs.StackRef{s.StackRef}; len(queue) > 0; queue = queue[1:] {
				c := &checkedStack{ref: queue[0], stack: s, plan: plans[queue[0]]}
				ws, err := workingstate.Load(ctx, d.States.Of(c.address()))
				if err != nil {
					return err
				}
				if ws.Persisted == nil {
					continue
				}
				c.ignoredTags = slices.Concat(inherited[c.ref], ws.IgnoredTags(), c.newIgnoredTags())
				d.observeStack(s.Acting(reading, d.req.RunID), c, ws.Persisted, attachments)
				if err := d.checkBusy(ctx, c); err != nil {
					return err
				}
				families[i] = append(families[i], c)
				for _, id := range slices.Sorted(maps.Keys(ws.Persisted.Resources)) {
					if workingstate.IsNested(ws.Persisted.Resources[id]) {
						inner := nested.RefOf(c.ref, id)
						inherited[inner] = c.ignoredTags
						queue = append(queue, inner)
					}
				}
			}
			return nil
		})
	}
	err := readers.Wait()
	d.drift = append(driftCheck{}, slices.Concat(families...)...)
	return err
}

// newIgnoredTags returns the list that the deploy saves, if it differs from the saved one. The check must not revert a tag that the same
// deploy begins to ignore.
func (c *checkedStack) newIgnoredTags() []string {
	if c.plan == nil || c.plan.file.IgnoredTags == nil {
		return nil
	}
	return c.plan.file.IgnoredTags.To
}

func (c *checkedStack) address() addrs.StateAddress {
	return addrs.StateAddress{StackRef: c.ref, AccountPrefix: c.stack.AccountPrefix}
}

func (d *deployment) observeStack(ctx context.Context, c *checkedStack, rec *state.Record, attachments *observer.Attachments) {
	o := observer.Stack{
		StackRef: c.ref, Clock: d.Clock, Providers: d.Providers, Schemas: schema.Registered{}, Redactor: d.Sealing.RedactorFor, Attachments: attachments,
		IgnoredTags: c.ignoredTags,
	}
	_ = d.Facts.Schemas(d.req, c.ref, o.Schemas).Cover(ctx, slices.Collect(maps.Values(rec.Resources))) // The plan has the same warnings.
	all := observer.Subjects(rec, o.Schemas)
	c.seen = o.ObserveAll(ctx, all, slices.Sorted(maps.Keys(all)), driftConcurrency)
	c.reading = observer.ReadingOf(c.ref, rec, c.seen)
	for i := range c.seen {
		seen := &c.seen[i]
		if seen.Status == tasks.Modified || seen.Status == tasks.Deleted {
			c.events = append(c.events, runlog.Event{
				Type: runlog.Drifted, LogicalID: seen.LogicalID, ResourceType: seen.Type, PhysicalID: seen.PhysicalID, Action: seen.Status,
				Message: strings.Join(drift.Properties(seen.Differences), ", "), Origin: construct.NewOrigin(seen.Subject.ConstructPath(), ""),
			})
		}

		desired, declared := c.desired(seen.LogicalID)
		if declared {
			seen.Differences = seen.Subject.NotTakenOver(seen.Differences, desired)
		}
		if (seen.Status == tasks.Modified && len(seen.Differences) == 0) || (seen.Status == tasks.Deleted && c.removes(seen.LogicalID)) {
			seen.Status = ""
		}
	}
}

func (c *checkedStack) desired(id string) (properties map[string]any, declared bool) {
	if c.plan != nil {
		properties, declared = c.plan.wanted[id]
	}
	return properties, declared
}

// removes reports whether the plan takes a resource out of the stack.
func (c *checkedStack) removes(id string) bool {
	return c.plan != nil && slices.ContainsFunc(c.plan.View.Changes, func(change diff.Change) bool {
		return change.LogicalID == id && change.Action == diff.ActionDelete && change.Leftover == ""
	})
}

// checkBusy makes the findings of a stack unchecked if another run has its lock, because they may be that run's work.
func (d *deployment) checkBusy(ctx context.Context, c *checkedStack) error {
	if len(c.drifted()) == 0 {
		return nil
	}
	lock, err := d.States.Of(c.address()).ReadLock(ctx)
	if state.IsNotFound(err) {
		return nil
	}
	if holder, _ := layout.RunOfOwner(lock.Owner); err != nil || holder == d.req.RunID { // The deployment locks the stacks of its moves.
		return err
	}
	c.busy = true
	for i, seen := range c.seen {
		c.seen[i] = seen.Locked()
	}
	c.reading = observer.ReadingOf(c.ref, &state.Record{Resources: c.reading.Entries}, c.seen)
	return nil
}

func (c *checkedStack) drifted() []observer.Observation {
	return slices.DeleteFunc(slices.Clone(c.seen), func(o observer.Observation) bool { return o.Status != tasks.Modified && o.Status != tasks.Deleted })
}

// reverts returns the reverts of the resources that stay in the stack, by logical ID.
func (c *checkedStack) reverts() map[string]crossstack.Revert {
	reverts := map[string]crossstack.Revert{}
	for _, seen := range c.seen {
		if seen.Status == tasks.Modified && !c.removes(seen.LogicalID) {
			reverts[seen.LogicalID] = crossstack.Revert{Properties: drift.Properties(seen.Differences), Dependents: seen.Subject.Relevant(), IgnoredTags: c.ignoredTags}
		}
	}
	return reverts
}

// fill gives an update the live values that the check has read. It returns false if the check lacks the resource.
func (check driftCheck) fill(u *liveUpdate) bool {
	for _, c := range check {
		i, found := slices.BinarySearchFunc(c.seen, u.seen.LogicalID, func(o observer.Observation, id string) int { return strings.Compare(o.LogicalID, id) })
		if found && c.ref == u.plan.ref() && !c.busy && c.seen[i].PhysicalID == u.seen.Subject.PhysicalID {
			u.seen = c.seen[i]
			return true
		}
	}
	return false
}

// DriftFound is the result of --on-drift.
type DriftFound struct {
	// Report has live values, so it is only for the caller.
	Report tasks.DriftReport
	// Events say as much as those of `slipway drift`. They lack their run and their time.
	Events   []runlog.Event
	Readings []driftrecord.Reading
}

// found returns nil if nothing was checked.
func (check driftCheck) found() *DriftFound {
	if check == nil {
		return nil
	}

	report := tasks.DriftReport{Stacks: []tasks.DriftStack{}}
	var events []runlog.Event
	for _, c := range check {
		s := tasks.DriftStack{Stack: c.ref.Name, Account: c.ref.Account, Region: c.ref.Region, Resources: []tasks.Finding{}}
		for _, seen := range c.seen {
			seen.AddTo(&s)
		}
		report.Stacks = append(report.Stacks, s)
		if !c.busy {
			events = append(events, c.completeEvents()...)
		}
	}
	readings := collections.Map(check, func(c *checkedStack) driftrecord.Reading { return c.reading })
	return &DriftFound{Report: report.Masked(), Events: events, Readings: readings}
}

// completeEvents returns the events of a stack's check. A deployment checks again after a wait, so their IDs depend on the findings.
func (c *checkedStack) completeEvents() []runlog.Event {
	counts := runlog.Counts{Drifted: len(c.events)}
	for _, seen := range c.seen {
		if seen.Failed {
			counts.Skipped++
		}
	}
	summary := fmt.Sprintf("%d of %s drifted", counts.Drifted, texts.Plural(len(c.seen), "resource"))
	events := append(slices.Clone(c.events), runlog.Event{Type: runlog.DriftChecked, Counts: &counts, Message: summary})

	findings := []string{runstore.StackID(c.ref), fmt.Sprint(counts.Skipped)}
	for _, e := range events {
		findings = append(findings, e.LogicalID, e.Action, e.Message)
	}
	subject := "drift-" + runstore.Digest(findings...)[:12]
	for i := range events {
		e := &events[i]
		e.ID = runlog.EventID(0, subject, e.Type, i)
		e.Stack = c.ref.Name
		e.Account = c.ref.Account
		e.Region = c.ref.Region
	}
	return events
}

// planReverts turns the reverts that the deployment has decided on into updates.
func (c *comparison) planReverts(context.Context) error {
	reverts := c.req.Forecast.Live[runstore.StackID(c.stack.StackRef)].Reverts
	for _, id := range slices.Sorted(maps.Keys(reverts)) {
		was := workingstate.Entry(c.working.Persisted, id)
		if _, desired := c.result.Desired[id]; was == nil || !desired {
			continue
		}

		i := slices.IndexFunc(c.result.Changes, func(change diff.Change) bool { return change.LogicalID == id })
		if i < 0 {
			i = len(c.result.Changes)
			c.result.Unchanged--
			c.result.Changes = append(c.result.Changes, diff.Change{
				LogicalID: id, Type: was.ResourceType, Action: diff.ActionNone, DeletionPolicy: was.DeletionPolicy, UpdateReplacePolicy: was.UpdateReplacePolicy,
			})
		}

		change := &c.result.Changes[i]
		change.Revise(diff.RevertsDrift)
		if change.Action == diff.ActionUpdate || change.Speculative { // A speculative replacement may turn out to be unnecessary.
			change.Reverted = reverts[id].Properties
			c.plan.file.Reverts = collections.Merge(c.plan.file.Reverts, map[string]crossstack.Revert{id: reverts[id]})
		}
	}
	return nil
}

// driftSeverity returns the severity of drift that the deploy does not revert, and of a resource that could not be checked.
func (d *deployment) driftSeverity() diag.Severity {
	if d.req.Options.OnDrift == request.WarnOfDrift {
		return diag.Warning
	}
	return diag.Error
}

// checkNoDrift reports the drift that the deploy does not revert. It names no property and no value, because everybody who may see the run
// can read it.
func (d *deployment) checkNoDrift() diag.Diagnostics {
	var names []string
	var found tasks.DriftReport
	for _, c := range d.drift {
		stack := tasks.DriftStack{Stack: c.ref.Name, Account: c.ref.Account, Region: c.ref.Region}
		for _, seen := range c.drifted() {
			if seen.Status == tasks.Deleted || d.req.Options.OnDrift != request.RevertDrift {
				names = append(names, c.ref.Name+"/"+seen.LogicalID+" was "+seen.Status)
				stack.Resources = append(stack.Resources, seen.Finding)
			}
		}
		found.Stacks = append(found.Stacks, stack)
	}
	if len(names) == 0 {
		return nil
	}
	return diag.Diagnostics{{
		Severity: d.driftSeverity(), Summary: d.refusing() + fmt.Sprintf("there is drift in %d of the resources", len(names)), Detail: texts.FirstFew(names, 5),
	}}.WithNext(found.Advice())
}

// checkAllRead reports the resources of which it is not known whether they have drifted.
func (d *deployment) checkAllRead() diag.Diagnostics {
	var names []string
	for _, c := range d.drift {
		if c.busy {
			names = append(names, "another run has locked stack "+c.ref.Name)
			continue
		}
		for _, seen := range c.seen {
			if seen.Failed {
				names = append(names, c.ref.Name+"/"+seen.LogicalID+" could not be read")
			}
		}
	}
	if len(names) == 0 {
		return nil
	}
	next := "Run the command again, or with --on-drift warn."
	if d.driftSeverity() == diag.Warning {
		next = ""
	}
	return diag.Diagnostics{{
		Severity: d.driftSeverity(), Summary: d.refusing() + "it is not known whether there is drift", Detail: texts.FirstFew(names, 5), Next: next,
	}}
}

// refusing returns the start of the summary if a finding of the check ends a deploy.
func (d *deployment) refusing() string {
	if d.driftSeverity() == diag.Warning || d.at.displayed {
		return ""
	}
	return "nothing was deployed: "
}

// checkMayRevert refuses the reverts that the admission policy does not allow.
func (d *deployment) checkMayRevert() (diags diag.Diagnostics) {
	for i, s := range d.req.Stacks {
		if s.RevertDenied != nil && slices.ContainsFunc(withNested(d.plans[i:i+1]), func(p *Stack) bool { return p.View.RevertsDrift }) {
			diags = append(diags, *s.RevertDenied)
		}
	}
	return diags
}

// warnOfAcceptedValues names the properties that a revert does not return to the template's value.
func (d *deployment) warnOfAcceptedValues() (diags diag.Diagnostics) {
	for _, u := range d.updates {
		for _, name := range u.seen.Subject.AwayFromTemplate(u.plan.View.Changes[u.change].Reverted) {
			if !slices.Contains(u.write.Changed, name) {
				diags = append(diags, u.warning("the revert gives "+name+" its accepted value, which is not the template's", "",
					"To get another value, set it in AWS and run ", diag.Slipway("drift").Flags("--accept"), ".")...)
			}
		}
	}
	return diags
}
