package command

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// loginError matches the errors that package signin returns. It is an interface, so that this file need not import signin. A build that
// supports only --local leaves that package out.
type loginError interface {
	error
	LoginProblem() diag.Diagnostic
}

// ended is called when the credentials have expired, and can't be renewed.
func (l *login) ended(err error) {
	if instead := l.instead.Load(); instead != nil {
		(*instead)(err)
	} else if l.end != nil {
		l.end(err)
	}
}

// problem returns the diagnostics for a command that failed for lack of credentials, and nil otherwise. If credentials are missing,
// all other errors are just consequences of that.
func (l *login) problem(ctx context.Context, err error) diag.Diagnostics {
	ended, ok := errors.AsType[loginError](errors.Join(context.Cause(ctx), err))
	if !ok {
		return nil
	}
	d := ended.LoginProblem()
	if l.unfinished.Plain != "" {
		d = d.WithNext(l.unfinished)
	}
	return diag.Diagnostics{d}
}

// expiredCredentialsAdvice returns the advice to print when credentials expire during a run. It describes the state of the run's stacks, and
// how to go forward and back. begun has the stacks whose deploys have begun, and have not succeeded.
func expiredCredentialsAdvice(stacks []*assembly.Stack, begun []addrs.StackRef, runID string, c *change) diag.Text {
	if c.plane.Capabilities().Reports != nil {
		return diag.Say("The control plane continues the run. Log in again, and follow it with ", diag.Slipway("runs watch", runID), ", or stop it with ",
			diag.Slipway("cancel", runID), ".")
	}

	_, done, _ := c.words()
	advice := subject(stacks) + " may be partly " + done + ", and still locked. The completed changes stay, and AWS finishes those in progress. "
	if len(begun) == 0 {
		return diag.Say(advice, "Log in again, and repeat the command. It recovers run ", runID, " and continues.")
	}
	return diag.Say(advice, "Log in again. To go forward, repeat the command. To go back, or to finish a rollback that has begun, run ",
		diag.Slipway("rollback").On(begun...), ". Either command first recovers run ", runID, ".")
}

// begunDeploys is a views.Renderer that lists the outermost stacks whose deploys have begun, and have not succeeded. It uses only events,
// because nothing can be read once the credentials have ended.
type begunDeploys struct{ stacks []addrs.StackRef }

// Events implements views.Renderer.
func (b *begunDeploys) Events(list []runlog.Event) {
	for _, e := range list {
		stack := addrs.StackRef{Account: e.Account, Region: e.Region, Name: e.Stack}
		if e.Command != runlog.CommandDeploy || e.Stack == "" || stack != addrs.Outermost(stack) {
			continue
		}

		switch i := slices.Index(b.stacks, stack); {
		case e.Type == runlog.RunStarted && i < 0:
			b.stacks = append(b.stacks, stack)
		case e.Type == runlog.RunFinished && e.Result == runlog.ResultSucceeded && i >= 0:
			b.stacks = slices.Delete(b.stacks, i, i+1)
		}
	}
}

// Tick implements views.Renderer.
func (*begunDeploys) Tick(time.Time) {}

// Finish implements views.Renderer.
func (*begunDeploys) Finish() {}
