package planner

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/observer"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan/constructnames"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/drift"
	"github.com/slipway-cdk/slipway/pkg/plan/plancheck"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/crossstack"
)

// A plan judges the change that AWS will see. This file reads the resources that the final plans update, and shows where an update
// overwrites drift or an accepted value. It only adds to what users and rules see, and changes no operation.

const (
	// liveTimeout is how long a plan waits for its live values before it uses the baselines.
	liveTimeout = 15 * time.Second
	// concurrentLiveReads is how many resources a plan reads at once.
	concurrentLiveReads = 64
)

// liveUpdate is an update whose live values count.
type liveUpdate struct {
	plan  *Stack
	stack request.Stack
	// change is the index of the update in the plan's changes.
	change int
	write  drift.Write
	// seen lacks the live values if the resource was not read.
	seen observer.Observation
	// attempted has the values that a failed update may have written, if this update rolls it back.
	attempted map[string]any
	// ofOtherRun has the properties that another run has changed since the plan's state was read.
	ofOtherRun []string
}

// liveUpdates returns the updates of some stacks and their nested stacks that may overwrite something.
func (planner Planner) liveUpdates(req request.Request, plans []*Stack) (updates []*liveUpdate) {
	for i, root := range plans {
		for _, p := range withNested([]*Stack{root}) {
			rec := p.startingState()
			var subjects map[string]drift.Subject
			for _, u := range p.updatesInPlace() {
				c := p.View.Changes[u.change]
				if c.Imported != "" || workingstate.Entry(rec, c.LogicalID) == nil {
					continue
				}
				if subjects == nil {
					subjects = observer.Subjects(rec, p.file.Facts.Types)
				}
				subject, found := subjects[c.LogicalID]
				if c.Resend != nil {
					u.write.Changed = append(u.write.Changed, c.Resend.Sent...)
				}
				u.write.Route, _ = planner.route(req.Options, p.file.Facts.Types, rec, c.LogicalID, c.Type, u.write.Desired) // A rule has refused a change without one.
				mayBeRepaired := found && p.file.Replay == nil && subject.MayBeRepaired()
				if mayBeRepaired || (found && len(subject.Written(u.write))+len(c.Reverted) > 0) {
					u.plan = p
					u.stack = req.Stacks[i]
					u.seen = observer.Observation{Finding: tasks.Finding{LogicalID: c.LogicalID}, Subject: subject}
					updates = append(updates, u)
				}
			}
		}
	}
	return updates
}

// updatesInPlace returns the plan's updates, each with its position and what it changes.
func (p *Stack) updatesInPlace() (updates []*liveUpdate) {
	if p.file.Replay != nil {
		return p.replayedUpdates()
	}
	for at, c := range p.View.Changes {
		if c.Action == diff.ActionUpdate && p.wanted != nil {
			updates = append(updates, &liveUpdate{change: at, write: drift.Write{Changed: c.Properties(), Desired: p.wanted[c.LogicalID]}})
		}
	}
	return updates
}

// attachments returns a new search for what other stacks attach to a resource.
func (planner Planner) attachments() *observer.Attachments {
	return &observer.Attachments{Visit: func(ctx context.Context, account string, visit func(workingstate.Owner, *state.Resource)) (bool, error) {
		unread, err := workingstate.VisitOwned(ctx, planner.Runs, planner.States, account, visit)
		return len(unread) == 0, err
	}}
}

// readUpdated reads the resources of some updates side by side. It resolves no secret, because no text that it reads is shown.
func (planner Planner) readUpdated(ctx context.Context, runID string, updates []*liveUpdate) {
	ctx, cancel := context.WithTimeout(ctx, liveTimeout)
	defer cancel()
	attachments := planner.attachments()
	var readers errgroup.Group
	readers.SetLimit(concurrentLiveReads)
	for _, u := range updates {
		o := observer.Stack{
			StackRef: u.plan.ref(), Clock: planner.Clock, Providers: planner.Providers, Schemas: u.plan.file.Facts.Types, Attachments: attachments,
			Redactor: func(_ context.Context, r *state.Resource) secrets.Redactor { return secrets.RedactorByPosition(r) },
		}
		readers.Go(func() error {
			u.seen = o.Observe(u.stack.Acting(ctx, runID), u.seen.LogicalID, u.seen.Subject, &u.write)
			return nil
		})
	}
	_ = readers.Wait() // The observations have the errors.
}

