package runstore

import (
	"context"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Every caller of a control plane may start executions, under any name and with any input. So the planner accepts only the names that
// belong to a run, and the names that the control plane chooses have a part that callers can't compute. A name need only be secret
// until its execution has started, because Step Functions never starts a second one under it.

// WithExecutionName prepares the header of a new run whose execution the engine starts. A secret name is not stored in it yet.
func (r Runs) WithExecutionName(h runlog.Header) runlog.Header {
	h.SecretNames = r.Shared
	if !r.Shared {
		h.Execution = ExecutionName(h, "", 0)
	}
	return h
}

// Secret returns the secret of a deployment, which is a keyed digest of its ID.
func (r Runs) Secret(ctx context.Context, root string) (string, error) {
	if r.Vault == nil {
		return "", fmt.Errorf("naming the executions of run %s: there is no vault key", root)
	}
	secret, err := r.Vault.Sealer.Digest(ctx, "executions", []byte(root))
	if err != nil {
		return "", fmt.Errorf("naming the executions of run %s: %w", root, err)
	}
	return secret, nil
}

// Execution returns the name of a run's first execution.
func (r Runs) Execution(ctx context.Context, h runlog.Header) (string, error) {
	if (h.SecretNames || h.Inline) && h.Execution != "" {
		return h.Execution, nil
	}
	return r.Successor(ctx, h, 0)
}

// Successor returns the name of the execution in which a run continues after a decision.
func (r Runs) Successor(ctx context.Context, h runlog.Header, decision int) (string, error) {
	secret, err := r.secretOf(ctx, h)
	return ExecutionName(h, secret, decision), err
}

func (r Runs) secretOf(ctx context.Context, h runlog.Header) (string, error) {
	if !h.SecretNames {
		return "", nil
	}
	return r.Secret(ctx, h.Root)
}

// Owns reports whether an execution is the run's first one or a successor of that. An empty name is a call from outside any execution. An
// inline run also owns the executions of its deployment.
func (r Runs) Owns(ctx context.Context, h runlog.Header, execution string) (bool, error) {
	if execution == "" || execution == h.Execution {
		return true, nil
	}
	secret, err := r.secretOf(ctx, h)
	if err != nil {
		return false, err
	}
	for n := h.Decision + 1; n > 0; n-- {
		if ExecutionName(h, secret, n) == execution {
			return true, nil
		}
	}
	if !h.Inline {
		return ExecutionName(h, secret, 0) == execution, nil
	}
	parent, err := r.Header(ctx, h.Parent)
	if err != nil {
		return false, err
	}
	return r.Owns(ctx, parent, execution)
}
