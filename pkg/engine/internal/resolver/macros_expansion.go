package resolver

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/aws/macro"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// expansion is one template to expand.
type expansion struct {
	runner MacroRunner
	root   string
	acting acting.Acting
	req    macro.Request
	inputs string
}

// newExpansion describes the expansion of a stack's template. gen has the parameters of the last deploy, and may be nil. ctx must carry the
// stack and its role.
func (r MacroRunner) newExpansion(ctx context.Context, req request.Request, s request.Stack, body []byte, gen *state.Generation) (expansion, error) {
	x := expansion{runner: r, root: req.VaultRun(), acting: acting.Of(ctx), req: macro.Request{Stack: s.Name, Body: body, Key: s.TemplateKey, Parameters: s.Parameters}}
	if gen != nil && s.Passed == nil {
		x.req.Kept = gen.Parameters
	}
	values := maps.Clone(x.req.Kept)
	if values == nil {
		values = map[string]string{}
	}
	maps.Copy(values, s.Parameters)
	given, err := format.Marshal(values)
	if err != nil {
		return x, fmt.Errorf("digesting the parameters of stack %s: %w", s.Name, err)
	}
	x.inputs = runstore.Digest(runstore.StackID(s.StackRef), s.TemplateKey, string(given))
	return x, nil
}

// run advances the expansion, and returns the key of the expanded template. The error is a *MacroRunning while the macros run, and
// diag.Diagnostics if the expansion has failed. The warnings name the transient stacks that could not be deleted.
func (x expansion) run(ctx context.Context) (key string, warnings diag.Diagnostics, err error) {
	if r, err := x.result(ctx); err != nil || r != nil {
		return x.take(r, nil, err)
	}
	attempt, fresh, err := x.latest(ctx)
	if err != nil {
		return "", nil, err
	}
	p := macro.Progress{Status: macro.Absent}
	if !fresh {
		if p, err = x.runner.Macros.Poll(ctx, x.req, attempt.Handle); err != nil {
			return x.fail(ctx, attempt, err)
		}
	}
	if p.Status == macro.Refused {
		if err := x.runner.Macros.Discard(ctx, attempt.Handle); err != nil {
			warnings = diag.Diagnostics{macro.Left(x.req.Stack, attempt.Handle, err)}
		}
		if attempt, _, err = x.attempt(ctx, attempt.Handle.Attempt+1, attempt.Handle.Started); err != nil {
			return "", warnings, err
		}
		p.Status = macro.Absent
	}
	switch p.Status {
	case macro.Done:
		var r result
		if r.TemplateKey, err = runstore.KeepTemplate(ctx, x.runner.Objects, p.Body, "expanded template of stack "+x.req.Stack); err != nil {
			return "", nil, err
		}
		return x.conclude(ctx, attempt, r)
	case macro.Absent:
		return x.start(ctx, attempt, warnings)
	}
	return "", nil, x.wait(p)
}

// start creates the change set of an attempt. The change set may be missing because a concurrent process has got the result and deleted it.
// So start checks for a result before the request, to avoid running the macros again, and after it, to delete a stack that it has created
// needlessly.
func (x expansion) start(ctx context.Context, attempt attempt, warnings diag.Diagnostics) (string, diag.Diagnostics, error) {
	if r, err := x.result(ctx); err != nil || r != nil {
		return x.take(r, warnings, err)
	}
	p, err := x.runner.Macros.Start(ctx, x.req, attempt.Handle)
	if err != nil {
		return x.fail(ctx, attempt, err)
	}
	r, err := x.result(ctx)
	if err != nil {
		return "", warnings, err
	}
	h, err := x.runner.Runs.Header(ctx, x.root)
	switch {
	case err != nil:
		return "", warnings, err
	case r == nil && h.Result == "":
		return "", warnings, x.wait(p)
	}
	if err := x.runner.Macros.Discard(ctx, attempt.Handle); err != nil {
		warnings = append(warnings, macro.Left(x.req.Stack, attempt.Handle, err))
	}
	if r == nil {
		return "", warnings, fmt.Errorf("run %s has ended meanwhile: %w", x.root, runlog.ErrFenced)
	}
	return x.take(r, warnings, nil)
}