// judgeLive adds the live values to the final plans of a deploy or a rollback, and tells the runs of the stacks about them.
func (d *deployment) judgeLive(ctx context.Context) error {
	plans := d.plans[:deployedCount(d.req.Stacks)]
	updates := d.liveUpdates(d.req, plans)
	switch {
	case len(updates) == 0:
	case trustsPlanRun(d.req):
		if err := d.takeLiveOfPlanRun(ctx); err != nil {
			return err
		}
	default:
		unread := slices.DeleteFunc(slices.Clone(updates), d.drift.fill)
		if !d.req.Options.SkipLiveReads {
			d.readUpdated(ctx, d.req.RunID, unread)
		}
		d.noteOtherRuns(ctx, updates)
		d.updates = updates
		if err := d.showLive(ctx, updates, d.references); err != nil {
			return err
		}
		for _, u := range updates {
			d.noteLive(u)
		}
	}
	for _, root := range plans {
		for _, p := range withNested([]*Stack{root}) {
			id := runstore.StackID(p.ref())
			if live, found := d.live[id]; found {
				root.Forecast.Live = collections.Merge(root.Forecast.Live, map[string]crossstack.Live{id: live})
			}
			p.View.RevertsDrift = len(d.live[id].Reverts) > 0
			for forced := p; p.View.RevertsDrift && forced.parent != nil; forced = forced.parent {
				forced.mustRun = true
			}
		}
	}
	return nil
}

// trustsPlanRun reports whether a deployment's plan run has read the live values a moment ago.
func trustsPlanRun(req request.Request) bool { return req.Options.SkipLiveReads && req.PlanRun != "" }

func (d *deployment) takeLiveOfPlanRun(ctx context.Context) error {
	views, err := d.Cache.Documents.Views(ctx, d.Objects, d.req.PlanRun)
	if runstore.IsAbsent(err) {
		return nil // The runs of the stacks refuse that.
	}
	for id, live := range views.Live {
		if d.req.Options.OnDrift != request.RevertDrift { // Only that option makes the admission policy judge a revert.
			live.Reverts = nil
		}
		d.live[id] = live
	}
	return err
}

// noteLive records that an update was judged, and whether it overwrites something.
func (d *deployment) noteLive(u *liveUpdate) {
	id := runstore.StackID(u.plan.ref())
	live := d.live[id]
	live.StateETag = u.plan.Binding.StateETag
	if slices.ContainsFunc(u.plan.View.Changes[u.change].Changes, func(pc diff.PropertyChange) bool { return pc.ChangedOutside || pc.Live != nil }) {
		live.Overwritten = append(live.Overwritten, u.seen.LogicalID)
	}
	d.live[id] = live
}

// judgeLiveAgain is judgeLive for a stack's own run. It reads only if an approval or a policy judges the plan, and the deployment has not
// read the values from the same state since the last wait.
func (planner Planner) judgeLiveAgain(ctx context.Context, req request.Request, p *Stack) error {
	s := req.Stacks[0]
	known, judged := req.Forecast.Live[runstore.StackID(s.StackRef)]
	p.View.RevertsDrift = len(known.Reverts) > 0
	if p.hasLiveValues || req.Cleanup || (s.Approval == nil && len(req.Options.Policies) == 0) {
		return nil
	}
	updates := planner.liveUpdates(req, []*Stack{p})
	if len(updates) == 0 {
		return nil
	}
	if judged && known.StateETag == p.Binding.StateETag {
		if s.Approval == nil {
			return nil
		}
		if approvedIn, err := planner.approvalOf(ctx, req); err != nil || approvedIn != req.RunID {
			return err
		}
	}
	if !req.Options.SkipLiveReads {
		planner.readUpdated(ctx, req.RunID, updates)
	}
	return planner.showLive(ctx, updates, func() *references { return newReferences(req.Stacks, []*Stack{p}) })
}

