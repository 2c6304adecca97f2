package locate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// ListedRuns is the number of recent runs that are read to resolve a partial ID, or to find the stacks of listed runs.
const ListedRuns = 500

// ErrNoRun is wrapped by the error for an argument that matches no run.
var ErrNoRun = errors.New("no run")

// ResolveRun finds a run by its ID, or by a prefix or suffix of its ID. For a stack's name, it returns the stack's current or latest run.
func (s Scope) ResolveRun(ctx context.Context, plane Plane, log runlog.Store, word string) (runlog.Header, error) {
	ofStack := func() ([]runlog.Header, error) {
		return s.newestRuns(ctx, plane, log, addrs.StackRef{Account: s.Account, Name: word}, func(runs []runlog.Header) bool {
			return slices.ContainsFunc(Changes(runs), func(h runlog.Header) bool { return s.Has(h.Stack) })
		})
	}
	if !wholeRunID.MatchString(word) {
		listing := parallel.Start(ofStack)
		defer listing.Wait()
		ofStack = listing.Result
	}

	h, err := log.Header(ctx, word)
	if err == nil || !errors.Is(err, runlog.ErrNotFound) {
		return h, err
	}
	of, err := ofStack()
	if err != nil {
		return h, err
	}
	if of = Changes(of); len(of) > 0 {
		// Filter the runs by region only if the stack has runs in that region. Otherwise the user may have passed --region only to say
		// where the control plane is.
		if inRegion := slices.DeleteFunc(slices.Clone(of), func(h runlog.Header) bool { return !s.Has(h.Stack) }); len(inRegion) > 0 {
			of = inRegion
		}
		if names := runlog.StacksOf(of); names.SeveralAccounts() {
			return h, Unambiguous(word, names.Named(word))
		}
		return currentRun(ctx, log, word, of)
	}
	all, err := log.ListRuns(ctx, runlog.Filter{Limit: ListedRuns})
	if err != nil {
		return h, fmt.Errorf("listing the runs: %w", err)
	}
	found := WithPartialID(all, word)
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
		return runlog.Header{}, fmt.Errorf("%w: %w", ErrNoRun, diag.Diagnostics{{
			Severity: diag.Error, Code: "run_not_found", Summary: fmt.Sprintf("run %q was not found", word),
			Detail: "there is no run with that ID, and no run of a stack with that name" + Scope{Account: s.Account}.String(),
		}}.WithNext(diag.Slipway("runs list"), " shows the runs, and ", diag.Slipway("rollout list"), " the rollouts."))
	}
	var ids []string
	for _, h := range found[:min(len(found), 5)] {
		ids = append(ids, h.RunID)
	}
	return runlog.Header{}, diag.Diagnostics{{
		Severity: diag.Error, Code: "ambiguous_run", Summary: fmt.Sprintf("%q matches several runs", word), Detail: strings.Join(ids, ", "),
		Next: "Give more of the ID.",
	}}
}

// WithPartialID returns the runs that change a stack, and whose IDs begin or end with part.
func WithPartialID(list []runlog.Header, part string) []runlog.Header {
	return slices.DeleteFunc(Changes(list), func(h runlog.Header) bool {
		return !strings.HasPrefix(h.RunID, part) && !strings.HasSuffix(h.RunID, part)
	})
}

// Changes returns only the runs that directly change a stack.
func Changes(list []runlog.Header) []runlog.Header {
	return slices.DeleteFunc(slices.Clone(list), ChangesNothing)
}

// ChangesNothing reports whether a run only plans, reads, or acts on another run.
func ChangesNothing(h runlog.Header) bool { return slices.Contains(tasks.ReadingCommands, h.Command) }

// NewestFirst sorts runs by their creation time.
func NewestFirst(list []runlog.Header) {
	slices.SortStableFunc(list, func(a, b runlog.Header) int {
		return cmp.Or(b.CreatedAt.Compare(a.CreatedAt), strings.Compare(b.RunID, a.RunID))
	})
}

