package durable

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/engine/option"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/revert"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/rollout/versions"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// returnWork returns the deployment that reverts one environment, as r specifies. It is the one that `slipway revert` would make.
func (e *Engine) returnWork(ctx context.Context, o *spec.Order, r spec.Return) (Work, error) {
	targets, err := e.targetsOfReturn(ctx, o, r)
	if err != nil {
		return Work{}, err
	}

	w, err := workWithoutSettings(o, targets, r.Options)
	w.Version = r.To
	w.Returning = true
	w.Chosen = &revert.Chosen{Decision: decisionOf(o, r)}
	w.Options.Revert = &request.Revert{To: r.To}
	w.Options.Replace = r.Replace
	w.Options = option.ForRevert(w.Options)

	w.Commit = ""
	w.Subject = ""
	for _, one := range w.Chosen.Stacks {
		if cmp.Or(one.Rollout, one.Version) == r.To {
			w.Commit = one.Commit
			w.Subject = one.Subject
		}
	}
	if o.Revert == nil {
		w.Message = "" // It is about the version that has failed.
	}
	return w, err
}

// workWithoutSettings is newWork for a deploy whose options include those of its cdk.json already.
func workWithoutSettings(o *spec.Order, targets []spec.Target, options map[string]any) (Work, error) {
	bare := *o
	bare.Settings = nil
	return newWork(&bare, runlog.CommandDeploy, targets, options)
}

// targetsOfReturn returns the stacks of a revert with the roles of their environment, or else with those of the revert's caller.
func (e *Engine) targetsOfReturn(ctx context.Context, o *spec.Order, r spec.Return) ([]spec.Target, error) {
	if o.Revert == nil && r.Stacks != nil {
		return r.Targets, nil
	}

	// Release 0.12.0 has not listed the newer stacks.
	records, err := e.recordsOf(ctx, slices.Concat(stackRefsOf(r.Targets), r.Left))
	if err != nil {
		return nil, err
	}

	var targets []spec.Target
	orders := map[string]*spec.Order{}
	for _, record := range records {
		last := record.LastDeploy()
		if last == nil || has(targets, record.Stack) {
			continue
		}

		source := orders[last.Version]
		if source == nil {
			if source, err = e.Order(ctx, last.Version); err != nil {
				return nil, asFailure(codes.VersionUnavailable, err)
			}
			source.Origin.Role = o.Origin.Role
			source.Origin.Roles = o.Origin.Roles
			orders[last.Version] = source
		}

		target := last.Target
		if again, err := source.Target(target.Environment, target.Service); err == nil {
			target.Role = again.Role
		}
		target.Environment = r.Environment
		targets = append(targets, target)
	}

	if len(targets) == 0 {
		return nil, spec.Failf("stale", "the revert is stale: a rollout has destroyed the stacks of %s", r.Environment)
	}
	return targets, nil
}

// decisionOf returns the decision of a revert. It converts one of release 0.12.0 or earlier.
func decisionOf(o *spec.Order, r spec.Return) revert.Decision {
	d := r.Decision
	if d.Stacks != nil {
		return d
	}

	d.Stacks = map[string]request.Return{}
	for _, target := range r.Targets {
		d.Stacks[target.Place.String()] = request.Return{Reversal: runlog.Reversal{Version: r.To, To: r.To, Automatic: o.Revert == nil}, Rollout: r.To}
	}
	for _, caution := range r.Cautions {
		d.Warn(r.Targets[0].Place.String(), caution)
	}
	return d
}

// requestOfReturn is turn.request for a revert.
func (t *turn) requestOfReturn(ctx context.Context, w Work, runID string) (request.Request, error) {
	stacks, err := t.observeStacks(ctx, stackRefsOf(w.Targets))
	if err != nil {
		return request.Request{}, err
	}

	chosen := &revert.Chosen{Decision: w.Chosen.Decision, NeedsApproval: w.Chosen.NeedsApproval, Histories: map[addrs.StackRef]*revert.History{}}
	for _, h := range versions.Histories(stacks) {
		chosen.Histories[h.StackRef] = h
	}
	if err := t.convertVersions(ctx, chosen, w, stacks, runID); err != nil {
		return request.Request{}, err
	}

	w.Chosen = chosen
	req, err := t.requestFromSite(ctx, w, runID)
	if err != nil {
		return req, t.staleIfRemoved(ctx, stacks, err)
	}

	req.Audit.Rollout = t.order.ID
	req.Audit.Revert = t.auditOfRevert(w)
	req.OfRollout = request.OfRollout{Environment: w.Environment()}
	return req, nil
}

