package views

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/planview"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// ReviewDocument is the JSON output of `slipway runs approve` and `slipway runs reject`.
type ReviewDocument struct {
	RunID   string         `json:"runId"`
	Command runlog.Command `json:"command"`
	// Status is WAITING, APPROVED or REJECTED.
	Status  string        `json:"status"`
	Expires time.Time     `json:"expires"`
	Audit   *runlog.Audit `json:"audit,omitempty"`
	// Running has the commits that the stacks run now. Audit has the requested one.
	Running []approval.Running `json:"running,omitempty"`
	// Unreviewed are the stacks that still need an approval.
	Unreviewed []addrs.StackRef `json:"unreviewed,omitempty"`
	// Plan has the changes to approve, if the command is deploy, destroy or rollback.
	Plan []plan.StackView `json:"plan,omitempty"`
	// Warnings are those that the requester got with the plan, and one for each stack whose state has changed since.
	Warnings diag.Diagnostics `json:"warnings,omitempty"`
	// Report has the changes to approve for any other command. It is the result of a dry run, in that command's --json format.
	Report json.RawMessage `json:"report,omitempty"`
}

// NewReviewDocument describes a run's request for approval.
func NewReviewDocument(h runlog.Header, asked approval.Request) ReviewDocument {
	d := ReviewDocument{
		RunID: h.RunID, Command: h.Command, Status: "WAITING", Expires: asked.Expires, Audit: withReviews(h.Audit, asked.Reviews),
		Unreviewed: asked.Unreviewed(), Plan: asked.Plans, Warnings: asked.Warnings, Report: asked.Task.Body, Running: asked.Running,
	}
	if asked.Rejection() != nil {
		d.Status = "REJECTED"
	} else if len(d.Unreviewed) == 0 {
		d.Status = "APPROVED"
	}
	return d
}

// withReviews returns an audit record with the reviews that it lacks. A run copies them into its record only when it is woken.
func withReviews(a *runlog.Audit, reviews []runlog.Review) *runlog.Audit {
	record := *cmp.Or(a, &runlog.Audit{})
	earlier := slices.DeleteFunc(slices.Clone(record.Reviews), func(r runlog.Review) bool {
		return slices.ContainsFunc(reviews, func(other runlog.Review) bool { return other.Principal == r.Principal && other.At.Equal(r.At) })
	})
	record.Reviews = slices.Concat(earlier, reviews)
	return &record
}

// Review prints who requested a run, its reviews so far, and the plan that is to be approved with its warnings.
func (s *Streams) Review(w Stream, h runlog.Header, asked approval.Request) error {
	w.printWrapped(fmt.Sprintf("%s  %s, requested %s", w.palette().bold("Run "+Clean(h.RunID)), Clean(NewRunEntry(h).commandName()), formatTime(h.CreatedAt)), 2)
	record := withReviews(h.Audit, asked.Reviews)
	subject := record.Subject
	record.Subject = "" // It follows, next to that of the running commit.
	printAudit(w, h.Command, record)
	printCommits(w, asked.Running, record.Commit, subject)
	_, _ = fmt.Fprintln(w)
	s.Names.AddPlans(asked.Plans)
	ofPlan, stale := asked.SplitWarnings()
	s.WarningsBeside(planview.ShownBy(asked.Plans), ofPlan)
	defer s.Diagnostics(stale) // They follow the plan, so that they stand next to the question.
	switch {
	case len(asked.Task.Body) == 0:
		s.Plan(w, asked.Plans, Detail)
		return nil
	case h.Command == tasks.DriftAccept:
		return printReport(asked, func(r tasks.DriftReport) { s.DriftToAccept(w, r.Masked()) })
	case h.Command == tasks.DriftRevert:
		return printReport(asked, func(r tasks.DriftReport) { s.Drift(w, r.Masked()) })
	case h.Command == tasks.EventsPrune:
		return printReport(asked, func(r tasks.PruneReport) { Pruned(w, r) })
	}
	return printReport(asked, func(r tasks.EditReport) { Edits(w, r) })
}

func printReport[R any](asked approval.Request, show func(R)) error {
	var report R
	if err := format.Unmarshal(asked.Task.Body, &report); err != nil {
		return fmt.Errorf("reading the dry run that is to be approved: %w", err)
	}
	show(report)
	return nil
}

// ReviewOutcome prints whether a run is approved, rejected or still waiting after a review.
func (s *Streams) ReviewOutcome(d ReviewDocument) {
	if d.Status != "WAITING" {
		s.Notice("Run %s is %s. %s shows its result.", d.RunID, strings.ToLower(d.Status), diag.Slipway("runs watch", d.RunID))
		return
	}
	if d.Audit != nil && slices.ContainsFunc(d.Audit.Reviews, func(r runlog.Review) bool { return len(r.Stacks) == 0 }) {
		s.Notice("Run %s has an approval, but the admission policy demands one from another group of approvers too.", d.RunID)
	}
	s.Notice("Run %s waits for the approval of %s until %s.", d.RunID, stackNames(d.Unreviewed), formatTime(d.Expires))
}

func stackNames(stacks []addrs.StackRef) string {
	among := addrs.Of(stacks...)
	return Clean(strings.Join(collections.Map(stacks, among.Label), ", "))
}