// showLive adds to the plans what their updates overwrite, and the risks of that. A rollback has no template, and so no references
// in which to search for switches.
func (planner Planner) showLive(ctx context.Context, updates []*liveUpdate, g func() *references) error {
	overwrites := map[*Stack]map[string]diff.Overwrite{}
	for _, u := range updates {
		u.plan.hasLiveValues = true
		if o, found := u.overwrite(); found {
			overwrites[u.plan] = collections.Merge(overwrites[u.plan], map[string]diff.Overwrite{u.seen.LogicalID: o})
		}
	}
	if len(overwrites) == 0 {
		return nil
	}
	if updates[0].plan.file.Replay == nil {
		if err := planner.markLiveSwitches(ctx, overwrites, g()); err != nil {
			return err
		}
	}
	for p, byID := range overwrites {
		broadened, gained := p.liveAccess(byID, updates)
		p.View.Broadened = append(p.View.Broadened, broadened...)
		p.View.Access = append(gained, p.View.Access...)
	}
	for _, u := range updates {
		if o, found := overwrites[u.plan][u.seen.LogicalID]; found {
			u.plan.View.Changes[u.change] = o.Mark(u.plan.View.Changes[u.change])
		}
	}
	return nil
}

// liveAccess returns the IAM and security group changes of a plan that only the live values show.
func (p *Stack) liveAccess(overwrites map[string]diff.Overwrite, updates []*liveUpdate) ([]diff.Broadening, []diff.AccessChange) {
	overwrites = p.judgedOverwrites(overwrites)
	if p.file.Replay != nil {
		return p.replayedAccess(overwrites, updates)
	}
	return diff.LiveAccess(overwrites, p.View.Changes, p.current, p.allJudged(), p.file.Dependencies, p.origins.label)
}

// overwrite returns what the update overwrites, if anything.
func (u *liveUpdate) overwrite() (_ diff.Overwrite, found bool) {
	s := u.seen.Subject
	reverted := u.plan.View.Changes[u.change].Reverted
	outside := s.Overwritten(u.write, u.seen.Live)
	maps.DeleteFunc(outside, func(name string, live any) bool {
		return u.isAttempted(name, live) || slices.Contains(u.ofOtherRun, name)
	})
	live := maps.Clone(outside)
	sent := map[string]any{}
	toRevert := s.WithoutIgnoredChanges(u.seen.Live)
	for name, drifted := range s.Drifted(reverted, toRevert) {
		only := []string{name}
		switch _, overwritten := outside[name]; {
		case !slices.Contains(u.write.Changed, name): // The revert keeps the accepted values.
			outside[name] = drifted
			maps.Copy(live, s.Outside(only, toRevert))
			maps.Copy(sent, s.Outside(only, nil))
		case !overwritten:
			outside[name] = drifted
			live[name] = drifted
		default:
			maps.Copy(outside, s.Outside(only, toRevert))
			live[name] = outside[name]
		}
	}
	if u.plan.file.Replay == nil {
		live = s.WithFirstDeclared(u.write, u.seen.Live, live)
	}

	t, _ := u.plan.file.Facts.Types.Lookup(s.ResourceType)
	recorded := s.Declared()
	desired := s.WithRecordedValues(u.write.Desired)
	return diff.Overwrite{
		Schema: t, Recorded: recorded, Desired: desired,
		Outside: drift.Overlay(recorded, outside), Live: drift.Overlay(recorded, live), Sent: drift.Overlay(desired, sent),
	}, len(outside)+len(live) > 0 && u.seen.Status != tasks.Deleted
}

