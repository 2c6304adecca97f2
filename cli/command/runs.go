package command

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/report/timeline"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func newRuns(inv *invocation) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "runs",
		Short: "List runs, and show, follow or approve a run or a rollout",
		Long: `Runs shows current and past deploys, destroys and other commands. A deploy is one run, and each of its stacks has a
run of its own.`,
		Example: `  slipway runs list --local
  slipway runs watch guestbook-web --local`,
	}
	subcommandsOnly(cmd)
	cmd.AddCommand(newRunsList(inv), newRunsShow(inv), newRunsWatch(inv), newRunsReview(inv, approval.Approve), newRunsReview(inv, approval.Reject),
		newRunsExecute(inv))
	return cmd
}

func (b *backend) findRun(ctx context.Context, word string) (runlog.Header, error) {
	return byRunOrStack(ctx, b, word, func(s locate.Scope, word string) (runlog.Header, error) {
		return s.ResolveRun(ctx, b.plane, locate.WithUnbegun(b.plane, b.plane.Log()), word)
	})
}

// withNested returns the run of a stack and the runs of its nested stacks, at any depth.
func withNested(ctx context.Context, log runlog.Store, h runlog.Header) ([]runlog.Header, error) {
	list, err := log.ListRuns(ctx, runlog.Filter{Root: h.Root})
	if err != nil {
		return nil, fmt.Errorf("listing the runs of %s: %w", h.Root, err)
	}
	locate.SortByStartTime(list)
	family := map[string]bool{h.RunID: true}
	out := []runlog.Header{h}
	for _, inner := range list {
		if family[inner.Parent] && !family[inner.RunID] {
			family[inner.RunID] = true
			out = append(out, inner)
		}
	}
	return out, nil
}

// runEntry builds a run's entry for a list of runs. The children argument holds the runs of the individual stacks.
func runEntry(h runlog.Header, children []runlog.Header) views.RunEntry {
	locate.SortByStartTime(children)
	if h.Audit != nil && slices.ContainsFunc(children, isBrief) {
		sortAsRequested(children, h.Audit.Stacks)
	}

	h.Waiting = timeline.WaitingRun(h, children).Waiting
	e := views.NewRunEntry(h)
	listed := map[addrs.StackRef]bool{}
	for _, c := range children {
		if !listed[c.Stack] { // A stack has a second run if a move or another stack has postponed its deletions.
			e.AddStack(c.Stack)
		}
		listed[c.Stack] = true
	}
	// There are no per-stack runs if the run has not started, or if they have expired. Take the stacks from the audit record instead.
	if len(children) == 0 && h.Audit != nil {
		for _, s := range h.Audit.Stacks {
			e.AddStack(s.StackRef)
		}
	}
	if h.Status != runlog.StatusClosed {
		e.Counts = runlog.Counts{}
		for _, c := range children {
			e.Counts = views.AddCounts(e.Counts, c.Counts)
		}
	}
	return e
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// byRunOrStack looks up a command-line argument with the find callback. The argument may be a run ID, part of a run ID, or a stack
// address.
func byRunOrStack[T any](ctx context.Context, b *backend, word string, find func(locate.Scope, string) (T, error)) (found T, err error) {
	if a := addrs.ParseStack(word); !a.IsPath() && a.Name+a.Nested == word {
		if found, err = find(b.selector.Scope, word); !errors.Is(err, locate.ErrNoRun) {
			return found, err
		}
	}
	within, name, err := b.addresses.OnePlace(ctx, word)
	if err != nil {
		return found, err
	}
	return find(within, name)
}
