package statecmd

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/observer"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/task"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/plan/drift"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state/driftrecord"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const (
	// driftConcurrency is the number of resources that are reverted at the same time.
	driftConcurrency = 8
	// maxTurnTime is the time after which a turn leaves the remaining work to the next turn.
	maxTurnTime = 2 * time.Minute
	// maxAttempts limits the attempts of a request that may succeed later.
	maxAttempts = 5
)

// driftProgress is what a drift run saves between its turns.
type driftProgress struct {
	// Report is masked whenever it is saved. With --show-values, the task's file has the unmasked one, encrypted.
	Report tasks.DriftReport `json:"report"`
	// Cursors record how far each stack has been read. The key is the stack's account, region and name.
	Cursors map[string]*driftCursor `json:"places"`
	Reverts []*revert               `json:"reverts,omitempty"`
}

// driftCursor has a stack's index in the report, the ETag of the state that it is compared with, and the logical ID of the last resource
// that was read.
type driftCursor struct {
	Index int    `json:"index"`
	ETag  string `json:"etag"`
	After string `json:"after,omitempty"`
	Done  bool   `json:"done,omitempty"`
}

// driftCheck is one turn of a drift run.
type driftCheck struct {
	*task.Session
	driftProgress
	in          tasks.DriftInput
	began       time.Time
	attachments observer.Attachments
	// ignoredTags has the patterns that apply to each stack.
	ignoredTags map[addrs.StackRef][]string
	// readings has what the turn has read, and reverted has the resources whose drift it has then reverted.
	readings, reverted []driftrecord.Reading
}

// Drift detects drift. Depending on the run's command, it also accepts or reverts it. Package pkg/plan/drift decides what counts as
// drift.
func Drift(ctx context.Context, s *task.Session) error {
	c := &driftCheck{Session: s, began: s.Clock.Now(), driftProgress: driftProgress{Report: tasks.DriftReport{Stacks: []tasks.DriftStack{}}, Cursors: map[string]*driftCursor{}}}
	if err := cmp.Or(s.Input(&c.in), s.Memo(&c.driftProgress)); err != nil {
		return err
	}
	if sealed := s.SealedReport(); len(sealed) > 0 {
		c.driftProgress.Report = tasks.DriftReport{}
		if err := s.Unseal(ctx, sealed, &c.driftProgress.Report); err != nil {
			return err
		}
	}
	stacks, err := c.reachable(ctx)
	if err != nil {
		return err
	}
	c.ignoredTags = ignoredTagsOf(stacks)
	done, err := c.check(ctx, stacks)
	if err != nil {
		return err
	}
	c.record(ctx, c.readings)
	if done {
		err = c.revertAll(ctx)
	} else {
		s.Again(0)
	}
	concealed := c.conceal(ctx)
	s.Report = c.driftProgress.Report
	c.record(ctx, c.reverted)
	return cmp.Or(err, concealed)
}

// record adds readings to the known drift of their stacks.
func (c *driftCheck) record(ctx context.Context, readings []driftrecord.Reading) {
	err := driftrecord.Store{States: c.Planner.States}.Checked(ctx, c.Request.RunID, c.Clock.Now(), readings)
	c.Note(driftrecord.NotUpdated(err)...)
}

// inSync returns the reading of a resource that no longer differs from its baseline.
func inSync(st *task.Stack, logicalID string) driftrecord.Reading {
	return driftrecord.Reading{Stack: st.StackRef, Entries: st.Working.Record.Resources, Compared: map[string][]string{logicalID: nil}}
}

// conceal prepares the progress for a save. It masks the report, and encrypts the live text that the caller or a revert still needs.
func (c *driftCheck) conceal(ctx context.Context) error {
	whole := c.driftProgress.Report.WithoutSecrets()
	masked := whole.Masked()
	c.driftProgress.Report = masked
	if c.in.ShowValues && slices.ContainsFunc(masked.Stacks, func(s tasks.DriftStack) bool { return s.Masked }) {
		if err := c.SealReport(ctx, whole); err != nil {
			return err
		}
	}

	for _, r := range c.Reverts {
		if err := c.sealPrevious(ctx, r, masked.Stacks[r.Stack].Resources[r.Finding].Type); err != nil {
			return err
		}
	}
	return nil
}

// ignoredTagsOf returns the saved list of each stack, together with the lists of the stacks around it. A parent must precede its nested
// stacks.
func ignoredTagsOf(stacks []*task.Stack) map[addrs.StackRef][]string {
	all := map[addrs.StackRef][]string{}
	for _, st := range stacks {
		all[st.StackRef] = slices.Concat(all[st.StackRef], st.Working.IgnoredTags())
		for id, r := range st.Working.Record.Resources {
			if workingstate.IsNested(r) {
				all[st.NestedRef(id)] = all[st.StackRef]
			}
		}
	}
	return all
}

