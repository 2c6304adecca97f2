package views

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/internal/core/approval"
	"github.com/slipway-cdk/slipway/internal/core/tasks"
	"github.com/slipway-cdk/slipway/internal/model/addrs"
	"github.com/slipway-cdk/slipway/internal/util/collections"
	"github.com/slipway-cdk/slipway/pkg/format"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// ReviewDocument is the JSON output of `slipway runs approve` and `slipway runs reject`.
type ReviewDocument struct {
	RunID   string         `json:"runId"`
	Command runlog.Command `json:"command"`
	// Status is WAITING, APPROVED or REJECTED.
	Status  string        `json:"status"`
	Expires time.Time     `json:"expires"`
	Audit   *runlog.Audit `json:"audit,omitempty"`
	// Unreviewed are the stacks that still need an approval.
	Unreviewed []runlog.StackRef `json:"unreviewed,omitempty"`
	// Plan has the changes to approve, if the command is deploy, destroy or rollback.
	Plan []plan.StackView `json:"plan,omitempty"`
	// Report has the changes to approve for any other command. It is the result of a dry run, in that command's --json format.
	Report json.RawMessage `json:"report,omitempty"`
}

// NewReviewDocument describes a run's request for approval.
func NewReviewDocument(h runlog.Header, asked approval.Request) ReviewDocument {
	audit := *cmp.Or(h.Audit, &runlog.Audit{})
	audit.Reviews = asked.Reviews
	d := ReviewDocument{
		RunID: h.RunID, Command: h.Command, Status: "WAITING", Expires: asked.Expires, Audit: &audit,
		Unreviewed: asked.Unreviewed(), Plan: asked.Plans, Report: asked.Task.Body,
	}
	if asked.Rejection() != nil {
		d.Status = "REJECTED"
	} else if len(d.Unreviewed) == 0 {
		d.Status = "APPROVED"
	}
	return d
}

// Review prints who requested a run, and the plan that is to be approved.
func (s *Streams) Review(w Stream, h runlog.Header, asked approval.Request) error {
	w.printWrapped(fmt.Sprintf("%s  %s, requested %s", w.palette().bold("Run "+Clean(h.RunID)), Clean(string(h.Command)), formatTime(h.CreatedAt)), 2)
	printAudit(w, h.Audit)
	_, _ = fmt.Fprintln(w)
	switch {
	case len(asked.Task.Body) == 0:
		s.Plan(w, asked.Plans, Detail)
		return nil
	case h.Command == tasks.DriftAccept:
		return printReport(asked, func(r tasks.DriftReport) { s.DriftToAccept(w, r) })
	case h.Command == tasks.DriftRevert:
		return printReport(asked, func(r tasks.DriftReport) { s.Drift(w, r) })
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
		s.Notice("Run %s is %s. `slipway runs watch %s` shows its result.", d.RunID, strings.ToLower(d.Status), d.RunID)
		return
	}
	s.Notice("Run %s waits for the approval of %s until %s.", d.RunID, stackNames(d.Unreviewed), formatTime(d.Expires))
}

func stackNames(stacks []runlog.StackRef) string {
	among := addrs.Of(stacks...)
	return Clean(strings.Join(collections.Map(stacks, among.Label), ", "))
}
