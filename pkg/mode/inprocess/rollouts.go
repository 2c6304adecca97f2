package inprocess

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout/board"
	"github.com/slipway-cdk/slipway/pkg/rollout/durable"
	"github.com/slipway-cdk/slipway/pkg/rollout/isolated"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/rollout/versions"
	"github.com/slipway-cdk/slipway/pkg/state/deployed"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// rollouts executes rollouts in this process. If the process exits, its rollout is paused until another command resumes it.
type rollouts struct {
	*durable.Engine
	plane *Plane
	site  durable.LocalSite
}

var _ plane.Rollouts = rollouts{}

func (p *Plane) rollouts() rollouts {
	site := durable.LocalSite{Runs: p.Engine, Dir: p.RolloutDir, Accounts: p.Accounts, CloudWatch: p.CloudWatch}
	return rollouts{plane: p, site: site, Engine: &durable.Engine{
		Runs: p.Engine, Site: site, Program: isolated.Default, Simulated: p.Accounts == nil,
		Executions: durable.InProcess{Executor: p.executor, Machine: rolloutMachine},
	}}
}

// maxFailures is how many times in a row the handler of a rollout's steps may fail before the rollout is paused. Without this limit, the
// state machine would retry for half an hour, which is too long for a user at a terminal.
const maxFailures = 5

var errSuspended = errors.New("this process was suspended or offline for too long, and others may have taken over its runs")

// handle advances a rollout in this process. On a control plane, a Lambda function does the same work. After maxFailures failures in a row,
// handle pauses the rollout and reports why.
func (r rollouts) handle(ctx context.Context, payload []byte) ([]byte, error) {
	p := r.plane
	out, err := durable.Handle(ctx, payload, r.Do)
	if err == nil {
		p.failures.Store(0)
	} else if p.failures.Add(1) == maxFailures {
		p.abandonRuns(pausedBy(err))
	}
	return out, err
}

func pausedBy(why error) error {
	return diag.Diagnostics{{
		Severity: diag.Error, Code: "rollout_paused", Summary: "the rollout is paused", Detail: why.Error(),
	}}.WithNext("Resume it with ", diag.Slipway("runs watch", "ROLLOUT"), ".")
}

// Begin implements plane.Rollouts.
func (r rollouts) Begin(ctx context.Context, o *spec.Order, secrets spec.Secrets, asm *assembly.Assembly) error {
	p := r.plane
	o.Origin = spec.Origin{
		Account: p.Account, Region: p.Region, Roles: p.Roles, OwnStorage: p.OwnStorage,
		Commit: o.Origin.Commit, Subject: o.Origin.Subject, Message: o.Origin.Message, SourceURL: o.Origin.SourceURL,
	}
	if p.Role != nil {
		o.Origin.Role = p.Role.ARN
	}
	r.removeCopiesOfEnded(ctx)
	var err error
	if asm != nil {
		err = r.site.Copy(o.ID, asm)
	}
	if err == nil {
		err = r.Engine.Begin(ctx, o, secrets)
	}
	if err != nil {
		_ = r.site.Release(o.ID) // ignore a cleanup error, and return the original error
	}
	return err
}

// removeCopiesOfEnded removes the local copy of a rollout's assembly if another machine has finished that rollout. It ignores errors,
// because the cleanup is retried at the next rollout.
func (r rollouts) removeCopiesOfEnded(ctx context.Context) {
	for _, id := range r.site.Copied(clock.Real{}.Now().Add(-24 * time.Hour)) {
		if open, err := r.IsOpen(ctx, id); err == nil && !open {
			_ = r.site.Release(id)
		}
	}
}

// rolloutQueries reads the status of rollouts from the state bucket. It applies no access control, because the user can read the whole
// bucket anyway.
type rolloutQueries struct {
	engine  *durable.Engine
	paused  func(ctx context.Context, id string) (bool, error)
	records *deployed.Cache
}

func anyStack(addrs.StackRef) bool { return true }

func (q rolloutQueries) Plans(ctx context.Context, id string) (spec.Review, error) {
	return q.engine.Plans(ctx, id, anyStack)
}

func (q rolloutQueries) Versions(ctx context.Context) ([]versions.Deployed, error) {
	return q.engine.Versions(ctx, anyStack)
}

// Board implements plane.RolloutQueries. It has no freezes, because they bind only the requests to a control plane.
func (q rolloutQueries) Board(ctx context.Context) (board.Board, error) {
	return q.engine.Board(ctx, board.Viewer{Paused: q.paused}, q.records)
}

// Attend implements plane.Rollouts.
func (r rollouts) Attend(ctx context.Context, id string) (bool, error) {
	busy, err := r.Resume(ctx, id, func() error {
		if err := r.resumable(ctx, id); err != nil {
			return err
		}
		if announce := r.plane.Announce; announce != nil {
			if err := announce(ctx); err != nil {
				return err
			}
		}
		return r.plane.recoverDeadRuns(ctx, func(h runlog.Header) bool {
			root, err := r.plane.Log().Header(ctx, h.Root)
			return err == nil && (root.Audit == nil || root.Audit.Rollout == id) // A run of release 0.2.0 does not name its rollout.
		}, false)
	})
	return busy, r.plane.abandonCause(err)
}

// resumable returns an error if this machine can't resume a rollout, for example because it can't get the cloud assembly. The rollout then
// stays paused instead of failing. A rollout that was cancelled or rejected only has to be closed, which any machine can do.
func (r rollouts) resumable(ctx context.Context, id string) error {
	ctx = r.Prefetch(ctx, id)
	if ending, err := r.IsEnding(ctx, id); err != nil || ending {
		return err
	}
	o, err := r.Order(ctx, id)
	if err != nil {
		return err
	}
	why := "release 0.2.0 began it, so its assembly is only on the machine that started it"
	if r.site.CanFetch(o) {
		if err = r.Usable(ctx, o); err == nil {
			return nil
		}
		why = err.Error()
	}
	return diag.Diagnostics{{
		Severity: diag.Error, Code: "rollout_paused", Summary: "rollout " + id + " is paused, and can't be resumed here", Detail: why,
	}}.WithNext("Run ", diag.Slipway("runs watch", id), " on a machine that has this, or end it with ", diag.Slipway("cancel", id), ".")
}

var errPaused = errors.New("no process is running the rollout")

// Detach implements plane.Rollouts. It returns once another process executes the rollout, or the rollout has ended.
func (r rollouts) Detach(ctx context.Context, id string) error {
	checkRunning := func() error {
		_, err := r.Resume(ctx, id, func() error { return errPaused })
		return err
	}
	if err := checkRunning(); !errors.Is(err, errPaused) || r.plane.Carrier == nil {
		return err
	}
	if err := r.resumable(ctx, id); err != nil {
		return err
	}
	ended, err := r.plane.Carrier(ctx, id)
	for gone := false; err == nil && !gone; err = (clock.Real{}).Sleep(ctx, r.plane.poll()) {
		select {
		case <-ended:
			gone = true
		default:
		}
		if err := checkRunning(); !errors.Is(err, errPaused) {
			return err
		}
	}
	if err == nil {
		err = diag.Say("it has ended; ", diag.Slipway("runs watch", id), " shows why").Err()
	}
	return fmt.Errorf("starting a process for rollout %s: %w", id, err)
}