// markLiveSwitches adds the switches that only the live values show. It searches plans that start from those values, and then restores them.
func (planner Planner) markLiveSwitches(ctx context.Context, overwrites map[*Stack]map[string]diff.Overwrite, g *references) error {
	shown := map[*Stack][]diff.Change{}
	recorded := map[*Stack]*state.Record{}
	for _, p := range g.plans {
		shown[p] = p.View.Changes
		recorded[p] = p.current
		p.View.Changes = slices.Clone(p.View.Changes)
		for i, c := range p.View.Changes {
			if o, found := overwrites[p][c.LogicalID]; found && c.Action == diff.ActionUpdate {
				p.View.Changes[i].Changes = o.Changes()
			}
		}
		if len(overwrites[p]) > 0 {
			p.current = diff.WithLive(p.current, overwrites[p])
		}
	}
	err := planner.markSwitches(ctx, g)
	for p, changes := range shown {
		for i, c := range p.View.Changes {
			if _, found := overwrites[p][c.LogicalID]; found {
				changes[i].Switches = withLiveSwitches(changes[i].Switches, c.Switches)
			}
		}
		p.View.Changes = changes
		p.current = recorded[p]
	}
	return err
}

// withLiveSwitches adds the switches to a resource that no shown one leads to.
func withLiveSwitches(shown, live []diff.Switch) []diff.Switch {
	for _, s := range live {
		if slices.ContainsFunc(shown, s.LeadsToSame) {
			continue
		}
		s.ChangedOutside = true
		if s.From == "" {
			s.FromID = diff.Mask
		}
		if s.To == "" {
			s.ToID = diff.Mask
		}
		shown = append(shown, s)
	}
	return shown
}

// overwrittenIn returns the paths of the values that a change overwrites.
func overwrittenIn(c diff.Change) (paths []string) {
	for _, pc := range c.Changes {
		if pc.ChangedOutside {
			paths = append(paths, pc.Path)
		}
	}
	return collections.SortUnique(paths)
}

func (u *liveUpdate) warning(summary, detail string, next ...any) diag.Diagnostics {
	c := u.plan.View.Changes[u.change]
	return inAccount(u.stack, diag.Diagnostics{{
		Severity: diag.Warning, Stack: u.plan.View.Stack, LogicalID: c.LogicalID, Origin: c.Origin, Summary: summary, Detail: detail,
	}}.WithNext(next...))
}

// warnOfOverwritten names the values that an update overwrites, because the summary of a plan has no properties.
func (d *deployment) warnOfOverwritten() (diags diag.Diagnostics) {
	for _, u := range d.updates {
		c := u.plan.View.Changes[u.change]
		paths := slices.DeleteFunc(overwrittenIn(c), func(path string) bool {
			name, _, _ := strings.Cut(path, ".")
			return slices.Contains(c.Reverted, name)
		})
		if len(paths) == 0 {
			continue
		}
		effects := collections.Map(c.LiveLosses, func(l diff.Loss) string { return "it " + l.Summary })
		diags = append(diags, u.warning("the update of "+c.LogicalID+" may overwrite what was "+diff.ChangedOutside+": "+texts.FirstFew(paths, 5),
			strings.Join(effects, "; "), u.howToKeep())...)
	}
	return diags
}

func (u *liveUpdate) howToKeep() string {
	switch {
	case u.plan.file.Replay == nil:
		return "To keep such a value, put it into the app."
	case u.plan.parent == nil:
		return "To keep such a value, pass --orphan " + u.seen.LogicalID + ", which leaves the resource as it is."
	}
	return "To keep such a value, put it into the app, and deploy that instead of the rollback."
}

// withheld returns the declared properties that the update writes, and whose live values AWS has withheld.
func (u *liveUpdate) withheld() []string {
	s := u.seen.Subject
	return slices.DeleteFunc(s.Written(u.write), func(name string) bool { return s.Unread[name] != drift.Withheld })
}