// SortByStartTime sorts the runs of a deployment's stacks by start time. Runs that have not started come last.
func SortByStartTime(list []runlog.Header) {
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

// wholeRunID matches the IDs that Slipway gives its runs. No stack has such a name.
var wholeRunID = regexp.MustCompile(`^\d{8}T\d{9}Z-[0-9a-f]+$`)

// executionOfRun matches the run ID at the end of the name of a Step Functions execution. The function execution.Name builds those names.
var executionOfRun = regexp.MustCompile(`-(\d{8}T\d{9}Z-[0-9a-f]+)$`)

// deploying lists the commands that change resources. Without a run ID, `slipway diagnose` picks the latest run that either belongs to one
// of these commands or has failed. It skips successful runs of other commands, because users often run those while they investigate a
// failure.
var deploying = []runlog.Command{runlog.CommandDeploy, runlog.CommandDestroy, runlog.CommandRollback}

// LatestToDiagnose returns the ID of the deployment that a command without a run's ID is about. It prefers the user's own runs, and
// then those of the user's role. Among these it prefers one that has begun. principal is the user's aws:userid, or "" without a control
// plane. name is user@host.
func (s Scope) LatestToDiagnose(ctx context.Context, log runlog.Store, principal, name string) (string, error) {
	latest, err := log.ListRuns(ctx, runlog.Filter{Limit: recentRuns})
	own := func(h runlog.Header) bool {
		return slices.Contains(deploying, h.Command) && requestedBy(h.Audit, principal, name) == 0
	}
	if err == nil && principal != "" && len(latest) == recentRuns && !slices.ContainsFunc(latest, own) {
		latest, err = log.ListRuns(ctx, runlog.Filter{Limit: ListedRuns})
	}
	if err != nil {
		return "", fmt.Errorf("listing the runs: %w", err)
	}
	NewestFirst(latest)
	roots := map[string]runlog.Header{}
	for _, h := range latest {
		roots[h.RunID] = h
	}
	latest = slices.DeleteFunc(latest, func(h runlog.Header) bool {
		elsewhere := s.Account != "" && h.Stack.Account != s.Account && !s.wasRejectedIn(h)
		failed := h.Command != runlog.CommandCancel && h.Result == runlog.ResultFailed
		return elsewhere || (!slices.Contains(deploying, h.Command) && !failed)
	})
	if len(latest) == 0 {
		return "", refusal("run_not_found", "there is no recent run", diag.Slipway("runs list"), " shows the runs.")
	}
	rank := func(h runlog.Header) int {
		root := roots[h.Root]
		distance := 2 * requestedBy(root.Audit, principal, name)
		if root.Status == runlog.StatusNew {
			distance++
		}
		return distance
	}
	return slices.MinFunc(latest, func(a, b runlog.Header) int { return rank(a) - rank(b) }).Root, nil
}

// requestedBy returns 0 if a run is the user's own, 1 if it is from another session of the user's role, and otherwise 2.
func requestedBy(a *runlog.Audit, principal, name string) int {
	if a == nil {
		return 2
	}
	role, _, _ := strings.Cut(principal, ":")
	theirs, _, _ := strings.Cut(a.Principal, ":")
	switch {
	case role != theirs:
		return 2
	case a.Name == name || (principal != "" && a.Principal == principal):
		return 0
	case principal != "":
		return 1
	}
	return 2
}

// recentRuns is how many of the newest runs are searched for the one to diagnose.
const recentRuns = 100

// RunToDiagnose returns the ID of the run that a word names. A deploy has one parent run and a child run for each stack. Unlike ResolveRun, this
// method also finds a parent run that was rejected before any child run started.
func (s Scope) RunToDiagnose(ctx context.Context, plane Plane, log runlog.Store, word string) (string, error) {
	if m := executionOfRun.FindStringSubmatch(word); m != nil {
		word = m[1]
	}

	resolving := parallel.Start(func() (runlog.Header, error) { return s.ResolveRun(ctx, plane, log, word) })
	defer resolving.Wait()

	latest, err := log.ListRuns(ctx, runlog.Filter{Limit: recentRuns})
	if err != nil {
		return "", fmt.Errorf("listing the runs: %w", err)
	}
	NewestFirst(latest)
	refuses := func(d diag.Diagnostic) bool { return s.isErrorFor(d, word) }
	for _, h := range latest {
		if slices.ContainsFunc(h.Diagnostics, refuses) && (Scope{Account: s.Account}).Has(h.Stack) {
			return h.RunID, nil
		}
		if h.Stack.Name == word && (Scope{Account: s.Account}).Has(h.Stack) {
			break
		}
	}
	h, err := resolving.Result()
	if h.Failure.NotBegun() {
		// This stack's deploy never started, because of a problem in another stack. Diagnose the parent run, which covers all the stacks.
		return h.Root, err
	}
	return h.RunID, err
}

// wasRejectedIn reports whether the run h has an error about a stack that may be in the account and region of s. It applies only to parent
// runs, which cover several stacks. For the run of a single stack, it returns false.
func (s Scope) wasRejectedIn(h runlog.Header) bool {
	return h.Stack.Name == "" && slices.ContainsFunc(h.Diagnostics, func(d diag.Diagnostic) bool { return s.isErrorFor(d, d.Stack) })
}
