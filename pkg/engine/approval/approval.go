// Package approval stores approval requests. A run gets a request when a rule in the admission policy requires approval. The request
// contains the plan to approve and the reviews received so far. The engine writes the request and waits. Package admission decides who may
// review the request.
package approval

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/standing"
)

// MaxComment is how many bytes of a reviewer's comment are kept.
const MaxComment = 1000

// Request asks reviewers to approve a run, such as a deploy. It is stored at slipway/runs/{id}/approval.json. After it is stored, only its
// Reviews and Successor fields change.
type Request struct {
	// Stacks lists the stacks that need approval. It is empty if the control plane's policy requires approval for none of the planned
	// changes.
	Stacks  []addrs.StackRef `json:"stacks"`
	Expires time.Time        `json:"expires"`
	// Plans holds the plans of a deploy, destroy or rollback, with secrets redacted.
	Plans []plan.StackView `json:"plans,omitempty"`
	// Warnings are those that the requester got with the plans. A reviewer's copy also warns of each state that has changed since.
	Warnings diag.Diagnostics `json:"warnings,omitempty"`
	// Task holds the result of a dry run, for the reviewer to see. It is set instead of Plans if the command is not a deploy, destroy or
	// rollback.
	Task    request.TaskReport `json:"task,omitzero"`
	Reviews []runlog.Review    `json:"reviews,omitempty"`
	// Successor is the newer deploy that has superseded the run. A request never has both a successor and reviews.
	Successor string `json:"successor,omitempty"`
	// Running has the commits that the reviewer's stacks run now. It is set only in the copy of the request that is sent to a reviewer.
	Running []Running `json:"running,omitempty"`
	// Digest is a hash of the stacks and plans that a reviewer is shown. It is set only in the copy of the request that is sent to a
	// reviewer.
	Digest string `json:"digest,omitempty"`
	// Actions says which decisions the reviewer can't make now. It too is set only in the reviewer's copy.
	Actions standing.Actions `json:"actions,omitzero"`
}

// These constants are the values of Decision.Verdict, which says what a reviewer has decided about a run that needs approval.
const (
	Approve = "approve"
	Reject  = "reject"
)

// Decision is what a reviewer sends to the control plane. If Verdict is empty, the reviewer only asks to see the plan.
type Decision struct {
	Verdict string `json:"verdict,omitempty"`
	Comment string `json:"comment,omitempty"`
	// Digest, if set, is the hash of the plans that the reviewer has seen (Request.Digest). The control plane refuses the approval if the
	// current approval request has a different hash.
	Digest string `json:"digest,omitempty"`
}

// ErrAbsent is returned for a run that has not requested an approval.
var ErrAbsent = errors.New("the run has not requested an approval")

var document = format.Document{Member: "version", Newest: 1}

func key(runID string) string { return layout.Approval.Key(runID) }

// Rejection returns the review that has rejected the run, or nil.
func (r Request) Rejection() *runlog.Review {
	if i := slices.IndexFunc(r.Reviews, func(v runlog.Review) bool { return !v.Approved }); i >= 0 {
		return &r.Reviews[i]
	}
	return nil
}

// Unreviewed returns the stacks that need approval and that nobody has reviewed yet.
func (r Request) Unreviewed() []addrs.StackRef {
	return slices.DeleteFunc(slices.Clone(r.Stacks), func(s addrs.StackRef) bool {
		return slices.ContainsFunc(r.Reviews, func(v runlog.Review) bool { return slices.Contains(v.Stacks, s) })
	})
}

// Pending reports whether the request still accepts reviews.
func (r Request) Pending(now time.Time) bool {
	return r.Successor == "" && r.Rejection() == nil && len(r.Unreviewed()) > 0 && now.Before(r.Expires)
}

// AwaitsFirstReview reports whether a newer deploy can still supersede the run.
func AwaitsFirstReview(r Request, now time.Time) bool { return len(r.Reviews) == 0 && r.Pending(now) }

// SplitWarnings separates the warnings of the plan from those which say that the plan has become stale.
func (r Request) SplitWarnings() (ofPlan, stale diag.Diagnostics) {
	for _, d := range r.Warnings {
		if d.Code == codes.StalePlan {
			stale = append(stale, d)
		} else {
			ofPlan = append(ofPlan, d)
		}
	}
	return ofPlan, stale
}

