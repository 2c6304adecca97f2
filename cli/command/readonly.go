package command

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/mode/resume"
	"github.com/slipway-cdk/slipway/pkg/report/stacklist"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// deadRuns are the unfinished runs whose process has ended.
type deadRuns []runlog.Header

// findDeadRuns returns none on a control plane, which recovers its runs itself.
func findDeadRuns(ctx context.Context, p plane.Plane) deadRuns {
	find := p.Capabilities().Dead
	if find == nil {
		return nil
	}
	dead, _ := find(ctx) // A run that can't be checked is listed as it is stored.
	return dead
}

// has reports whether a run is dead.
func (d deadRuns) has(runID string) bool {
	return slices.ContainsFunc(d, func(h runlog.Header) bool { return h.RunID == runID })
}

// interrupts reports whether a listed stack has a dead run. A deployment holds the locks itself while it applies its moves.
func (d deadRuns) interrupts(e stacklist.Entry) bool {
	stack := addrs.StackRef{Account: e.Account, Region: e.Region, Name: e.Stack}
	return slices.ContainsFunc(d, func(h runlog.Header) bool {
		if h.Kind == runlog.KindStack {
			return h.Stack == stack
		}
		return stacklist.Deploys(h.Command) && e.LockedBy != "" && e.LockedBy == h.Owner
	})
}

// mark updates the standing of an entry whose run is dead.
func (d deadRuns) mark(e *views.RunEntry) {
	if d.has(e.RunID) {
		e.NoteInterrupted()
	}
}

// report names the interrupted runs of the stacks that a listing shows.
func (d deadRuns) report(streams *views.Streams, shown func(runlog.Header) bool) {
	for _, h := range d {
		if h.Kind == runlog.KindStack && shown(h) {
			streams.Notice("%s", resume.InterruptedNotice(h))
		}
	}
}

// reportInterrupted finds and names the interrupted runs of the stacks that a listing shows.
func reportInterrupted(ctx context.Context, streams *views.Streams, p plane.Plane, shown func(runlog.Header) bool) {
	findDeadRuns(ctx, p).report(streams, shown)
}

// readOnlyPlane reports the interrupted runs that its Plane would recover.
type readOnlyPlane struct {
	plane.Plane
	streams *views.Streams
}

// Capabilities implements Plane.
func (p readOnlyPlane) Capabilities() plane.Capabilities {
	can := p.Plane.Capabilities()
	can.Recover = func(ctx context.Context, stacks func(addrs.StackRef) bool) error {
		reportInterrupted(ctx, p.streams, p.Plane, func(h runlog.Header) bool { return stacks(h.Stack) })
		return nil
	}
	return can
}

// deadCheck is how often a watcher checks that the run's process is alive.
const deadCheck = 2 * time.Second

// Wait implements Plane.
func (p readOnlyPlane) Wait(ctx context.Context, runID string) (runlog.Header, error) {
	can := p.Plane.Capabilities()
	if can.Recover == nil {
		return p.Plane.Wait(ctx, runID)
	}
	for {
		h, err := p.Log().Header(ctx, runID)
		if err != nil {
			return h, fmt.Errorf("reading the header of run %s: %w", runID, err)
		}
		if h.Status == runlog.StatusClosed {
			return h, nil
		}
		dead, _ := can.Dead(ctx) // A run that can't be checked counts as alive.
		if slices.ContainsFunc(dead, func(d runlog.Header) bool { return d.RunID == h.Root }) {
			return h, diag.Diagnostics{{
				Severity: diag.Error, Code: "interrupted", Summary: "the run was interrupted",
				Detail: "its process has ended, and the state may lack what it has created, changed or deleted",
			}}.WithNext("Run its command again, or recover it with ", diag.Slipway("cancel", runID), ".")
		}
		if err := (clock.Real{}).Sleep(ctx, deadCheck); err != nil {
			return h, err
		}
	}
}
