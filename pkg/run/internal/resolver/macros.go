// Package macros has the macros of templates run by AWS, once for a deployment.
//
// They take from seconds to ten minutes, and nobody waits for them in a process: the first look starts them, and every later one
// asks how far they are.
//
// They run once for the same template, parameters and stack of a deployment. The runs of its stacks take what its own
// planning has found, and a deploy that is bound to a shown plan takes the template that was shown: macros may answer
// differently every time.
//
// Nothing that they make is forgotten: an attempt is an object below the deployment's run before its first call, and
// names the transient stack. Whoever has the result deletes the stack; whoever closes the deployment deletes all that
// its attempts may have left, also where a process has died, or was late.
package resolver

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/clock"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/macro"
	"github.com/slipway-cdk/slipway/pkg/objectstore"
	"github.com/slipway-cdk/slipway/pkg/run/acting"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// MacroRunner runs macros.
type MacroRunner struct {
	Objects objectstore.Store
	Runs    runstore.Runs
	Clock   clock.Clock
	// Macros runs them in AWS; nil where there is no AWS to run them.
	Macros MacroService
	Logger *slog.Logger
}

// MacroService runs the macros of a template in AWS, for the stack that the context acts for; *macro.Expander does for one
// account and region. See there for errors.
type MacroService interface {
	Start(ctx context.Context, req macro.Request, h macro.Handle) (macro.Progress, error)
	Poll(ctx context.Context, req macro.Request, h macro.Handle) (macro.Progress, error)
	Discard(ctx context.Context, h macro.Handle) error
}

// attempt is slipway/runs/{root}/macros/{inputs}/{n}.json: an attempt to run the macros of a template, and on whose
// behalf.
type attempt struct {
	Handle macro.Handle    `json:"handle"`
	Stack  runlog.StackRef `json:"stack"`
	Role   *acting.Role    `json:"role,omitempty"`
}

// result is slipway/runs/{root}/macros/{inputs}/result.json: the object that holds the expanded template, or why
// there is none.
type result struct {
	TemplateKey string           `json:"templateKey,omitempty"`
	Problems    diag.Diagnostics `json:"problems,omitempty"`
}

const resultName = "result.json"

func prefix(root string) string { return "slipway/runs/" + root + "/macros/" }

func attemptKey(root, inputs string, n int) string {
	return fmt.Sprintf("%s%s/%d.json", prefix(root), inputs, n)
}

func resultKey(root, inputs string) string {
	return prefix(root) + inputs + "/" + resultName
}

// MacroRunning is why a stack can't be planned yet.
type MacroRunning struct {
	Stacks []runlog.StackRef
	Wait   time.Duration
}

// Error implements error.
func (m *MacroRunning) Error() string {
	return fmt.Sprintf("the macros of %d stacks are running", len(m.Stacks))
}

// MacroStillRunning returns what an error says of macros that run, nil where it is another one.
func MacroStillRunning(err error) *MacroRunning {
	var running *MacroRunning
	errors.As(err, &running)
	return running
}

// Discard deletes what the attempts of a deployment may have left, before it closes. A stack that can't be deleted
// holds no resources, and keeps no run from closing.
func (r MacroRunner) Discard(ctx context.Context, root string) error {
	if r.Macros == nil {
		return nil
	}
	infos, err := r.Objects.List(ctx, prefix(root))
	if err != nil {
		return fmt.Errorf("listing the macros of run %s: %w", root, err)
	}
	for _, info := range infos {
		if strings.HasSuffix(info.Key, "/"+resultName) {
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