// fail stores diag.Diagnostics as the expansion's result. It returns any other error without storing it, so the next call tries again.
func (x expansion) fail(ctx context.Context, attempt attempt, err error) (string, diag.Diagnostics, error) {
	problems, err := runstore.AsDiagnostics(err)
	if err != nil {
		return "", nil, err
	}
	return x.conclude(ctx, attempt, result{Problems: problems})
}

// conclude stores a result, or uses the one that is already stored, and deletes the transient stack.
func (x expansion) conclude(ctx context.Context, attempt attempt, r result) (string, diag.Diagnostics, error) {
	if err := runstore.PutOnce(ctx, x.runner.Objects, resultKey(x.root, x.inputs), &r); err != nil {
		return "", nil, err
	}
	var warnings diag.Diagnostics
	if err := x.runner.Macros.Discard(ctx, attempt.Handle); err != nil {
		warnings = append(warnings, macro.Left(x.req.Stack, attempt.Handle, err))
	}
	return x.take(&r, warnings, nil)
}

func (x expansion) take(r *result, warnings diag.Diagnostics, err error) (string, diag.Diagnostics, error) {
	switch {
	case err != nil:
		return "", warnings, err
	case len(r.Problems) > 0:
		return "", nil, append(slices.Clone(r.Problems), warnings...)
	}
	return r.TemplateKey, warnings, nil
}

func (x expansion) wait(p macro.Progress) error {
	return &MacroRunning{Stacks: []addrs.StackRef{x.acting.Stack}, Wait: p.Wait}
}

// result returns the stored result of the expansion, or nil if it has not ended.
func (x expansion) result(ctx context.Context) (*result, error) {
	var r result
	err := runstore.Get(ctx, x.runner.Objects, resultKey(x.root, x.inputs), &r)
	if runstore.IsAbsent(err) {
		return nil, nil
	}
	return &r, err
}

// latest returns the last attempt. If there is none it creates the first, and fresh reports whether this process created it.
func (x expansion) latest(ctx context.Context) (last attempt, fresh bool, err error) {
	for n := 1; ; n++ {
		var a attempt
		err := runstore.Get(ctx, x.runner.Objects, attemptKey(x.root, x.inputs, n), &a)
		switch {
		case runstore.IsAbsent(err) && n == 1:
			return x.attempt(ctx, 1, x.runner.Clock.Now().UTC())
		case runstore.IsAbsent(err):
			return last, false, nil
		case err != nil:
			return last, false, err
		}
		last = a
	}
}

// attempt stores an attempt before its first request. If two processes race, one conditional write wins and both get that attempt. fresh
// reports whether this process won.
func (x expansion) attempt(ctx context.Context, n int, started time.Time) (a attempt, fresh bool, err error) {
	a = attempt{Handle: macro.NewHandle(runstore.Digest(x.root, x.inputs), n, started), Stack: x.acting.Stack}
	if x.acting.Role != (acting.Role{}) {
		a.Role = &x.acting.Role
	}
	body, err := format.Marshal(&a)
	if err != nil {
		return a, false, fmt.Errorf("encoding an attempt at the macros of stack %s: %w", x.req.Stack, err)
	}
	key := attemptKey(x.root, x.inputs, n)
	_, err = x.runner.Objects.Put(ctx, key, body, objectstore.Condition{IfNoneMatch: true})
	if errors.Is(err, objectstore.ErrPrecondition) {
		return a, false, runstore.Get(ctx, x.runner.Objects, key, &a)
	}
	if err != nil {
		return a, false, fmt.Errorf("writing %s: %w", key, err)
	}
	return a, true, nil
}

// bound returns the key of the expanded template of the plan that a run is bound to. It returns "" if there is no such plan, or if the
// inputs of the macros have changed since.
func (x expansion) bound(ctx context.Context, req request.Request, s request.Stack) (string, error) {
	if req.PlanRun == "" {
		return "", nil
	}
	views, err := x.runner.Documents.Views(ctx, x.runner.Objects, req.PlanRun)
	if err != nil {
		if runstore.IsAbsent(err) {
			return "", nil
		}
		return "", err
	}
	if b := views.Bindings[runstore.StackID(s.StackRef)]; b.Macros == x.inputs {
		return b.Expanded, nil
	}
	return "", nil
}
