package durable

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/engine/revert"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/rollout/versions"
	"github.com/slipway-cdk/slipway/pkg/store/standing"
)

// Begin stores a new rollout. It fails if the rollout's event receiver, or any of its functions or policies, can't be used. It is
// idempotent, and reports a rejection as diag.Diagnostics.
func (e *Engine) Begin(ctx context.Context, o *spec.Order, secrets spec.Secrets) error {
	return e.BeginAmong(ctx, o, secrets, func(addrs.StackRef) bool { return true })
}

// BeginAmong is Begin for a caller whose admission rules cover only some stacks. A revert chooses among the apps that have such a stack.
func (e *Engine) BeginAmong(ctx context.Context, o *spec.Order, secrets spec.Secrets, covered func(addrs.StackRef) bool) error {
	stored, err := e.readOrder(ctx, o.ID)
	if err == nil && stored == nil {
		stored, err = e.create(ctx, o, secrets, covered)
	}
	if err != nil {
		return err
	}
	if !stored.CreatedAt.Equal(o.CreatedAt) || stored.Origin.Upload != o.Origin.Upload {
		return commandError("rollout_exists", "there is another rollout "+o.ID, "", "Run the command again.")
	}
	sealed, err := secrets.Seal(ctx, e.Runs.Vault.Sealer, openKey(o.ID))
	if err != nil {
		return err
	}
	if _, err := write(ctx, e, openKey(o.ID), &runner{Sealed: sealed}, ""); err != nil {
		return err
	}
	return e.log().Append(ctx, o.ID, started(stored))
}

// create fills in the remaining fields of o, the definition of a new rollout. It stores the definition together with the app version to
// deploy, and returns the stored definition.
func (e *Engine) create(ctx context.Context, o *spec.Order, secrets spec.Secrets, covered func(addrs.StackRef) bool) (*spec.Order, error) {
	if err := audit.CheckMessage(o.Origin.Message); err != nil {
		return nil, err
	}

	o.Start = spec.Start{Version: o.ID}
	o.Origin.Commit = audit.Commit(o.Origin.Commit)
	o.Origin.SourceURL = audit.SourceURL(o.Origin.SourceURL)
	o.Origin.Subject = audit.Subject(o.Origin.Commit, o.Origin.Subject)
	o.Origin.Message = audit.Message(o.Origin.Message)
	var err error
	switch {
	case o.Retry != nil && o.Revert != nil:
		err = commandError("invalid_submission", "a rollout can't be both a retry and a revert", "", "")
	case o.Retry != nil:
		err = e.prepareRetry(ctx, o)
	case o.Revert != nil:
		err = e.prepareRevert(ctx, o, covered)
	}
	if err == nil {
		err = e.Usable(ctx, o)
	}
	if err == nil && o.Version() == o.ID && len(o.Stacks) > 0 {
		err = versions.StoreOf(e.Runs).PutParameters(ctx, o.ID, secrets)
	}
	if err != nil {
		return nil, err
	}

	baseline := o.Start.Baseline // A retry has one already.
	var preparing errgroup.Group
	if len(o.Stacks) > 0 {
		preparing.Go(func() error { return e.Site.Keep(ctx, o) })
	}
	if baseline == nil {
		preparing.Go(func() (err error) {
			baseline, err = e.baseline(ctx, o.Targets())
			return err
		})
	}
	if err := preparing.Wait(); err != nil {
		return nil, err
	}

	o.Start.Baseline = baseline
	if o.Start.Sequence, err = e.takeRank(ctx, o); err != nil {
		return nil, err
	}
	o.Start.Rank = cmp.Or(o.Start.Rank, o.Start.Sequence)

	o.Hash = rollout.Hash(o.Program())
	return write(ctx, e, orderKey(o.ID), o, "")
}

