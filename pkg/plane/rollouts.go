package plane

import (
	"context"

	"github.com/slipway-cdk/slipway/internal/feature/rollouts/spec"
	"github.com/slipway-cdk/slipway/pkg/assembly"
)

// Rollouts is what the command line does with the rollouts of a plane; it reads of them in the run log. Each call returns when what
// it asks for is durable. A refusal is diag.Diagnostics.
type Rollouts interface {
	// Begin records a rollout with its assembly, which is nil where it has no stacks. It completes the order's Origin.
	Begin(ctx context.Context, o *spec.Order, secrets spec.Secrets, asm *assembly.Assembly) error
	Decide(ctx context.Context, id string, d spec.Decision) error
	Cancel(ctx context.Context, id, by string) error
	// Attend is called again and again by who follows a rollout. Where processes carry rollouts and none carries this one, the
	// caller's does from then on. It reports whether that is busy with it: not after its end, nor while it waits for a decision.
	Attend(ctx context.Context, id string) (bool, error)
	// Detach sees to it that a rollout goes on without this process.
	Detach(ctx context.Context, id string) error
}
