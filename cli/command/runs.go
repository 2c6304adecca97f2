package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/core/approval"
	"github.com/slipway-cdk/slipway/internal/core/tasks"
	"github.com/slipway-cdk/slipway/internal/feature/timeline"
	"github.com/slipway-cdk/slipway/internal/model/addrs"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/runlog"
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
		newCancel(inv, "runs cancel"), newRunsExecute(inv))
	return cmd
}

// listedRuns is the number of recent runs that are read to resolve a partial ID, or to find the stacks of listed runs.
const listedRuns = 500

func (b *backend) findRun(ctx context.Context, word string) (runlog.Header, error) {
	return byRunOrStack(ctx, b, word, func(s scope, word string) (runlog.Header, error) { return s.resolveRun(ctx, b.plane.Log(), word) })
}

// resolveRun finds a run by its ID, or by a prefix or suffix of its ID. For a stack's name, it returns the stack's current or latest run.
func (s scope) resolveRun(ctx context.Context, log runlog.Store, word string) (runlog.Header, error) {
	h, err := log.Header(ctx, word)
	if err == nil || !errors.Is(err, runlog.ErrNotFound) {
		return h, err
	}
	of, err := log.ListRuns(ctx, runlog.Filter{Stack: runlog.StackRef{Account: s.account, Name: word}, Limit: listedRuns})
	if err != nil {
		return h, fmt.Errorf("listing the runs of stack %s: %w", word, err)
	}
	if of = changes(of); len(of) > 0 {
		// Filter the runs by region only if the stack has runs in that region. Otherwise the user may have passed --region only to say
		// where the control plane is.
		if inRegion := slices.DeleteFunc(slices.Clone(of), func(h runlog.Header) bool { return !s.has(h.Stack) }); len(inRegion) > 0 {
			of = inRegion
		}
		if names := addrs.OfRuns(of); names.SeveralAccounts() {
			return h, unambiguous(word, names.Named(word))
		}
		for _, h := range of {
			if h.Status != runlog.StatusClosed && h.Status != runlog.StatusNew {
				return h, nil
			}
		}
		return of[0], nil
	}
	all, err := log.ListRuns(ctx, runlog.Filter{Limit: listedRuns})
	if err != nil {
		return h, fmt.Errorf("listing the runs: %w", err)
	}
	var found []runlog.Header
	for _, h := range changes(all) {
		if strings.HasPrefix(h.RunID, word) || strings.HasSuffix(h.RunID, word) {
			found = append(found, h)
		}
	}
	// A deploy has a parent run (the deployment) and one run for each stack. Their IDs start alike, so one prefix can match them all. In
	// that case, choose the parent run.
	if roots := slices.DeleteFunc(slices.Clone(found), func(h runlog.Header) bool { return h.Kind != runlog.KindDeployment }); len(roots) == 1 {
		if !slices.ContainsFunc(found, func(h runlog.Header) bool { return h.Root != roots[0].RunID }) {
			found = roots
		}
	}
	switch len(found) {
	case 1:
		return found[0], nil
	case 0:
		return runlog.Header{}, fmt.Errorf("%w: %w", errNoRun, diag.Diagnostics{{
			Severity: diag.Error, Summary: fmt.Sprintf("run %q was not found", word),
			Detail: "there is no run with that ID, and no run of a stack with that name" + scope{account: s.account}.String(),
			Next:   "`slipway runs list` shows the runs. For a rollout, give its whole ID, which `slipway rollout list` shows.",
		}})
	}
	var ids []string
	for _, h := range found[:min(len(found), 5)] {
		ids = append(ids, h.RunID)
	}
	return runlog.Header{}, diag.Diagnostics{{
		Severity: diag.Error, Summary: fmt.Sprintf("%q matches several runs", word), Detail: strings.Join(ids, ", "),
		Next: "Give more of the ID.",
	}}
}

// changes returns only the runs that directly change a stack.
func changes(list []runlog.Header) []runlog.Header {
	return slices.DeleteFunc(slices.Clone(list), changesNothing)
}

// readingCommands lists the commands that don't change a stack directly. They only plan, read, or act on another run.
var readingCommands = []runlog.Command{
	runlog.CommandPlan, runlog.CommandCancel, tasks.Drift, tasks.StatePull, tasks.StateVersions, tasks.Approve, tasks.StateList, tasks.StackView, tasks.Audit,
}

