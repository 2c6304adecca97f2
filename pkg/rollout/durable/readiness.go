package durable

import (
	"cmp"
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// check validates all steps of a rollout. The built-in driver script calls it before running the first step.
func (t *turn) check(ctx context.Context, calls []builtinCall) (any, error) {
	refused := false
	result, err := checkCalls(calls, func(c builtinCall) error {
		need, err := t.allowed(ctx, c)
		if err == nil && c.Function == builtinBake {
			err = t.checkAlarmAccess(ctx, need.Work)
		}
		refused = refused || err != nil
		t.keepAdvice(err)
		return err
	})
	if err != nil || refused {
		return result, err
	}
	unready, err := t.checkEnvironments(ctx)
	if err != nil {
		return nil, err
	}
	return checkCalls(calls, func(c builtinCall) error {
		if c.Function != builtinDeployAll || unready[c.Inputs.Environments[0]] == nil {
			return nil
		}
		t.keepAdvice(unready[c.Inputs.Environments[0]])
		return unready[c.Inputs.Environments[0]]
	})
}

// checkEnvironments finds the environments whose role can't be assumed, or whose asset storage is missing. While the checks are running,
// the error is a *step that tells the state machine what to do next. A rollout with one deploy in one environment is not checked, because
// that deploy performs the same check before it changes anything.
func (t *turn) checkEnvironments(ctx context.Context) (map[string]*spec.Failure, error) {
	var jobs []job
	var positions [][]int
	for _, s := range t.order.Steps() {
		for _, environment := range s.Environments {
			targets, err := t.order.Services(environment, s.Services)
			if s.Type != spec.DeployType || err != nil {
				continue
			}
			if w, err := newWork(t.order, runlog.CommandDeploy, targets, s.Options); err == nil {
				jobs = append(jobs, job{key: "ready" + planKey(s.Position, environment), work: w.Readiness(), preview: true})
				positions = append(positions, s.Position)
			}
		}
	}
	if t.Simulated || t.order.Legacy || len(jobs) < 2 {
		return nil, nil
	}
	if err := t.runJobs(ctx, jobs, planConcurrency); err != nil {
		return nil, err
	}
	if stop, err := t.Stopped(ctx, t.order.ID); err != nil || stop != nil {
		return nil, cmp.Or[error](err, stop)
	}
	unready := map[string]*spec.Failure{}
	for i, j := range jobs {
		p := t.progress(j.key)
		environment := j.work.Environment()
		earlier := slices.DeleteFunc(t.order.Steps(), func(s spec.Step) bool { return slices.Compare(s.Position, positions[i]) >= 0 })
		if p.Failure == nil {
			continue
		}
		// If the check was interrupted or never started, its failure proves nothing about the environment, so it causes only a warning. For
		// example, the check is a plan, so it can't start if the admission policy lets the caller deploy but not plan.
		checked := false
		if p.Run != "" {
			h, err := t.header(ctx, p.Run)
			if err != nil {
				return nil, err
			}
			checked = h.Epoch == 0
		}
		if !checked || t.order.MayPrepare(earlier, j.work.Targets) {
			t.warn("%s may not be ready for its deploy: %s", environment, p.Failure)
			continue
		}
		unready[environment] = spec.Failf("environment_invalid", "%s is not ready for its deploy: %s", environment, p.Failure)
	}
	return unready, nil
}