// prepareRetry fills in o, the definition of a retry, by copying from the failed rollout. The caller chooses only the URL that receives
// events, the approval timeout and the credentials. A retry reuses the failed rollout's secret parameters, so a caller who could choose the
// stacks could send those secrets to a stack of their own.
func (e *Engine) prepareRetry(ctx context.Context, o *spec.Order) error {
	if !spec.ValidID(o.Retry.Of) {
		return commandError("invalid_submission", "the retry names no rollout", "", "")
	}
	failed, err := e.Order(ctx, o.Retry.Of)
	if err != nil {
		return err
	}
	j, summary, err := e.loadLog(ctx, failed.ID)
	what := "rollout " + failed.ID + " can't be run again"
	switch {
	case err != nil:
		return err
	case !summary.Over() && summary.Failure != nil:
		return commandError("retry_refused", what, "its revert has not ended", diag.Slipway("runs show", failed.ID), " shows what it waits for.")
	case summary.Failure == nil:
		return commandError("retry_refused", what, "it is "+cmp.Or(summary.Status, eventlog.Running), "Only a rollout that has failed can be run again.")
	case eventlog.HasReason(summary.Failure, codes.Superseded):
		return commandError("retry_refused", what, "a newer rollout has superseded it", "Start a new rollout.")
	case failed.Revert != nil:
		return commandError("retry_refused", what, "it is a revert", diag.Slipway("runs show", failed.ID), " prints the commands that repeat it.")
	case failed.Legacy:
		return commandError("retry_refused", what, "release 0.2.0 began it, and did not keep its assembly", "Start a new rollout.")
	}
	o.Name = failed.Name
	o.Drivers = failed.Drivers
	o.Functions = failed.Functions
	o.Policies = failed.Policies
	o.Organization = failed.Organization
	o.Flow = failed.Flow
	o.Environments = failed.Environments
	o.VersionSet = failed.VersionSet
	o.Stacks = failed.Stacks
	o.StateFormat = failed.StateFormat
	o.PolicyTimeout = failed.PolicyTimeout
	o.Settings = failed.Settings
	mine := o.Origin
	o.Origin = failed.Origin
	o.Origin.Role = mine.Role
	o.Origin.Roles = mine.Roles
	o.Origin.Upload = mine.Upload
	o.Origin.CallerARN = mine.CallerARN
	o.Origin.SourceURL = mine.SourceURL
	o.Origin.Message = cmp.Or(mine.Message, failed.Origin.Message)
	o.Origin.FirstUpload = cmp.Or(failed.Origin.FirstUpload, failed.Origin.Upload)
	o.Start.Version = failed.Version()
	o.Start.FirstStep = failed.Start.FirstStep
	// The retry starts at the stage that failed, but only if the failed rollout got past its initial checks. A failed check also names a
	// stage, although no stage has run at that point.
	if at := summary.Failure.Position; len(at) > 0 && hasBegun(j.Events) {
		o.Start.FirstStep = max(at[0], o.Start.FirstStep)
	}
	if o.Retry.AllowStale {
		return nil
	}
	o.Start.Rank = failed.Start.Rank
	o.Start.Baseline = failed.Start.Baseline
	reverted, err := e.revertedBefore(ctx, o, []int{o.Start.FirstStep})
	if err != nil || len(reverted) == 0 {
		return err
	}
	return commandError("retry_refused", what, strings.Join(reverted, " "),
		"Start a new rollout, or skip that stage nevertheless with ", diag.Slipway("rollout retry", failed.ID).Flags("--allow-stale"), ".")
}

// hasBegun reports whether a rollout has passed its checks and started a stage or a step.
func hasBegun(events []eventlog.Event) bool {
	return slices.ContainsFunc(events, func(e eventlog.Event) bool { return e.Type == rollout.StageStarted || e.Type == rollout.StepStarted })
}

// prepareRevert computes the deployments that return the environments in o.Revert to an earlier version.
func (e *Engine) prepareRevert(ctx context.Context, o *spec.Order, covered func(addrs.StackRef) bool) error {
	o.Drivers = nil
	o.Functions = nil
	o.Policies = nil
	o.Flow = nil
	o.Environments = nil
	o.Stacks = nil
	o.Callback = ""
	o.Settings = nil
	named := func(r *versions.Record) bool { return slices.Contains(o.Revert.Environments, r.Environment()) }
	all, err := e.observeRecords(ctx, named)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(o.Revert.Environments, func(name string) bool { return !hasEnvironment(all, name) }) { // It may name a Stage.
		if all, err = e.observeRecords(ctx, func(r *versions.Record) bool { return r.Environment() != "" && covered(r.Stack) || named(r) }); err != nil {
			return err
		}
	}

	names := o.Revert.Environments
	o.Revert.Environments = nil
	for _, name := range names {
		environment := versions.EnvironmentNamed(all, name)
		if slices.Contains(o.Revert.Environments, environment) {
			continue
		}

		stacks, err := versions.InEnvironment(all, environment, o.Revert.Stack, covered)
		if err != nil {
			return err
		}
		r, err := e.returnOf(ctx, o, stacks)
		if err != nil {
			return err
		}
		o.Revert.Environments = append(o.Revert.Environments, environment)
		o.Start.Returns = append(o.Start.Returns, r)
	}
	if len(o.Start.Returns) == 0 {
		return commandError("invalid_submission", "the revert names no environment", "", "")
	}
	return nil
}

func hasEnvironment(stacks []versions.Observed, name string) bool {
	return slices.ContainsFunc(stacks, func(s versions.Observed) bool { return s.Environment() == name })
}

