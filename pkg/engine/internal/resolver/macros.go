package resolver

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strconv"
	"time"

	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/aws/macro"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// MacroRunner has CloudFormation expand the macros of a template, by creating a change set for a transient stack.
//
// An expansion takes from seconds to ten minutes, and no process waits for it. The first call of Source starts it, and each later call
// polls it. All progress is in the object store, so any process can continue it.
//
// A macro may return a different result each time, so a deployment expands each combination of stack, template and parameters once. The
// runs of its stacks reuse the result of its planning, and a deploy that is bound to a displayed plan reuses that plan's template.
//
// Each attempt is stored below the deployment's run, with the name of its transient stack, before the first request to AWS. The process
// that gets the result deletes the stack. When the deployment closes, Discard deletes the stacks of all attempts, in case a process has
// crashed or was late.
type MacroRunner struct {
	Objects objectstore.Store
	Runs    runstore.Runs
	Clock   clock.Clock
	// Macros runs the macros in AWS. It is nil if there is no AWS endpoint that can run them.
	Macros MacroService
	// Simulated is true in the sandbox, which simulates the transforms that the CDK writes.
	Simulated bool
	Logger    *slog.Logger
	// Documents may be nil.
	Documents *runstore.DocumentCache
}

// MacroService runs the macros of a template in AWS, for the stack in the context. *macro.Expander implements it for one account and
// region, and documents the errors.
type MacroService interface {
	Start(ctx context.Context, req macro.Request, h macro.Handle) (macro.Progress, error)
	Poll(ctx context.Context, req macro.Request, h macro.Handle) (macro.Progress, error)
	Discard(ctx context.Context, h macro.Handle) error
}

// attempt is stored as slipway/runs/{root}/macros/{inputs}/{n}.json. It describes one attempt to expand a template, and has the stack and
// role that are needed to delete its transient stack.
type attempt struct {
	Handle macro.Handle   `json:"handle"`
	Stack  addrs.StackRef `json:"stack"`
	Role   *acting.Role   `json:"role,omitempty"`
}

// result is stored as slipway/runs/{root}/macros/{inputs}/result.json. It has the key of the expanded template, or the reasons why the
// expansion failed.
type result struct {
	TemplateKey string           `json:"templateKey,omitempty"`
	Problems    diag.Diagnostics `json:"problems,omitempty"`
}

func attemptKey(root, inputs string, n int) string {
	return layout.MacroAttempt.Key(root, inputs, strconv.Itoa(n))
}

func resultKey(root, inputs string) string {
	return layout.MacroResult.Key(root, inputs)
}

// MacroRunning is the error for stacks that can't be planned yet because their macros are running. The caller tries again after Wait.
type MacroRunning struct {
	Stacks []addrs.StackRef
	Wait   time.Duration
}

// Error implements error.
func (m *MacroRunning) Error() string {
	return fmt.Sprintf("the macros of %d stacks are running", len(m.Stacks))
}

// MacroStillRunning returns the *MacroRunning in err's chain, or nil if there is none.
func MacroStillRunning(err error) *MacroRunning {
	var running *MacroRunning
	errors.As(err, &running)
	return running
}

// Discard deletes the transient stacks that a deployment's attempts may have left. It is called before the deployment closes. A stack that
// can't be deleted has no resources, so that failure is only logged.
func (r MacroRunner) Discard(ctx context.Context, root string) error {
	if r.Macros == nil {
		return nil
	}
	infos, err := r.Objects.List(ctx, layout.MacroAttempt.Prefix(root), objectstore.Bounds{})
	if err != nil {
		return fmt.Errorf("listing the macros of run %s: %w", root, err)
	}
	for _, info := range infos {
		if layout.MacroResult.Matches(info.Key) {
			continue
		}
		var a attempt
		if err := runstore.Get(ctx, r.Objects, info.Key, &a); err != nil {
			if runstore.IsAbsent(err) {
				continue
			}
			return err
		}
		as := acting.Acting{RunID: root, Stack: a.Stack}
		if a.Role != nil {
			as.Role = *a.Role
		}
		if err := r.Macros.Discard(acting.With(ctx, as), a.Handle); err != nil {
			r.Logger.LogAttrs(ctx, slog.LevelWarn, "a transient stack may be left over from running macros",
				slog.String("run", root), slog.String("stack", a.Handle.StackName), slog.String("error", err.Error()))
		}
	}
	return nil
}
