package durable

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/freeze"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/rollout/versions"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// work executes a call that deploys, destroys or verifies one stack.
func (t *turn) work(ctx context.Context, c builtinCall) (any, error) {
	need, err := c.Need(t.order)
	if err != nil {
		return nil, err
	}
	jobs, err := t.stepJobs(ctx, need.Work)
	if err != nil {
		return nil, err
	}
	p, err := t.runJob(ctx, jobs[0])
	if err == nil && c.Function == builtinVerify {
		err = t.unchanged(ctx, p.Run)
	}
	if err != nil {
		return nil, err
	}
	return map[string]any{"run": p.Run}, nil
}

// deployAll executes a call that runs one deployment in each of several environments. The result lists the failures by environment and
// service.
func (t *turn) deployAll(ctx context.Context, c builtinCall) (any, error) {
	need, err := c.Need(t.order)
	if err != nil {
		return nil, err
	}
	jobs, err := t.stepJobs(ctx, need.Work)
	if err == nil {
		err = t.runDeploys(ctx, jobs)
	}
	if err != nil {
		return nil, err
	}
	failures := map[string]map[string]*spec.Failure{}
	for _, j := range jobs {
		p := t.progress(j.key)
		failed := map[string]*spec.Failure{}
		for _, target := range j.work.Targets {
			// A deployment can fail even after all its stacks were deployed. In that case, mark every service as failed so that the step fails too.
			if p.Failure != nil && (!slices.Contains(p.Deployed, target.Service) || len(p.Deployed) == len(j.work.Targets)) {
				failed[target.Service] = p.Failure
				t.keepAdvice(p.Failure)
			}
		}
		failures[j.work.Environment()] = failed
	}
	return map[string]any{"failures": failures}, nil
}

// stepJobs returns one job (a deploy, destroy or plan to run) for each environment of the current step. If the step needed an approval
// or has an approval level, each job gets its plan, and must follow it. A job that must not run already has its failure.
func (t *turn) stepJobs(ctx context.Context, work []Work) ([]job, error) {
	var jobs []job
	for _, w := range work {
		j := job{key: w.Environment(), work: w}
		if t.summary.Step != nil && w.Command != runlog.CommandPlan {
			approved, err := t.approvedPlan(ctx, w)
			if err != nil {
				t.noteDeniedWork(w, err)
				return nil, err
			}
			if approved != nil {
				j.approved = new(*approved) // The next plan may move the entries of the replay log.
			}
		}
		jobs = append(jobs, j)
	}
	if work[0].Command != runlog.CommandPlan {
		if err := t.review(ctx, jobs); err != nil {
			return nil, err
		}
		if err := t.awaitOlder(ctx, jobs); err != nil {
			return nil, err
		}
	}
	for i := range jobs {
		t.postponePrune(&jobs[i])
	}
	return jobs, nil
}

// startingStates returns the current states of a job's stacks. It fails if the rollout is stale, that is, if the job would change a stack
// that the rollout must no longer overwrite.
func (t *turn) startingStates(ctx context.Context, j job) ([]observed, error) {
	return parallel.Map(j.work.Targets, func(target spec.Target) (observed, error) {
		if !j.work.Changes() {
			return t.observe(ctx, target.Place)
		}
		if j.approved != nil && j.work.Returning && !slices.Contains(j.approved.Stacks, target.Place) { // 0.12.0 did not plan a newer stack.
			return t.freshness().check(ctx, target.Place, nil)
		}
		return t.freshness().check(ctx, target.Place, j.approved)
	})
}

