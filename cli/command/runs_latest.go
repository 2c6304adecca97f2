package command

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// latestFinder returns what the argument "latest" means to a command.
type latestFinder func(ctx context.Context, b *backend, onlyRollouts bool) (runOrRollout, error)

// maxRolloutsSearched is how many of the newest rollouts are read to find "latest".
const maxRolloutsSearched = 100

// newest describes the runs and rollouts that a command can act on. Its method find is a latestFinder.
type newest struct {
	run     func(runlog.Header) bool
	rollout func(*views.RolloutDocument) bool
	// open is true if run accepts only runs that have not ended, which are cheaper to list.
	open bool
	// none is the error's summary if the command can act on nothing.
	none string
}

func changesStacks(h runlog.Header) bool {
	return !locate.ChangesNothing(h) && !audit.IsDryRun(h.Audit)
}

var (
	latestStarted = newest{
		run:     changesStacks,
		rollout: func(*views.RolloutDocument) bool { return true },
		none:    "there is no recent run or rollout",
	}
	latestInProgress = newest{
		run:     changesStacks,
		rollout: func(r *views.RolloutDocument) bool { return !r.Over() },
		open:    true,
		none:    "no run or rollout is in progress",
	}
	latestToDiagnose = newest{
		run: func(h runlog.Header) bool {
			return changesStacks(h) || (h.Result == runlog.ResultFailed && h.Command != runlog.CommandCancel)
		},
		rollout: func(r *views.RolloutDocument) bool { return len(runsOfRollout(r)) > 0 },
		none:    "there is no recent run",
	}
)

// find returns the run or the rollout that was started last. On a control plane, it leaves out those of other teams.
func (n newest) find(ctx context.Context, b *backend, onlyRollouts bool) (runOrRollout, error) {
	var run runlog.Header
	var finding errgroup.Group
	if !onlyRollouts {
		finding.Go(func() (err error) {
			run, err = n.findRun(ctx, b)
			return err
		})
	}
	rollout, err := n.findRollout(ctx, b.rollouts())
	if err := cmp.Or(err, finding.Wait()); err != nil {
		return runOrRollout{}, err
	}

	switch {
	case rollout != nil && !run.CreatedAt.After(rollout.StartedAt):
		return runOrRollout{rollout: rollout}, nil
	case run.RunID != "":
		return runOrRollout{run: run.RunID}, nil
	}

	summary := n.none
	if onlyRollouts {
		summary = "there is no rollout"
	}
	if b.plane.Capabilities().Principal != "" {
		summary += " for your role"
	}
	return runOrRollout{}, refusal("run_not_found", summary, whatHasStarted())
}

func whatHasStarted() diag.Text {
	return diag.Say(diag.Slipway("runs list"), " and ", diag.Slipway("rollout list"), " show what has been started.")
}

// findRollout returns nil if the command can act on no rollout.
func (n newest) findRollout(ctx context.Context, rc rolloutClient) (*views.RolloutDocument, error) {
	ids, err := callersRollouts(ctx, rc.plane)
	if err != nil {
		return nil, fmt.Errorf("listing the rollouts: %w", err)
	}

	for _, id := range ids[:min(len(ids), maxRolloutsSearched)] {
		if r, err := rc.read(ctx, id); err != nil || n.rollout(r) {
			return r, err
		}
	}
	return nil, nil
}

// findRun returns an empty header if the command can act on no run. It leaves out the runs that are a part of another run or of a rollout.
func (n newest) findRun(ctx context.Context, b *backend) (runlog.Header, error) {
	first := locate.FewRuns
	if n.open { // There are few of them.
		first = locate.ListedRuns
	}

	for limit := range locate.Widening(first, locate.ListedRuns) {
		found, err := listNewestRuns(ctx, b.plane.Log(), nil, runlog.Filter{Open: n.open, BriefChildren: !n.open, Limit: limit})
		if err != nil {
			return runlog.Header{}, err
		}

		if h := n.firstOf(b, found.runs); h.RunID != "" || found.since.IsZero() {
			return h, nil
		}
	}
	return runlog.Header{}, nil
}

