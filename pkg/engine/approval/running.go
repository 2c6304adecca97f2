package approval

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state/deployed"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Running is the commit that some stacks of a request run at the time of a review. Its commit, subject and link are claims of the callers
// who have deployed and requested.
type Running struct {
	Stacks  []addrs.StackRef `json:"stacks"`
	Commit  string           `json:"commit,omitempty"`
	Subject string           `json:"subject,omitempty"`
	// Note says why there is no commit, or why the stacks may run something else, such as "incomplete". Views print it as it is.
	Note string `json:"note,omitempty"`
	// CompareURL is the address of a page with the commits that the request adds, or that a revert removes.
	CompareURL string `json:"compareUrl,omitempty"`
}

// Requested is the commit that a request deploys. It is zero for a destroy or a rollback.
type Requested struct {
	audit.Revision
	// Revert is true if the request returns to an earlier version.
	Revert bool
}

// RequestedBy returns what the run with an audit record deploys. The record may be nil.
func RequestedBy(a *runlog.Audit) Requested {
	if a == nil {
		return Requested{}
	}
	return Requested{Revision: audit.Revision{Commit: a.Commit, SourceURL: a.SourceURL}, Revert: a.Revert != nil}
}

// ReadRunning reads what some outermost stacks run. Stacks with the same result share an entry. A record that can't be read gets a note,
// because the approver decides on the plan.
func ReadRunning(ctx context.Context, records deployed.Store, stacks []addrs.StackRef, requested Requested) (list []Running) {
	each, _ := parallel.Map(stacks, func(stack addrs.StackRef) (Running, error) {
		found, err := records.Find(ctx, stack)
		if err != nil {
			return Running{Note: "its record can't be read"}, nil //nolint:nilerr // the note reports it
		}
		return runningOf(found, requested), nil
	})

	for i, r := range each {
		at := slices.IndexFunc(list, r.readsLike)
		if at < 0 {
			at = len(list)
			list = append(list, r)
		}
		list[at].Stacks = append(list[at].Stacks, stacks[i])
	}
	return list
}

func (r Running) readsLike(other Running) bool {
	return r.Commit == other.Commit && r.Subject == other.Subject && r.Note == other.Note && r.CompareURL == other.CompareURL
}

func runningOf(s deployed.Stack, requested Requested) Running {
	has := s.Has()
	switch {
	case !s.HasState:
		return Running{Note: "not deployed"}
	case has == nil || has.Commit == "":
		return Running{Note: texts.JoinNonEmpty(", ", "no commit is recorded", string(s.Mark))}
	}

	older := audit.Revision{Commit: has.Commit, SourceURL: has.SourceURL}
	newer := requested.Revision
	if requested.Revert {
		older, newer = newer, older
	}
	return Running{Commit: has.Commit, Subject: audit.Subject(has.Commit, has.Subject), Note: string(s.Mark), CompareURL: audit.CompareURL(older, newer)}
}