// submit submits the run for a job. The last argument holds the current state of each stack in the job.
func (t *turn) submit(ctx context.Context, j job, p *jobRecord, states []observed) (runlog.Header, error) {
	specs, prepared, err := t.specsOf(ctx, j)
	if err != nil {
		return runlog.Header{}, err
	}
	j.work.PreparedMoves = prepared
	req, err := t.request(ctx, j.work, p.Run)
	if err != nil {
		return runlog.Header{}, err
	}
	if err := t.addConsent(ctx, j, &req); err != nil {
		return runlog.Header{}, err
	}
	if req.Audit != nil && j.work.Changes() {
		if req.Audit.Reviews, err = t.approvalsOf(ctx, j); err != nil {
			return runlog.Header{}, err
		}
	}
	asPlanned := true
	seen := map[string]string{}
	for i := range req.Stacks {
		s := &req.Stacks[i]
		if !j.work.Returning {
			s.Restore = specs[s.StackRef]
		}
		// The run fails if the stack's state no longer has the expected ETag. If submitting this run is being retried, expect the ETag that
		// the first attempt saw, not the current one. The first attempt may already have stored the request with that ETag.
		if was, known := p.States[s.String()]; known {
			s.ExpectedState = &was.ETag
			seen[s.String()] = was.ETag
			asPlanned = asPlanned && j.approved != nil && j.approved.States[s.String()].ETag == was.ETag
		}
	}
	switch {
	case req.Options.Task != nil && j.work.Changes():
		req.Options.Task.Seen = seen
	case j.approved == nil || req.Options.Task != nil:
	case asPlanned && !j.prunes:
		req.PlanRun = j.approved.Run
	case j.work.Command == runlog.CommandDeploy:
		// This rollout changed a stack after the plan was approved, so the deploy can't follow the plan exactly. The approved plan then only
		// limits what the deploy may delete or risk.
		req.ShownIn = j.approved.Run
	}
	// The revert of a failed stage only warns of most risks, because the environment must not stay broken.
	req.Unreviewed = j.approved == nil || (t.j.Revert != nil && t.order.Revert == nil)
	if j.work.Changes() {
		if err := t.checkNotFrozen(ctx, req); err != nil {
			return runlog.Header{}, err
		}
		if req.After, err = t.claimAll(ctx, j.work, req, states); err != nil {
			return runlog.Header{}, err
		}
	}
	return t.Runs.Submit(ctx, req)
}

// checkNotFrozen returns a *spec.Failure if a freeze refuses a run. The gate would refuse the run too, but by then its claim would have
// stopped older rollouts, and their reverts. A revert is exempt.
func (t *turn) checkNotFrozen(ctx context.Context, req request.Request) error {
	found, err := freeze.Find(ctx, t.Runs.Objects, t.Runs.Clock, req)
	if err != nil || found == nil {
		return asFailure(codes.Frozen, err)
	}

	t.noteRefusal(refusal{Run: req.RunID, Command: req.Command, Audit: req.Audit, Why: found.Refusal()[0]})
	return spec.Failf(codes.Frozen, "%v", found.Refusal())
}

// request builds the request that starts the run for w. The parameter values are those that were stored with the app version that w
// deploys.
func (t *turn) request(ctx context.Context, w Work, runID string) (request.Request, error) {
	if w.Returning {
		return t.requestOfReturn(ctx, w, runID)
	}

	req, err := t.requestFromAssembly(ctx, w, runID)
	if err != nil {
		return req, err
	}
	stacks := stacksByRef(req)
	places := collections.Set(stackRefsOf(w.Targets))
	byStackID := map[string][]spec.Target{}
	for _, target := range t.order.Targets() {
		byStackID[target.Stack.ID] = append(byStackID[target.Stack.ID], target)
	}
	hasOthers := slices.ContainsFunc(req.Stacks, func(s request.Stack) bool { return !places[s.StackRef] && !s.Part.Pruned })
	for _, target := range w.Targets {
		s := stacks[target.Place]
		if slices.Contains(req.Skipped, target.Place) {
			continue
		}
		if s != nil && s.Part.Emptied && s.Part.Pruned { // A revert would need the stack.
			return req, spec.Failf("step_invalid", "stack %s has no resources any more: leave it out of the deploy step, and remove it with a destroy step", s.Name)
		}
		if s == nil || hasOthers {
			return req, spec.Failf("stack_not_found", "the assembly does not have the stack %s as the rollout describes it", target.Place.Name)
		}
		if w.Command == runlog.CommandDeploy {
			for _, id := range s.DependsOn {
				if err := t.checkDependency(ctx, w, target, byStackID[id]); err != nil {
					return req, err
				}
			}
		}
	}
	if req.Audit != nil {
		req.Audit.Rollout = t.order.ID
	}
	req.OfRollout = request.OfRollout{Version: w.Version, Environment: w.Environment()}
	return req, nil
}

