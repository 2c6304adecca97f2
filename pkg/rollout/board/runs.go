package board

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/standing"
)

// This file adds the deploys and uploads that have left no trace in a stack's record, because they wait or have ended before they began.
// Every caller may list the runs, but the function that reads the board may not. So the viewer adds them.

// searchedRuns is how many of the newest runs RunsFor lists.
const searchedRuns = 100

// requestsShownFor is how long the board shows a request that belongs to no cell.
const requestsShownFor = 24 * time.Hour

// Request is a deploy or an upload that belongs to no cell.
type Request struct {
	Activity

	// About names its stacks, or else its requester.
	About string `json:"about"`
}

// RunsFor lists the runs that AddRuns needs.
func RunsFor(ctx context.Context, log runlog.Store) ([]runlog.Header, error) {
	filters := []runlog.Filter{{Open: true}, {Limit: searchedRuns, BriefChildren: true}}
	lists, err := parallel.Map(filters, func(f runlog.Filter) ([]runlog.Header, error) { return log.ListRuns(ctx, f) })
	if err != nil {
		return nil, fmt.Errorf("listing the runs: %w", err)
	}
	return slices.Concat(lists...), nil
}

// AddRuns adds the plain deploys and uploads that wait for an approval, and the newest one of each stack if that has not succeeded. viewer
// is the caller's aws:userid, or "" without a control plane.
func (b *Board) AddRuns(runs []runlog.Header, viewer string, now time.Time) {
	runs = slices.DeleteFunc(slices.Clone(runs), func(h runlog.Header) bool { return !isPlainRequest(h) })
	slices.SortStableFunc(runs, func(x, y runlog.Header) int {
		return cmp.Or(y.CreatedAt.Compare(x.CreatedAt), cmp.Compare(y.RunID, x.RunID))
	})
	runs = slices.CompactFunc(runs, func(x, y runlog.Header) bool { return x.RunID == y.RunID })

	cells := b.cellsByStack()
	hasNewer := map[addrs.StackRef]bool{}
	for _, h := range runs {
		a, matters := activityOf(h)
		waits := a.Approval != nil
		if IsRefusedToAnother(h, viewer) {
			continue
		}

		stacks := collections.Map(h.Audit.Stacks, func(s runlog.AuditedStack) addrs.StackRef { return s.StackRef })
		if len(stacks) == 0 { // The next upload of this requester takes its place.
			stacks = []addrs.StackRef{{Name: "/" + h.Audit.Principal}}
		}
		if h.Audit.Revert == nil && slices.ContainsFunc(stacks, func(stack addrs.StackRef) bool { return b.isFrozen(stack, cells[stack].cell) }) {
			a.withhold("a freeze may hold it back") // Only the control plane knows whom a freeze exempts, and the run's page asks it.
		}

		isPlaced := slices.ContainsFunc(stacks, func(stack addrs.StackRef) bool { return cells[stack].cell != nil })
		current := slices.DeleteFunc(slices.Clone(stacks), func(stack addrs.StackRef) bool {
			return !waits && (hasNewer[stack] || cells[stack].deployed.After(h.CreatedAt))
		})
		for _, stack := range append(stacks, addrs.StackRef{Name: "/" + h.Audit.Principal}) {
			hasNewer[stack] = true
		}

		switch {
		case !matters || len(current) == 0:
		case isPlaced:
			for _, stack := range current {
				cells[stack].cell.add(a)
			}
		case concerns(h, viewer) && (waits || now.Sub(h.FinishedAt) < requestsShownFor):
			b.Requests = append(b.Requests, Request{Activity: a, About: subjectOf(h)})
		}
	}
}

// isFrozen reports whether the board shows a current freeze of a stack. cell is the stack's, or nil.
func (b *Board) isFrozen(stack addrs.StackRef, cell *Cell) bool {
	covers := func(f Freeze) bool { return f.Current && slices.Contains(f.Stacks, stack.Name) }

	return cell != nil && cell.Frozen && slices.ContainsFunc(b.Freezes, covers)
}

// isPlainRequest reports whether a run is a deploy or an upload that no rollout has started. A preview is on no board.
func isPlainRequest(h runlog.Header) bool {
	if h.RunID != h.Root || h.Audit == nil || audit.CommandOf(h) != runlog.CommandDeploy {
		return false
	}
	return h.Audit.Rollout == "" && !audit.IsDryRun(h.Audit) && !slices.Contains(h.Audit.Options, "preview")
}

// activityOf returns the line of a request, and whether the board shows it.
func activityOf(h runlog.Header) (Activity, bool) {
	a := Activity{Origin: Origin{Run: h.RunID, Commit: h.Audit.Commit, Subject: h.Audit.Subject}, Standing: standing.OfRun(h, false)}
	a.Name = cmp.Or(shortCommit(a.Commit), "run "+ShortID(h.RunID))

	switch a.Standing {
	case standing.NeedsApproval:
		a.Text = "waits for an approval"
		a.Approval = standing.PendingOf(h)
		a = a.advising(a.Approval.Command())
	case standing.Expired:
		a.Text = "was not approved in time"
	case standing.Failed:
		a.Text = "has failed"
	case standing.Refused, standing.Rejected:
		a.Text = "was " + strings.ToLower(string(a.Standing))
	}
	return a, a.Text != ""
}

// IsRefusedToAnother reports whether the admission policy has refused the request of another role or user. Anybody can name any stack in a
// request, so such a refusal says nothing about the stack. An inbox has no viewer of its own, so its refusals are for all.
func IsRefusedToAnother(h runlog.Header, viewer string) bool {
	return h.Audit != nil && h.Failure.HasCode(codes.NotAdmitted) && !concerns(h, viewer)
}

// concerns reports whether a request is from the viewer's role or user, or from an inbox.
func concerns(h runlog.Header, viewer string) bool {
	theirs, _, _ := strings.Cut(h.Audit.Principal, ":")
	own, _, _ := strings.Cut(viewer, ":")
	return theirs == own || strings.HasPrefix(theirs, layout.InboxPrefix)
}

func subjectOf(h runlog.Header) string {
	names := collections.SortUnique(collections.Map(h.Audit.Stacks, func(s runlog.AuditedStack) string { return s.Name }))
	return cmp.Or(texts.FirstFew(names, maxPlaces), audit.Requester(h.Audit))
}

// placeOfStack is a stack's cell, and the end of its last successful deploy.
type placeOfStack struct {
	cell     *Cell
	deployed time.Time
}

func (b *Board) cellsByStack() map[addrs.StackRef]placeOfStack {
	places := map[addrs.StackRef]placeOfStack{}
	for _, t := range b.Tables {
		for _, app := range t.Apps {
			for i, cell := range app.Cells {
				for _, s := range cell.Stacks {
					places[s.StackRef] = placeOfStack{&app.Cells[i], s.Deployed}
				}
			}
		}
	}
	return places
}

// add gives a cell, which may be nil, the line of a run that it does not tell of yet.
func (c *Cell) add(a Activity) {
	if c != nil && !slices.ContainsFunc(c.Activity, func(other Activity) bool { return other.Run == a.Run }) {
		c.Activity = append(c.Activity, a)
	}
}