// staleIfRemoved returns the failure of a stale revert in place of a refusal, if somebody has removed one of its stacks since the revert
// was chosen. The stack's versions have then gone with it.
func (t *turn) staleIfRemoved(ctx context.Context, stacks []versions.Observed, refusal error) error {
	if _, isFailure := errors.AsType[*spec.Failure](refusal); !isFailure {
		return refusal
	}

	for _, s := range stacks {
		if len(s.History.Versions) > 0 {
			continue
		}
		if _, err := t.freshness().check(ctx, s.Stack, nil); err != nil {
			return err
		}
	}

	return refusal
}

// convertVersions sets chosen.Converted. For a stack that returns to a version of release 0.12.0 or earlier, it builds the request of that
// rollout again, which puts its secrets into the run's vault.
func (t *turn) convertVersions(ctx context.Context, chosen *revert.Chosen, w Work, stacks []versions.Observed, runID string) error {
	chosen.Converted = map[addrs.StackRef]map[string]*revert.File{}
	chosen.Stacks = maps.Clone(chosen.Stacks)

	wanted := map[string][]versions.Version{}
	for i, s := range stacks {
		chosen.Converted[s.Stack] = s.Files()
		at := s.History.Index(chosen.Stacks[s.Stack.String()].Version)
		if at < 0 || s.History.Versions[at].File != "" {
			continue
		}

		v := *s.Find(s.History.Versions[at].Version)
		v.Target.Role = w.Targets[i].Role
		key := strings.Join([]string{v.ID, v.Target.Environment, hash(v.Options["tags"])}, " ")
		wanted[key] = append(wanted[key], v)
	}

	for _, key := range slices.Sorted(maps.Keys(wanted)) {
		if err := t.convertVersion(ctx, chosen, wanted[key], runID); err != nil {
			return err
		}
	}
	return nil
}

// convertVersion completes the files of one version of several stacks.
func (t *turn) convertVersion(ctx context.Context, chosen *revert.Chosen, ofStacks []versions.Version, runID string) error {
	id := ofStacks[0].ID
	source, err := t.Order(ctx, id)
	if err != nil {
		return asFailure(codes.VersionUnavailable, err)
	}

	targets := collections.Map(ofStacks, func(v versions.Version) spec.Target { return v.Target })
	w, err := workWithoutSettings(t.order, targets, collections.Omit(ofStacks[0].Options, option.OneTimeStepNames()...))
	if err != nil {
		return err
	}
	w.Version = id
	w.Converting = true

	req, err := t.requestFromAssembly(ctx, w, runID)
	if err != nil {
		return err
	}

	requested := stacksByRef(req)
	for _, v := range ofStacks {
		stack := v.Target.Place
		if requested[stack] == nil {
			return spec.Failf(codes.VersionUnavailable, "the assembly of version %s does not have the stack %s", id, stack.Name)
		}

		own := req
		own.Stacks = []request.Stack{*requested[stack]}
		had := cmp.Or(v.Parameters, &request.Inherited{})
		f := revert.NewFile(own, state.Generation{Parameters: had.Parameters, NoEcho: had.NoEcho})
		f.Snapshots = v.Stacks
		f.Entries = chosen.Converted[stack][id].Entries
		chosen.Converted[stack][id] = f

		if r := chosen.Stacks[stack.String()]; r.Rollout == id {
			r.Commit = source.Origin.Commit
			r.Subject = audit.Subject(source.Origin.Commit, source.Origin.Subject)
			r.SourceURL = audit.SourceURL(source.Origin.SourceURL)
			chosen.Stacks[stack.String()] = r
		}
	}
	return nil
}
