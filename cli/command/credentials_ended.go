package command

import (
	"context"
	"errors"

	"github.com/slipway-cdk/slipway/pkg/assembly"
	"github.com/slipway-cdk/slipway/pkg/diag"
)

// loginError is the error of package signin, which a build for --local does not link.
type loginError interface {
	error
	LoginProblem() diag.Diagnostic
}

// loginProblem returns what to report if a command has failed for lack of credentials, or nil. All other errors are then consequences.
func (env *environment) loginProblem(ctx context.Context, err error) diag.Diagnostics {
	ended, ok := errors.AsType[loginError](errors.Join(context.Cause(ctx), err))
	if !ok {
		return nil
	}
	d := ended.LoginProblem()
	if env.unfinished != "" {
		d.Next = env.unfinished
	}
	return diag.Diagnostics{d}
}

// withoutLogin returns the advice for credentials that expire during a run: the state of its stacks, and how to continue.
func withoutLogin(plane Plane, stacks []*assembly.Stack, runID string, c change) string {
	if plane.Capabilities().Reports != nil {
		return "The control plane continues the run. Log in again, and follow it with `slipway runs watch " + runID + "`."
	}
	_, done, _ := c.words()
	return subject(stacks) + " may be partly " + done + ", and still locked. The completed changes stay, and AWS finishes those in progress. " +
		"Log in again, and repeat the command. It recovers run " + runID + " and continues."
}