// firstOf is findRun for a list of runs.
func (n newest) firstOf(b *backend, runs []runlog.Header) runlog.Header {
	principal := b.plane.Capabilities().Principal
	inAccount := locate.Scope{Account: b.selector.Scope.Account}.Has
	for _, h := range runs {
		var by runlog.Audit
		if h.Audit != nil {
			by = *h.Audit
		}

		isPart := (h.Root != "" && h.Root != h.RunID) || by.Rollout != "" || by.StartedRollout != ""
		isOwn := principal == "" || sameRole(by.Principal, principal)
		isHere := inAccount(h.Stack) && (len(by.Stacks) == 0 || slices.ContainsFunc(audit.Stacks(&by), inAccount))
		if !isPart && isOwn && isHere && n.run(h) {
			return h
		}
	}
	return runlog.Header{}
}

// callersRollouts returns the IDs of the rollouts that "latest" can mean, newest first. On a control plane, those are the one that
// latestRollout chooses, and the others that the caller's role has started.
func callersRollouts(ctx context.Context, p plane.Plane) ([]string, error) {
	entries, err := eventlog.Log{Store: p.Log()}.Index(ctx)
	if err != nil {
		return nil, err
	}
	idOf := func(e eventlog.Entry) string { return e.ID }
	c := p.Capabilities()
	if c.Queries == nil || len(entries) == 0 {
		return collections.Map(entries, idOf), nil
	}

	latest, err := latestRollout(ctx, p, collections.Map(entries, idOf))
	if err != nil {
		return nil, err
	}
	entries = slices.DeleteFunc(entries, func(e eventlog.Entry) bool { return e.ID != latest && !sameRole(e.Principal(), c.Principal) })
	return collections.Map(entries, idOf), nil
}

// sameRole reports whether two values of aws:userid belong to the same role or user.
func sameRole(a, b string) bool {
	a, _, _ = strings.Cut(a, ":")
	b, _, _ = strings.Cut(b, ":")
	return a == b
}

// onlyWaiting is the latestFinder of `runs approve` and `runs reject`. It returns an error if several runs or rollouts wait for approval,
// because the newest might not be the one that the user has reviewed.
func onlyWaiting(ctx context.Context, b *backend, onlyRollouts bool) (s runOrRollout, err error) {
	var runs, rollouts []string
	if !onlyRollouts {
		if runs, err = runsAwaitingApproval(ctx, b.plane.Log()); err != nil {
			return s, err
		}
	}

	listed, err := b.rollouts().newestRollouts(ctx, maxRolloutsSearched)
	if err != nil {
		return s, fmt.Errorf("listing the rollouts: %w", err)
	}
	described := slices.Clone(runs)
	for _, r := range listed {
		if r.Pending != nil && r.Pending.Rollout != "" {
			rollouts = append(rollouts, r.ID)
			described = append(described, fmt.Sprintf("%s (%s, by %s)", r.ID, r.Flow, r.Caller))
		}
	}

	switch {
	case len(described) == 0:
		return s, refusal("not_awaiting_approval", "nothing is waiting for approval", whatHasStarted())
	case len(described) > 1:
		return s, refusal("ambiguous_run", fmt.Sprintf("%d runs or rollouts are waiting for approval: %s", len(described), strings.Join(described, ", ")),
			"Name one instead of latest. ", diag.Slipway("runs show", "ID"), " describes it.")
	case len(runs) == 1:
		return runOrRollout{run: runs[0]}, nil
	}
	s.rollout, err = b.rollouts().read(ctx, rollouts[0])
	return s, err
}

// runsAwaitingApproval returns the IDs of the deployments that wait for approval.
func runsAwaitingApproval(ctx context.Context, log runlog.Store) (ids []string, err error) {
	open, err := log.ListRuns(ctx, runlog.Filter{Open: true})
	if err != nil {
		return nil, fmt.Errorf("listing the runs: %w", err)
	}

	for _, h := range open {
		if h.Waiting.Kind() == runlog.ForApproval && !slices.Contains(ids, h.Root) {
			ids = append(ids, h.Root)
		}
	}
	return ids, nil
}