// reachable opens the stacks of the request and their nested stacks. A check of all stacks goes on without those of an account for which
// there are no credentials, and its result is PARTIAL.
func (c *driftCheck) reachable(ctx context.Context) ([]*task.Stack, error) {
	if !c.in.SkipAbsent {
		return c.Families(ctx, false)
	}

	problems, err := parallel.Map(c.Request.Stacks, func(s request.Stack) (*diag.Diagnostic, error) { return c.missingCredentials(ctx, s) })
	if err != nil {
		return nil, err
	}
	var refs []addrs.StackRef
	for i, requested := range c.Request.Stacks {
		if problems[i] == nil {
			refs = append(refs, requested.StackRef)
			continue
		}
		problem := *problems[i]
		problem.Stack = requested.Name
		problem.Summary = "stack " + requested.Name + " was not checked: " + problem.Summary
		c.Partial(problem)
	}

	stacks, err := c.OpenIntact(ctx, refs)
	if err != nil {
		return nil, err
	}
	return c.FamiliesOf(ctx, task.DeployedOf(stacks))
}

// missingCredentials returns the reason why the run can't call AWS for a stack, or nil if it can.
func (c *driftCheck) missingCredentials(ctx context.Context, s request.Stack) (*diag.Diagnostic, error) {
	if c.Planner.Roles == nil {
		return nil, nil
	}
	return c.Planner.Roles.Check(s.Acting(ctx, c.Request.RunID), s.Account)
}

// diagnostic returns a diagnostic about a stack. It includes the account if the run has stacks in several accounts.
func (c *driftCheck) diagnostic(st *task.Stack, code, id, summary, detail string, next ...any) diag.Diagnostic {
	d := diag.Diagnostic{Code: code, Stack: st.Name, LogicalID: id, Summary: summary, Detail: detail}.WithNext(next...)
	if slices.ContainsFunc(c.Request.Stacks, func(s request.Stack) bool { return s.Account != st.Account }) {
		d.Account = st.Account
	}
	return d
}

func (c *driftCheck) outOfTime() bool { return c.Clock.Now().Sub(c.began) > maxTurnTime }

// check continues to check the stacks until they are done or the turn runs out of time.
func (c *driftCheck) check(ctx context.Context, stacks []*task.Stack) (done bool, _ error) {
	batches := c.batches(ctx, stacks)
	if err := c.readAll(ctx, batches); err != nil {
		return false, err
	}

	for _, b := range batches {
		if b.unread.Load() > 0 {
			return false, nil
		}
		c.addBatch(b)
	}
	return true, nil
}

// addBatch adds the results of a batch to the report and the events.
func (c *driftCheck) addBatch(b *batch) {
	st := b.stack
	report := &c.driftProgress.Report
	key := runstore.StackID(st.StackRef)
	if c.Cursors[key] == nil {
		c.Cursors[key] = &driftCursor{Index: len(report.Stacks), ETag: b.etag}
		report.Stacks = append(report.Stacks, tasks.DriftStack{Stack: st.Name, Account: st.Account, Region: st.Region, Resources: []tasks.Finding{}})
	}
	at := c.Cursors[key]

	c.Note(b.notes...)
	if b.busy {
		c.Partial(c.diagnostic(st, "stack_busy", "", "another run has locked stack "+st.Name+", so its drift can't be checked", "",
			"Run the command again when that has ended."))
		for i, seen := range b.seen {
			b.seen[i] = seen.Locked()
		}
	}

	c.readings = append(c.readings, observer.ReadingOf(st.StackRef, st.Working.Record, b.seen))
	for i, seen := range b.seen {
		c.addResult(st, at.Index, seen)
		at.After = b.ids[i]
	}

	if b.endsStack {
		at.Done = true
		st.Emit(runlog.Event{Type: runlog.DriftChecked, Message: report.Stacks[at.Index].Summary()})
	}
}

// subjectsOf returns the subjects of a stack, with the schemas that their properties need. It changes only st.
func (c *driftCheck) subjectsOf(ctx context.Context, st *task.Stack) (_ map[string]drift.Subject, notes diag.Diagnostics) {
	if st.Schemas == nil {
		st.Schemas = schema.Registered{}
		deployed := slices.Collect(maps.Values(st.Working.Record.Resources))
		notes = c.Planner.Facts.Schemas(c.Request, st.StackRef, st.Schemas).Cover(st.Context(ctx), deployed).InStack(st.Name)
	}
	return observer.Subjects(st.Working.Record, st.Schemas), notes
}