func (t *turn) requestFromAssembly(ctx context.Context, w Work, runID string) (request.Request, error) {
	secrets, err := t.parameters(ctx, w.Version)
	if err != nil {
		return request.Request{}, unavailable(w.Version, err)
	}

	w.Parameters = secrets.Parameters[w.Environment()]
	return t.requestFromSite(ctx, w, runID)
}

func (t *turn) requestFromSite(ctx context.Context, w Work, runID string) (request.Request, error) {
	req, err := t.Site.Request(ctx, t.order, w, runID)
	for _, code := range []string{codes.VersionUnavailable, "version_not_found"} {
		if codes.InError(err, code) {
			return req, asFailure(codes.VersionUnavailable, err)
		}
	}
	if codes.InError(err, codes.NotAdmitted) {
		return req, asFailure(codes.NotAllowed, err)
	}
	return req, asFailure("run_failed", unavailable(w.Version, err))
}

// stacksByRef indexes the stacks of a request by StackRef. The values point into req.Stacks.
func stacksByRef(req request.Request) map[addrs.StackRef]*request.Stack {
	stacks := make(map[addrs.StackRef]*request.Stack, len(req.Stacks))
	for i, s := range slices.Backward(req.Stacks) {
		stacks[s.StackRef] = &req.Stacks[i]
	}
	return stacks
}

func has(targets []spec.Target, stack addrs.StackRef) bool {
	return slices.ContainsFunc(targets, func(t spec.Target) bool { return t.Place == stack })
}

func (t *turn) parameters(ctx context.Context, version string) (spec.Secrets, error) {
	if version == t.order.ID {
		return t.secrets(ctx)
	}
	return versions.StoreOf(t.Runs).Parameters(ctx, version)
}

// unavailable converts err to a *spec.Failure if it means that the stored cloud assembly or parameters of a version can't be used. They may
// have been deleted, or be encrypted with a key that this process doesn't have.
func unavailable(version string, err error) error {
	if errors.Is(err, versions.ErrAbsent) || errors.Is(err, secret.ErrSealed) {
		return spec.Failf(codes.VersionUnavailable, "the version %s can't be deployed: %v", version, err)
	}
	return err
}

// recordResult notes which stacks a finished run has deployed. If no approver has seen the run's plan, it also emits the plan's warnings
// as events.
func (t *turn) recordResult(ctx context.Context, j job, p *jobRecord, h runlog.Header) error {
	if j.prunes || j.work.Command == runlog.CommandPlan || j.work.Options.Task != nil && h.Result != runlog.ResultFailed {
		return nil
	}
	succeeded, err := t.succeededStacks(ctx, j.work, h)
	if err != nil {
		return err
	}
	p.Deployed = nil
	for _, target := range j.work.Targets {
		if succeeded[target.Place] {
			p.Deployed = append(p.Deployed, target.Service)
		}
	}

	stacks := slices.DeleteFunc(stackRefsOf(j.work.Targets), func(stack addrs.StackRef) bool { return !succeeded[stack] })
	if err := parallel.Each(stacks, func(stack addrs.StackRef) error { return t.recordSuccess(ctx, j.work, stack) }); err != nil {
		return err
	}

	if j.approved != nil && j.approved.Reply != "" { // The approvers have seen the warnings, but the drift may be newer.
		for _, d := range h.Diagnostics {
			if d.Severity == diag.Warning && codes.IsOfDrift(d.Code) {
				t.warnOnce("%s", d.Advised.Of(d.Summary+": "+d.Detail))
			}
		}
		return nil
	}
	if j.approved != nil && j.work.Command == runlog.CommandDeploy { // A deploy does not repeat the warnings of the plan that it follows.
		if err := t.reportWarnings(ctx, p, j.approved.Run); err != nil {
			return err
		}
	}
	return t.reportWarnings(ctx, p, h.RunID)
}

