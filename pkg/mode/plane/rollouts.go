package plane

import (
	"cmp"
	"context"
	"time"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/rollout/board"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/rollout/versions"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Rollouts starts and controls rollouts. The command line reads their progress from the run log. Each call returns once the request is
// stored durably. A denial is returned as diag.Diagnostics.
type Rollouts interface {
	// Begin stores a rollout and its assembly, and fills in o.Origin. asm is nil for a rollout without stacks.
	Begin(ctx context.Context, o *spec.Order, secrets spec.Secrets, asm *assembly.Assembly) error
	Decide(ctx context.Context, id string, d spec.Decision) error
	Cancel(ctx context.Context, id, by string) error
	// Attend is called repeatedly while a command shows a rollout's progress. In a mode where local processes execute rollouts, Attend makes
	// this process take over the rollout if no process is executing it. It reports whether this process is working on the rollout. The result
	// is false once the rollout has ended, and while the rollout waits for a decision.
	Attend(ctx context.Context, id string) (bool, error)
	// Detach lets a rollout (a sequence of deploys) keep running after this process has exited.
	Detach(ctx context.Context, id string) error
}

// RolloutQueries reads the data about rollouts that not every caller may see. That data is kept out of the run log, which all callers can
// read. A control plane returns data only for the stacks that its admission policy lets the caller access.
type RolloutQueries interface {
	// Plans returns the plans that are awaiting approval in a rollout.
	Plans(ctx context.Context, id string) (spec.Review, error)
	// Versions returns which version of the app the rollouts have deployed to each environment.
	Versions(ctx context.Context) ([]versions.Deployed, error)
	// Board returns where each app is on its way to production. On a control plane, each call starts a Step Functions execution.
	Board(ctx context.Context) (board.Board, error)
}

// ReadBoard returns the board of a Plane, with the runs that only its viewer can list.
func ReadBoard(ctx context.Context, can Capabilities, log runlog.Store, now time.Time) (board.Board, error) {
	listing := parallel.Start(func() ([]runlog.Header, error) { return board.RunsFor(ctx, log) })
	b, err := can.RolloutQueries.Board(ctx)
	runs, unlisted := listing.Result()

	b.AddRuns(runs, can.Principal, now)
	return b, cmp.Or(err, unlisted)
}