func (c *driftCheck) observerOf(st *task.Stack) observer.Stack {
	o := st.Observer()
	o.Attachments = &c.attachments
	o.IgnoredTags = c.ignoredTags[st.StackRef]
	return o
}

// addResult adds the result for one resource to the report and the events.
func (c *driftCheck) addResult(st *task.Stack, index int, seen observer.Observation) {
	recorded := c.recordGaps(st, &seen)
	switch seen.Status {
	case "":
	case tasks.Unchecked:
		if seen.Failed {
			c.skip(st, seen.Finding, "it could not be read", seen.Reason, "Run the command again; the stack's role must be allowed to read it.")
		}
	default:
		st.Emit(findingEvent(runlog.Drifted, seen.Finding, seen.Status))
		if c.Request.Command != tasks.Drift {
			c.acceptOrRevert(st, &seen, index)
		}
	}
	into := &c.driftProgress.Report.Stacks[index]
	seen.AddTo(into)
	if recorded {
		into.NotCompared[len(into.NotCompared)-1].Recorded = true
	}
}

// recordGaps adds the recordable gaps of a resource to its baseline under --accept, and reports whether it has.
func (c *driftCheck) recordGaps(st *task.Stack, seen *observer.Observation) bool {
	entry := seen.NotCompared()
	if c.Request.Command != tasks.DriftAccept || c.DryRun || !entry.Recordable() || !c.approved(entry.Fingerprint()) {
		return false
	}
	seen.Subject.Resource = seen.Subject.Completed(seen.Live, seen.Gaps)
	st.Working.Record.Resources[seen.LogicalID] = seen.Subject.Resource
	st.Working.Changed = true
	return true
}

// approved reports whether the user has approved the finding with this fingerprint, or has approved all findings in advance.
func (c *driftCheck) approved(fingerprint string) bool {
	return len(c.in.Approved) == 0 || slices.Contains(c.in.Approved, fingerprint)
}

// acceptOrRevert accepts a finding, or queues its revert.
func (c *driftCheck) acceptOrRevert(st *task.Stack, seen *observer.Observation, index int) {
	properties := drift.Properties(seen.Differences)
	if len(properties) > 0 && c.Request.Command != tasks.DriftAccept {
		for _, name := range seen.Subject.AwayFromTemplate(properties) {
			d := c.diagnostic(st, "drift_accepted_value", seen.LogicalID, "the revert gives "+name+" its accepted value, which is not the template's", "",
				"To get another value, set it in AWS and pass --accept.")
			d.Severity = diag.Warning
			c.Note(d)
		}
	}
	switch {
	case seen.Status == tasks.Deleted:
		c.skip(st, seen.Finding, "it was deleted", "", tasks.AdviceForDeleted(st.StackRef, seen.Finding))
	case c.DryRun:
	case !c.approved(seen.Fingerprint()):
		c.skip(st, seen.Finding, "it has changed since it was shown", "", "Run the command again.")
	case c.Request.Command == tasks.DriftAccept:
		st.Working.Record.Resources[seen.LogicalID] = seen.Subject.Accepted(seen.Live, properties)
		st.Working.Changed = true
		seen.Status = tasks.Accepted
		c.Accepted = append(c.Accepted, inSync(st, seen.LogicalID))
		st.Emit(findingEvent(runlog.OpDone, seen.Finding, "accept"))
	default:
		c.Reverts = append(c.Reverts, &revert{Stack: index, Finding: len(c.driftProgress.Report.Stacks[index].Resources), Update: seen.Subject.Revert(seen.Live, properties)})
	}
}

// skip reports why a resource is left unchanged, and makes the run's result PARTIAL.
func (c *driftCheck) skip(st *task.Stack, f tasks.Finding, summary, detail string, next ...any) {
	c.Partial(c.diagnostic(st, "drift_skipped", f.LogicalID, summary, detail, next...))
	ev := findingEvent(runlog.OpSkip, f, "")
	ev.Message = summary
	st.Emit(ev)
}

// findingEvent returns an event that names the properties of a finding. It includes none of their values.
func findingEvent(t runlog.EventType, f tasks.Finding, action string) runlog.Event {
	return runlog.Event{
		Type: t, LogicalID: f.LogicalID, ResourceType: f.Type, PhysicalID: f.PhysicalID, Action: action,
		Message: strings.Join(drift.Properties(f.Differences), ", "),
	}
}