// returnOf chooses the versions of one environment's stacks, and checks that the caller may deploy them.
func (e *Engine) returnOf(ctx context.Context, o *spec.Order, stacks []versions.Observed) (spec.Return, error) {
	environment := stacks[0].Environment()
	pending := ""
	if o.Revert.To == "" {
		pending = versions.Pending(stacks)
	}
	if err := e.refuseIfOpen(ctx, environment, pending); err != nil {
		return spec.Return{}, err
	}
	failed, err := e.ifFailed(ctx, pending)
	if err != nil {
		return spec.Return{}, err
	}

	decision, err := revert.Decide(versions.Histories(stacks), o.Revert.To, failed)
	if why, refused := errors.AsType[diag.Diagnostics](err); refused {
		why[0].Detail = why[0].Summary + ", because " + why[0].Detail
		why[0].Summary = "the environment " + environment + " can't be reverted"
		why[0].Code = "revert_refused"
		return spec.Return{}, why
	}

	r := versions.ReturnOf(stacks, decision)
	err = e.checkReturn(ctx, o, &r)
	return r, err
}

// ifFailed returns a version, which may be "", if its rollout has failed or was refused. Whoever reverts then may only mean that rollout.
// It returns "" if a person has rejected or cancelled the rollout.
func (e *Engine) ifFailed(ctx context.Context, version string) (string, error) {
	if version == "" {
		return "", nil
	}
	_, summary, err := e.loadLog(ctx, version)
	if err != nil {
		return "", err
	}

	if end := eventlog.StandingOf(summary); end != standing.Failed && end != standing.Refused {
		return "", nil
	}
	return version, nil
}

// refuseIfOpen refuses the revert of an environment if a rollout may still deploy a version to it, which may be "". The revert would wait
// behind that rollout, and then be stale.
func (e *Engine) refuseIfOpen(ctx context.Context, environment, version string) error {
	if version == "" {
		return nil
	}
	open, err := e.openOrders(ctx)
	if err != nil {
		return err
	}

	for _, o := range open {
		if o.Version() != version {
			continue
		}
		_, summary, err := e.loadLog(ctx, o.ID)
		if err != nil {
			return err
		}
		if summary.Over() { // One that has ended stays listed until its events are delivered.
			continue
		}
		ending, err := e.IsEnding(ctx, o.ID)
		if err != nil {
			return err
		}

		what := "the environment " + environment + " can't be reverted"
		repeat := diag.Say(diag.Slipway("runs watch", o.ID), ", and then repeat the revert.")
		if ending {
			return commandError("revert_refused", what, "rollout "+o.ID+" is stopping, but has not ended yet", "Wait for its end with ", repeat)
		}
		return commandError("revert_refused", what, "rollout "+o.ID+" has not changed it yet, but has not ended",
			"Run ", diag.Slipway("cancel", o.ID), ", wait for its end with ", repeat)
	}
	return nil
}

// checkReturn checks that the user who started the rollout may revert one environment as r describes. It also sets that user's IAM roles in
// r.Targets.
func (e *Engine) checkReturn(ctx context.Context, o *spec.Order, r *spec.Return) error {
	w, err := e.returnWork(ctx, o, *r)
	if failed, ok := errors.AsType[*spec.Failure](err); ok {
		refusal := diag.Diagnostic{Severity: diag.Error, Code: "revert_refused", Summary: "the environment " + r.Environment + " can't be reverted"}
		return diag.Diagnostics{refusal.WithDetail(failed)}
	}
	if err != nil {
		return err
	}
	r.Targets = w.Targets
	return e.Site.MayWork(ctx, o, w)
}

func started(o *spec.Order) eventlog.Event {
	e := eventlog.Event{
		Number: 1, Time: o.CreatedAt, Type: eventlog.Started, Message: o.Name, By: o.Caller, ByARN: o.Origin.CallerARN,
		Steps: eventlog.Steps(o), Environments: eventlog.Environments(o), Request: o.Origin.Message,
	}
	if o.Revert == nil && len(o.Stacks) > 0 {
		e.Version = o.Version()
		e.Commit = o.Origin.Commit
		e.Subject = o.Origin.Subject
	}
	e.Sequence = o.Start.Sequence
	return fitted(e)
}

// Usable returns an error if the rollout's callback URL, or any of its functions or policies, can't be used. For example, the rollout may
// not be allowed to invoke a function, or a policy may not compile.
func (e *Engine) Usable(ctx context.Context, o *spec.Order) error {
	var functions []spec.Function
	for _, name := range slices.Sorted(maps.Keys(o.Functions)) {
		functions = append(functions, o.Functions[name])
	}
	for _, p := range o.Policies {
		if p.Language == "" {
			functions = append(functions, spec.Function{ARN: p.Name})
		} else if err := CheckPolicy(ctx, p); err != nil {
			return err
		}
	}
	for _, f := range functions {
		if _, err := e.Site.Function(ctx, o, f); err != nil {
			return err
		}
	}
	if o.Callback == "" {
		return nil
	}
	return e.mayReport(ctx, o)
}

// mayReport returns an error unless the rollout is allowed to send its events to its callback URL.
func (e *Engine) mayReport(ctx context.Context, o *spec.Order) error {
	origin, err := CallbackOrigin(o.Callback)
	if err != nil {
		return err
	}
	return e.Site.MayReach(ctx, o, origin)
}