// Read returns the request of a run, or ErrAbsent.
func Read(ctx context.Context, objects objectstore.Store, runID string) (Request, error) {
	r, _, err := read(ctx, objects, runID)
	return r, err
}

func read(ctx context.Context, objects objectstore.Store, runID string) (r Request, etag string, err error) {
	obj, err := objects.Get(ctx, key(runID))
	if errors.Is(err, objectstore.ErrNotFound) {
		return r, "", ErrAbsent
	}
	if err != nil {
		return r, "", fmt.Errorf("reading the approval of run %s: %w", runID, err)
	}
	err = document.Decode(key(runID), obj.Body, &r)
	return r, obj.ETag, err
}

// Create stores r as the run's approval request, unless the run already has one. In both cases it returns the stored request.
func Create(ctx context.Context, objects objectstore.Store, runID string, r Request) (Request, error) {
	body, err := document.Encode(r)
	if err == nil {
		_, err = objects.Put(ctx, key(runID), body, objectstore.Condition{IfNoneMatch: true})
	}
	switch {
	case errors.Is(err, objectstore.ErrPrecondition):
		return Read(ctx, objects, runID)
	case err != nil:
		return r, fmt.Errorf("writing the approval of run %s: %w", runID, err)
	}
	return r, nil
}

// Update adds reviews to a run's approval request, and returns the updated request. The add callback supplies the reviews. If another
// review was stored concurrently, Update reads the request again and repeats the callback.
func Update(ctx context.Context, objects objectstore.Store, clk clock.Clock, runID string, add func(Request) ([]runlog.Review, error)) (Request, error) {
	return update(ctx, objects, clk, runID, func(r *Request) (bool, error) {
		reviews, err := add(*r)
		r.Reviews = append(r.Reviews, reviews...)
		return len(reviews) > 0, err
	})
}

// Supersede records a run's successor if the run still waits for its first review. In any case it returns the stored request.
func Supersede(ctx context.Context, objects objectstore.Store, clk clock.Clock, runID, successor string) (Request, error) {
	return update(ctx, objects, clk, runID, func(r *Request) (bool, error) {
		if !AwaitsFirstReview(*r, clk.Now()) {
			return false, nil
		}
		r.Successor = successor
		return true, nil
	})
}

func update(ctx context.Context, objects objectstore.Store, clk clock.Clock, runID string, change func(*Request) (changed bool, _ error)) (Request, error) {
	var r Request
	shared := objectstore.Shared{Store: objects, Key: key(runID), Clock: clk, Attempts: maxWrites}
	err := shared.Update(ctx, func() (body []byte, etag string, err error) {
		if r, etag, err = read(ctx, objects, runID); err != nil {
			return nil, "", err
		}
		if changed, err := change(&r); err != nil || !changed {
			return nil, "", err
		}
		body, err = document.Encode(r)
		return body, etag, err
	})
	return r, err
}

// maxWrites limits the attempts of one Update. Each conflict means that another stack of the run has been reviewed.
const maxWrites = 100

// IsDue reports whether an admission rule demands an approval for the plans of a stack and its nested stacks. An import always needs one,
// and so does a loss without other consent. The planner exempts a deploy that changes nothing, which these plans alone don't show.
func IsDue(rule request.Approval, views []plan.StackView) bool {
	risks := planrisk.Of(views)
	imports := slices.ContainsFunc(views, func(v plan.StackView) bool {
		return slices.ContainsFunc(v.Changes, func(c diff.Change) bool { return c.Imported != "" })
	})
	if rule.Revert && planrisk.RevertsDrift(views) {
		return true
	}
	if !rule.Destructive && !rule.Stateful && !rule.Broadening {
		return !rule.Revert
	}
	if imports || len(planrisk.Unconsented(views)) > 0 {
		return true
	}
	return (rule.Destructive && risks.MayDestroy()) || (rule.Stateful && risks.MayLoseData()) || (rule.Broadening && risks.MayBroaden())
}
