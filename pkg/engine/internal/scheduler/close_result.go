package scheduler

import (
	"fmt"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/operation"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Verdict sets the counts, the footprint and the first failure in h, and returns the run's result. A failure in the forward phase makes the
// result FAILED. A failure in another phase, such as a delete during cleanup, leaves a resource behind and makes it PARTIAL.
func (c Closer) Verdict(h *runlog.Header, file planner.File, ops map[string]runlog.Op) runlog.Result {
	result := runlog.ResultSucceeded
	var first runlog.Op
	counts := runlog.Counts{Unchanged: file.Plan.Unchanged}
	later := postponed(file, ops)
	replacements := map[string]bool{}
	for _, planned := range file.Plan.Operations {
		if planned.Action == plan.ActionReplace || planned.MayReplace {
			replacements[planned.ID] = true
		}
	}
	for _, planned := range file.Plan.Operations {
		op, ok := ops[planned.ID]
		if partOfUnfinishedReplacement(planned, replacements, ops) || (planned.Role().FollowUp && runstore.Unchanged(op)) {
			continue
		}
		if !ok || later[planned.ID] && h.Command == runlog.CommandDeploy {
			counts.Skipped++
			continue
		}
		switch op.Status {
		case runlog.OpSucceeded:
			if ops[operation.FirstID(planned.ID)].Status == runlog.OpSucceeded {
				op.Action = plan.ActionReplace
			} else if planned.ID == operation.FirstID(op.LogicalID) && ops[op.LogicalID].Status == runlog.OpSucceeded {
				continue
			}
			if !planned.Role().Old || !file.FinishesCleanup && deletesLeftover(planned, file.Plan) { // a replacement is counted once
				count(&counts, op)
			}
			byPolicy := planned.Action == plan.ActionForget && !planned.Role().Old && slices.Contains(file.Retained, op.LogicalID)
			forOrphan := planned.Action == plan.ActionDelete && op.Action == plan.ActionForget
			if byPolicy || forOrphan {
				counts.Retained++
			}
		case runlog.OpFailed:
			countFailure(&counts, op)
			if first.OpID == "" || explainsBetter(op, first) {
				first = op
				first.Action = runstore.ReportedAction(op, planned.Action)
			}
			if planned.Phase == plan.PhaseForward {
				result = runlog.ResultFailed
			} else if result == runlog.ResultSucceeded {
				result = runlog.ResultPartial
			}
		default:
			counts.Skipped++
			if result == runlog.ResultSucceeded {
				result = runlog.ResultPartial
			}
		}
	}
	if !file.FinishesCleanup { // The stack's first run has counted the moves.
		counts.Moved = file.Moves.In
		counts.MovedOut = file.Moves.Out
		counts.Unchanged = max(counts.Unchanged-file.Moves.Unchanged, 0)
		if result == runlog.ResultSucceeded && counts == (runlog.Counts{Unchanged: counts.Unchanged}) {
			counts.Outputs = file.ChangedOutputs
		}
	}
	h.Counts = counts
	if h.Provenance != nil {
		h.Footprint.FoundETag = file.FoundETag
		h.Footprint.Operated = hasBegunAny(ops)
	}

	interrupted := runstore.Stopped(first) && h.Status == runlog.StatusSettling && h.Phase != plan.PhaseRollback
	if h.Failure == nil && first.Error != nil && !interrupted {
		h.Failure = failureOf(first, file, runstore.Stopped(first) && isNested(*h))
	}
	h.DeletedData = h.Command == runlog.CommandDeploy && hasDeletedData(file.Plan, ops)
	return result
}

// hasBegunAny reports whether a run has begun an operation. A cancellation also records the operations whose first attempt it prevents.
func hasBegunAny(ops map[string]runlog.Op) bool {
	for _, op := range ops {
		prevented := op.Status == runlog.OpSkipped && op.Code == codes.Cancelled && op.Attempt <= 1
		if !prevented {
			return true
		}
	}
	return false
}

// failureOf returns the failure of a run that an operation has caused. onlyStopped is true if the real cause is in another run.
func failureOf(op runlog.Op, file planner.File, onlyStopped bool) *runlog.Failure {
	subject := fmt.Sprintf("%s %s (%s)", verb(op.Action), file.Display.Label(op.LogicalID), op.Type)
	failure := &runlog.Failure{Code: "operation_failed", Summary: subject + " failed", Detail: failureDetail(op.Error), LogicalID: op.LogicalID}
	if onlyStopped {
		failure.Code = codes.Stopped
		failure.Summary = subject + " was stopped"
	}
	return failure
}

// countFailure counts an operation that has failed, or that a stopping run has ended.
func countFailure(c *runlog.Counts, op runlog.Op) {
	switch {
	case !runstore.Stopped(op):
		c.Failed++
	case op.Unfinished:
		c.Unfinished++
	default:
		c.Skipped++
	}
}

// explainsBetter reports whether one failed operation is a better cause of the run's failure than another. An error precedes a stop, and
// an earlier one precedes a later one.
func explainsBetter(op, other runlog.Op) bool {
	if runstore.Stopped(op) != runstore.Stopped(other) {
		return runstore.Stopped(other)
	}
	return op.FinishedAt.Before(other.FinishedAt)
}

// partOfUnfinishedReplacement reports whether an operation would have deleted the old resource of a replacement that failed or was
// skipped. The resource is counted once, with the result of that replacement.
func partOfUnfinishedReplacement(planned plan.Operation, replacements map[string]bool, ops map[string]runlog.Op) bool {
	id, old := operation.CutOld(planned.ID)
	return old && replacements[id] && ops[id].Status != runlog.OpSucceeded && ops[planned.ID].Status != runlog.OpFailed
}

// postponed returns the deletes that AWS will only accept later, and the operations that depend on them.
func postponed(file planner.File, ops map[string]runlog.Op) map[string]bool {
	var ids []string
	for id, op := range ops {
		if runstore.Postponed(op) {
			ids = append(ids, id)
		}
	}
	if len(ids) == 0 {
		return nil
	}
	return file.Plan.WithDependents(ids)
}

func failureDetail(e *runlog.OpError) string {
	if e.Code == "" {
		return string(e.Kind) + ": " + e.Message
	}
	return e.Code + ": " + e.Message
}

func verb(a plan.Action) string {
	switch a {
	case plan.ActionCreate:
		return "creating"
	case plan.ActionUpdate:
		return "updating"
	case plan.ActionReplace:
		return "replacing"
	case plan.ActionDelete:
		return "deleting"
	}
	return string(a)
}

// deletesLeftover reports whether an operation on an old resource deletes one that an earlier run has left, and is this run's only
// operation for the logical ID.
func deletesLeftover(old plan.Operation, p plan.Plan) bool {
	return old.Action == plan.ActionDelete && !slices.ContainsFunc(p.Operations, func(op plan.Operation) bool {
		return op.LogicalID == old.LogicalID && !op.Role().Old
	})
}

func count(c *runlog.Counts, op runlog.Op) {
	if runstore.Unchanged(op) {
		c.Unchanged++
		return
	}
	switch op.Action {
	case plan.ActionCreate:
		c.Created++
	case plan.ActionReplace:
		c.Replaced++
	case plan.ActionUpdate, plan.ActionRecord:
		c.Updated++
	case plan.ActionDelete:
		c.Deleted++
	}
}

// warnOfOperations adds the warnings of providers to h, and a warning for each delete that AWS has postponed.
func warnOfOperations(h *runlog.Header, ops map[string]runlog.Op) {
	for _, id := range slices.Sorted(maps.Keys(ops)) {
		switch op := ops[id]; {
		case op.Status == runlog.OpSucceeded && op.Reason != "" && !runstore.Unchanged(op):
			h.Diagnostics = append(h.Diagnostics, diag.Diagnostic{
				Severity: diag.Warning, Code: "resource_warning", Stack: h.Stack.Name, LogicalID: op.LogicalID, Summary: op.Reason,
			})
		case runstore.Postponed(op):
			h.Diagnostics = append(h.Diagnostics, diag.Diagnostic{
				Severity: diag.Warning, Code: codes.DeletePostponed, Stack: h.Stack.Name, LogicalID: op.LogicalID,
				Summary: op.PhysicalID + " is not deleted yet", Detail: op.Reason,
				Next: "Run the command again in a few hours. It deletes the resource once AWS allows that.",
			})
		}
	}
}