func changesNothing(h runlog.Header) bool { return slices.Contains(readingCommands, h.Command) }

// newestFirst sorts runs by their creation time.
func newestFirst(list []runlog.Header) {
	slices.SortStableFunc(list, func(a, b runlog.Header) int {
		return cmp.Or(b.CreatedAt.Compare(a.CreatedAt), strings.Compare(b.RunID, a.RunID))
	})
}

// sortByStartTime sorts the runs of a deployment's stacks by start time. Runs that have not started come last.
func sortByStartTime(list []runlog.Header) {
	slices.SortStableFunc(list, func(a, b runlog.Header) int {
		if a.StartedAt.IsZero() != b.StartedAt.IsZero() {
			return b.StartedAt.Compare(a.StartedAt)
		}
		return cmp.Or(a.StartedAt.Compare(b.StartedAt), strings.Compare(a.Stack.Name, b.Stack.Name), strings.Compare(a.Stack.String(), b.Stack.String()))
	})
	copy(list, groupNestedRuns(list))
}

// groupNestedRuns puts the run of each nested stack after the run of its parent stack.
func groupNestedRuns(list []runlog.Header) []runlog.Header {
	known := map[string]bool{}
	for _, h := range list {
		known[h.RunID] = true
	}
	var out []runlog.Header
	var add func(h runlog.Header)
	add = func(h runlog.Header) {
		out = append(out, h)
		for _, inner := range list {
			if inner.Parent == h.RunID && inner.RunID != h.RunID {
				add(inner)
			}
		}
	}
	for _, h := range list {
		if !known[h.Parent] || h.Parent == h.RunID {
			add(h)
		}
	}
	return out
}

// withNested returns the run of a stack and the runs of its nested stacks, at any depth.
func withNested(ctx context.Context, log runlog.Store, h runlog.Header) ([]runlog.Header, error) {
	list, err := log.ListRuns(ctx, runlog.Filter{Root: h.Root})
	if err != nil {
		return nil, fmt.Errorf("listing the runs of %s: %w", h.Root, err)
	}
	sortByStartTime(list)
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
	e := views.NewRunEntry(h)
	sortByStartTime(children)
	e.Waiting = timeline.WaitingRun(h, children).Waiting
	for _, c := range children {
		e.AddStack(c.Stack)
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

// completeRuns provides shell completion for the IDs and stack names of the newest runs.
func completeRuns(inv *invocation) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, word string) ([]cobra.Completion, cobra.ShellCompDirective) {
		if g := inv.global; len(args) > 0 || g.check(inv.getenv) != nil || g.Local && !exists(g.LocalDir) {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		list, err := runsBeginningWith(cmd.Context(), inv, word)
		if err != nil {
			return nil, cobra.ShellCompDirectiveError
		}
		return list, cobra.ShellCompDirectiveNoFileComp | cobra.ShellCompDirectiveKeepOrder
	}
}

func runsBeginningWith(ctx context.Context, inv *invocation, word string) (list []cobra.Completion, err error) {
	b, err := inv.connect(ctx)
	if err != nil {
		return nil, err
	}
	defer b.close(&err)
	runs, err := b.plane.Log().ListRuns(ctx, runlog.Filter{Limit: 50})
	for _, h := range changes(runs) {
		if strings.HasPrefix(h.RunID, word) {
			list = append(list, cobra.CompletionWithDesc(h.RunID, views.RunSummary(h)))
		}
	}
	return list, err
}

// errNoRun is wrapped by the error for an argument that matches no run.
var errNoRun = errors.New("no run")

// byRunOrStack looks up a command-line argument with the find callback. The argument may be a run ID, part of a run ID, or a stack
// address.
func byRunOrStack[T any](ctx context.Context, b *backend, word string, find func(scope, string) (T, error)) (found T, err error) {
	if a := addrs.ParseStack(word); !a.IsPath() && a.Name+a.Nested == word {
		if found, err = find(b.selector.scope, word); !errors.Is(err, errNoRun) {
			return found, err
		}
	}
	within, name, err := b.addresses.lookUpStack(ctx, word)
	if err != nil {
		return found, err
	}
	return find(within, name)
}
