// Package standing decides the status that people see for a run or a rollout. The terminal, the lists, the board and the console all print
// its word, so that they never disagree. It also describes an approval that is pending, and what a reviewer can do about it.
//
// A stored run has only a stage of its lifecycle and one of three results. A standing adds why it has ended, or what it waits for.
package standing

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Standing is the status of a run or a rollout, as people see it.
type Standing string

// The standings of a run or a rollout that has not ended.
const (
	// Waiting means that it has not begun, or waits for a lock or for an earlier run.
	Waiting Standing = "WAITING"
	// Queued means that it waits in the control plane's queue.
	Queued        Standing = "QUEUED"
	NeedsApproval Standing = "NEEDS APPROVAL"
	Running       Standing = "RUNNING"
	// Settling means that a run is being recovered.
	Settling Standing = "SETTLING"
	// Interrupted means that the process of a run has ended, and nobody has recovered the run yet.
	Interrupted Standing = "INTERRUPTED"
	// Paused means that the process of a rollout has ended. Another process can resume it.
	Paused Standing = "PAUSED"
)

// The standings of a run or a rollout that has ended.
const (
	Succeeded Standing = "SUCCEEDED"
	Partial   Standing = "PARTIAL"
	Failed    Standing = "FAILED"
	Cancelled Standing = "CANCELLED"
	Rejected  Standing = "REJECTED"
	// StartedRollout means that the run of an upload with a flow has started its rollout. The run itself has deployed nothing.
	StartedRollout Standing = "STARTED ROLLOUT"
	// Expired means that nobody has decided an approval request in time.
	Expired Standing = "EXPIRED"
	// Refused means that an admission rule, a freeze or a rollout's policy has not allowed it, or that an upload's flow can't be used.
	Refused Standing = "REFUSED"
	// Superseded means that a newer run or rollout has taken its place.
	Superseded Standing = "SUPERSEDED"
	// Stopped means that the run of a nested stack has ended because another part of its outermost stack has failed.
	Stopped Standing = "STOPPED"
	// NotBegun means that a deployment has ended before the run of this stack started.
	NotBegun Standing = "NOT BEGUN"
)

// All returns every standing.
func All() []Standing {
	return []Standing{
		Waiting, Queued, NeedsApproval, Running, Settling, Interrupted, Paused,
		Succeeded, Partial, Failed, Cancelled, Rejected, Expired, Refused, Superseded, Stopped, NotBegun, StartedRollout,
	}
}

// Is reports whether s is one of the given standings.
func (s Standing) Is(list ...Standing) bool { return slices.Contains(list, s) }

// Facts are what a standing is decided from.
type Facts struct {
	// Result is empty until the run or the rollout has ended.
	Result runlog.Result
	// Code is the code of the failure, if there is one.
	Code string
	// Status is the stage of a run's lifecycle. It is empty for a rollout.
	Status runlog.Status
	// Wait is a value of runlog.Waiting.For, or "". A rollout passes the wait of its run, and a deployment that of one of its stacks.
	Wait string
	// Dead is true if its process has ended. Resumable is true if another process can continue it, as with a rollout.
	Dead, Resumable bool
	// Flow is true for the run of an upload with a flow, unless it was interrupted. Such a run either starts a rollout or is refused.
	Flow bool
}

// endings has the failures that get a word of their own.
var endings = map[string]Standing{
	codes.Cancelled:       Cancelled,
	codes.Rejected:        Rejected,
	codes.ApprovalExpired: Expired,
	codes.Superseded:      Superseded,
	codes.NotAdmitted:     Refused,
	codes.Frozen:          Refused,
	codes.Stopped:         Stopped,
	codes.NotBegun:        NotBegun,
}

// Of returns the standing of a run or a rollout.
func Of(f Facts) Standing {
	switch {
	case f.Result != "":
		if ending, has := endings[f.Code]; has && f.Result != runlog.ResultSucceeded {
			return ending
		}
		if f.Flow && f.Result == runlog.ResultSucceeded {
			return StartedRollout
		}
		if f.Flow {
			return Refused
		}
		return Standing(f.Result)
	case f.Dead && f.Resumable:
		return Paused
	case f.Dead:
		return Interrupted
	case f.Status == runlog.StatusSettling:
		return Settling
	case f.Wait == runlog.ForApproval:
		return NeedsApproval
	case f.Wait == runlog.ForQueue:
		return Queued
	case f.Wait != "" || f.Status == runlog.StatusNew:
		return Waiting
	}
	return Running
}

// OfRun returns the standing of a run. dead is true if its process has ended.
func OfRun(h runlog.Header, dead bool) Standing {
	f := Facts{Result: h.Result, Status: h.Status, Wait: h.Waiting.Kind(), Dead: dead, Flow: h.Audit.HasFlow() && h.Epoch == 0}
	if h.Failure != nil {
		f.Code = h.Failure.Code
	}
	return Of(f)
}

// OfEnded returns the standing of a run that has ended. failure may be nil.
func OfEnded(result runlog.Result, failure *runlog.Failure) Standing {
	return OfRun(runlog.Header{Result: result, Failure: failure}, false)
}