// warnOfGone names the resources that a plan updates although they no longer exist. The warnings of a stack share one way out.
func (d *deployment) warnOfGone(ctx context.Context) (diags diag.Diagnostics, _ error) {
	gone := slices.DeleteFunc(slices.Clone(d.updates), func(u *liveUpdate) bool {
		return u.seen.Status != tasks.Deleted || u.plan.View.Changes[u.change].Resend != nil // With Resend, the deploy may create it again.
	})
	known := map[*Stack][]string{}
	for _, u := range gone {
		known[u.plan] = append(known[u.plan], u.seen.LogicalID)
	}
	advice := map[*Stack]diag.Text{}
	for _, u := range gone {
		p := u.plan
		if advice[p].Plain == "" {
			reader := workingstate.LiveReader{Providers: d.Providers}
			deleted := reader.WithDeletedNeighbours(u.stack.Acting(ctx, d.req.RunID), p.ref(), p.current.Resources, p.file.Facts.Types, known[p])
			advice[p] = tasks.AdviceForDeletedBeforeMoves(p.ref(), d.Moves.sourcesOf(p.ref()), deleted...)
		}
		diags = append(diags, u.warning(u.seen.LogicalID+" no longer exists in AWS, so its update will fail", "", advice[p])...)
	}
	return diags, nil
}

// warnOfUnreadValues says in one line which updates were compared with their baselines.
func (d *deployment) warnOfUnreadValues() diag.Diagnostics {
	var names, denied []string
	for _, u := range d.updates {
		c := u.plan.View.Changes[u.change]
		resource := constructnames.Resource(u.plan.View.Stack, c.LogicalID, c.Origin)
		if withheld := u.withheld(); len(withheld) > 0 {
			names = append(names, resource+" ("+strings.Join(withheld, ", ")+")")
		}
		if !u.seen.Failed {
			continue
		}
		names = append(names, resource)
		if action := awscall.DeniedAction(u.seen.Reason); action != "" {
			denied = append(denied, action)
		}
	}
	if len(names) == 0 {
		return nil
	}
	why := ""
	if len(denied) > 0 {
		why = " without " + texts.FirstFew(collections.SortUnique(denied), 3)
	}
	return diag.Diagnostics{{
		Severity: diag.Warning, Summary: "the live values of " + texts.FirstFew(names, 3) + " could not be read" + why + ", so the plan uses the recorded ones",
	}}
}

// checkLiveShown refuses a deployment whose live values show a risk that its plan run did not.
func (d *deployment) checkLiveShown(ctx context.Context) (diag.Diagnostics, error) {
	planRun := cmp.Or(d.req.PlanRun, d.req.ShownIn)
	overwrites := func(l crossstack.Live) bool { return len(l.Overwritten)+len(l.Reverts) > 0 }
	if planRun == "" || trustsPlanRun(d.req) || !slices.ContainsFunc(slices.Collect(maps.Values(d.live)), overwrites) {
		return nil, nil
	}
	views, err := d.Cache.Documents.Views(ctx, d.Objects, planRun)
	if runstore.IsAbsent(err) {
		return nil, nil // The runs of the stacks refuse that.
	}
	if err != nil {
		return nil, err
	}
	for i, s := range d.req.Stacks {
		for _, p := range withNested(d.plans[i : i+1]) {
			approved := plancheck.Approval{Stacks: []plancheck.Stack{views.Stack(p.ref())}, AnyRevert: s.ExpectedState != nil}
			if found := plancheck.Beyond(approved, []plancheck.Stack{{Ref: p.ref(), View: p.View}}, plancheck.Live); len(found) > 0 {
				s.StackRef = p.ref()
				return riskNotShown(d.req, s, found[0]), nil
			}
		}
	}
	return nil, nil
}

func riskNotShown(req request.Request, s request.Stack, d plancheck.Difference) diag.Diagnostics {
	return notShown(req, s, d.LogicalID, "the plan of stack "+s.Name+" is stale", plancheck.WhyRiskIsNew)
}
