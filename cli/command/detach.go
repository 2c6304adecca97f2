package command

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/cli/internal/outdir"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/mode/inprocess"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// detachedRunner returns a function that executes a run in a background process, `slipway runs carry`. The process has its own Unix
// session, so that it outlives the terminal. It inherits the environment and logs to a file in dir. where holds the flags, such as --local,
// that make the process use the same mode and state as this command.
func detachedRunner(assembly *outdir.Lease, dir string, where ...string) inprocess.Carrier {
	return func(_ context.Context, runID string) (<-chan struct{}, error) {
		exe, err := os.Executable()
		if err != nil {
			return nil, fmt.Errorf("finding slipway itself: %w", err)
		}
		path := filepath.Join(dir, "logs", runID+".log")
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			return nil, err
		}
		log, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
		if err != nil {
			return nil, err
		}
		defer log.Close() // The child process has its own file descriptor.
		// The process must outlive this command, so it does not use the context.
		cmd := exec.Command(exe, append([]string{"runs", "carry", runID}, where...)...)
		cmd.Args[0] = os.Args[0]
		cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = log, log, ownSession()
		if err := cmd.Start(); err != nil {
			return nil, err
		}
		assembly.Share(cmd.Process.Pid)
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			_ = cmd.Wait() // The process reports any failure in its log.
		}()
		return ended, nil
	}
}

// newRunsExecute returns the hidden command `slipway runs carry`. The background process that --detach starts uses it to execute a run or a
// rollout.
func newRunsExecute(inv *invocation) *cobra.Command {
	return &cobra.Command{
		Use:    "carry RUN",
		Hidden: true,
		Short:  "Execute a detached run",
		Args:   oneArgument("a RUN"),
		RunE:   func(cmd *cobra.Command, args []string) error { return runRunsExecute(cmd.Context(), inv, args) },
	}
}

func runRunsExecute(ctx context.Context, inv *invocation, args []string) (err error) {
	b, err := inv.connect(ctx)
	if err != nil {
		return err
	}
	defer b.close(&err)
	carry := b.plane.Capabilities().Carry
	if carry == nil {
		return diag.Errorf("this command works only with --local or --direct", "").WithCode("unsupported_in_mode")
	}
	if spec.ValidID(args[0]) {
		return b.rollouts().followRollout(ctx, views.NewRolloutDocument(args[0]), false)
	}
	follower := newProgress(b, "Run "+args[0], views.Expectation{}).follower
	following, stop := context.WithCancel(ctx)
	defer stop()
	followed := make(chan struct{})
	go func() {
		defer close(followed)
		_, _ = follower.Follow(following, args[0]) // The run must continue even if following its events fails.
	}()
	if err := carry(ctx, args[0]); err != nil {
		return err
	}
	<-followed
	return nil
}

// A detached command reads its run's header every approvalPoll, for at most approvalPatience, to learn whether the run needs an approval.
const (
	approvalPoll     = 250 * time.Millisecond
	approvalPatience = 15 * time.Second
)

// noticePendingApproval tells the user if a control plane holds a run for an approval, and reports whether it does. The control plane
// decides that only after the run has planned.
func (c *change) noticePendingApproval(ctx context.Context, runID string) bool {
	if c.plane.Capabilities().Reports == nil {
		return false
	}
	for deadline := c.Clock.Now().Add(approvalPatience); ; {
		h, err := c.plane.Log().Header(ctx, runID)
		switch {
		case err == nil && h.Status != runlog.StatusNew:
			return false
		case err == nil && h.Waiting.Kind() == runlog.ForRun:
			c.noticeEarlierRun(h)
			return false
		case err == nil && h.Waiting.Kind() == runlog.ForApproval:
			c.Streams.Notice("Run %s needs an approval. An approver can run %s.", runID, diag.Slipway("runs approve", runID))
			return true
		}
		if err != nil || h.Waiting != nil || !c.Clock.Now().Before(deadline) || c.Clock.Sleep(ctx, approvalPoll) != nil {
			c.Streams.Notice("Run %s has not begun yet. It may still need an approval.", runID)
			return false
		}
	}
}

// detached prints the ID of a run that was started with --detach, and explains how to follow the run.
func (c *change) detached(ctx context.Context, runID string) error {
	needsApproval := c.noticePendingApproval(ctx, runID)
	if c.flags.JSON {
		stacks := collections.Map(c.stacks, func(s *assembly.Stack) string { return s.Name })
		doc := views.NewStartedDocument(runID, c.command, stacks)
		doc.Runs[0].NeedsApproval = needsApproval
		doc.Simulated = c.Streams.Simulated
		return views.WriteJSON(c.Streams.Out, doc)
	}
	c.Streams.Text("Started run %s.", runID)
	c.Streams.Notice("Follow it with %s, or stop it with %s.", diag.Slipway("runs watch", runID), diag.Slipway("cancel", runID))
	return nil
}