// recordSuccess updates the record of a stack that w has deployed or destroyed. Most deploys leave it as it is.
func (t *turn) recordSuccess(ctx context.Context, w Work, stack addrs.StackRef) error {
	return t.updateRecord(ctx, stack, func(r *versions.Record) error {
		switch {
		case r.Rank != t.order.Rank():
			return errUnchanged
		case w.Command == runlog.CommandDestroy:
			r.MarkDestroyed()
			return nil
		case r.Discarding == nil && len(r.Unhealthy)+len(r.Versions)+len(r.Entries) == 0:
			return errUnchanged
		}

		r.MarkDeployed(w.Version)
		if r.LeftByReverts() == nil {
			return nil
		}
		tree, err := t.readStackTree(ctx, stack)
		r.MarkReused(tree.states())
		return unlessFailure(err)
	})
}

// maxWarnings is the maximum number of warnings per job that are emitted as rollout events.
const maxWarnings = 20

// reportWarnings emits the warnings of a job's run. It skips warnings that an earlier run of the same job already reported.
func (t *turn) reportWarnings(ctx context.Context, p *jobRecord, runID string) error {
	events, err := t.Runs.Log.Events(ctx, runID, "")
	earlier := p.Warnings
	for _, e := range events {
		message := texts.Fit(e.Message, maxEventText)
		if e.Type == runlog.Warned && len(p.Warnings) < maxWarnings && !slices.Contains(earlier, message) {
			p.Warnings = append(p.Warnings, message)
			t.warn("%s", e.Advised.Of(message))
		}
	}
	return err
}

// checkDependency checks that a stack on which target depends will exist in target's environment. It fails if that stack is not there yet
// and the rollout deploys it only to other environments. The parameter "dependency" has one entry for each place to which the rollout
// deploys that stack.
func (t *turn) checkDependency(ctx context.Context, w Work, target spec.Target, dependency []spec.Target) error {
	for _, other := range dependency {
		here := addrs.StackRef{Name: other.Place.Name, Account: cmp.Or(other.Stack.Account, target.Place.Account), Region: target.Place.Region}
		if other.Stack.Region != "" || other.Place == here || has(w.Targets, here) {
			continue
		}
		files, err := t.states().Find(ctx, here)
		if err != nil {
			return err
		}
		switch etag, err := files.ETag(ctx); {
		case err != nil:
			return err
		case etag == "":
			return spec.Failf("stack_not_found", "%s depends on the stack %s, which is not deployed in %s: add it to the services there",
				target.Service, other.Stack.Path, target.Environment)
		}
	}
	return nil
}

// unchanged checks that a run's plan has no changes, and returns a failure otherwise.
func (t *turn) unchanged(ctx context.Context, runID string) error {
	views, err := t.Runs.PlanViews(ctx, runID)
	var differences []string
	for _, v := range views {
		if v.Undecided != "" {
			differences = append(differences, v.Undecided)
		}
		for _, c := range v.Changes {
			if c.Action != diff.ActionNone {
				differences = append(differences, string(c.Action)+" "+c.LogicalID)
			} else if c.MovedFrom != "" {
				differences = append(differences, "move "+c.LogicalID)
			}
		}
		for _, o := range v.Outputs {
			if o.Kind != "modify" || !o.Unknown {
				differences = append(differences, o.Kind+" output "+o.Name)
			}
		}
	}
	if len(differences) > 0 {
		return spec.Failf("stack_differs", "the stack %s is not deployed as the assembly has it: %s", views[0].Stack, strings.Join(differences, ", "))
	}
	return err
}
