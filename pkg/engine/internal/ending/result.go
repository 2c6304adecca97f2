package ending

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

// judge decides the run's result, and sets the counts, the footprint and the first failure in its header. A stopped run is FAILED, and so is
// one with a failure in the forward phase. A failure in another phase, such as a delete during cleanup, leaves a resource behind and makes
// the result PARTIAL.
func (c *closing) judge() {
	h := c.header
	t := c.tally()

	if !c.file.FinishesCleanup { // The stack's first run has counted the moves.
		t.counts.Moved = c.file.Moves.In
		t.counts.MovedOut = c.file.Moves.Out
		t.counts.Unchanged = max(t.counts.Unchanged-c.file.Moves.Unchanged, 0)
		if t.result == runlog.ResultSucceeded && t.counts == (runlog.Counts{Unchanged: t.counts.Unchanged}) {
			t.counts.Outputs = c.file.ChangedOutputs
			t.counts.Settings = c.file.ChangedSettings
		}
	}
	h.Counts = t.counts
	if h.Provenance != nil {
		h.Footprint.FoundETag = c.file.FoundETag
		h.Footprint.FoundInputs = c.file.FoundInputs
		h.Footprint.Operated = hasBegunAny(c.ops)
	}

	// If a recovery has stopped the operation, the cause is the interruption.
	onlyStopped := runstore.Stopped(t.first)
	interrupted := onlyStopped && h.Status == runlog.StatusSettling && !c.rollsBack()
	switch {
	case c.ends(cancelled):
		h.Failure = c.progress.Cancelled
	case h.Failure == nil && t.first.Error != nil && !interrupted:
		h.Failure = failureOf(t.first, c.file, onlyStopped && h.IsNested())
	}

	c.result = t.result
	if c.ends(stopped) {
		c.result = runlog.ResultFailed
	}
}

// tally is what the planned operations of a run add up to.
type tally struct {
	result runlog.Result
	counts runlog.Counts
	// first is the failed operation that explains the result best. It is zero if none has failed.
	first runlog.Op
}

func (c *closing) tally() tally {
	t := tally{result: runlog.ResultSucceeded, counts: runlog.Counts{Unchanged: c.file.Plan.Unchanged}}
	later := postponed(c.file, c.ops)
	replacements := map[string]bool{}
	for _, planned := range c.file.Plan.Operations {
		replacements[planned.ID] = planned.Action == plan.ActionReplace || planned.MayReplace
	}

	for _, planned := range c.file.Plan.Operations {
		op, recorded := c.ops[planned.ID]
		needlessFollowUp := planned.Role().FollowUp && runstore.Unchanged(op)
		waitsForAWS := later[planned.ID] && c.header.Command == runlog.CommandDeploy

		switch {
		case needlessFollowUp, partOfUnfinishedReplacement(planned, replacements, c.ops):
		case !recorded, waitsForAWS:
			t.counts.Skipped++
		case op.Status == runlog.OpSucceeded:
			c.countSuccess(&t.counts, planned, op)
		case op.Status == runlog.OpFailed:
			t.addFailure(planned, op)
		default:
			t.counts.Skipped++
			t.leaveSomething()
		}
	}
	return t
}

// countSuccess counts an operation that has succeeded. A replacement is counted once, although it has two operations.
func (c *closing) countSuccess(counts *runlog.Counts, planned plan.Operation, op runlog.Op) {
	if c.ops[operation.FirstID(planned.ID)].Status == runlog.OpSucceeded {
		op.Action = plan.ActionReplace
	} else if planned.ID == operation.FirstID(op.LogicalID) && c.ops[op.LogicalID].Status == runlog.OpSucceeded {
		return
	}

	role := planned.Role()
	deletesOld := planned.Leftover || (role.Undo && isOnlyOperation(planned, c.file.Plan))
	if !role.Old || (deletesOld && planned.Action == plan.ActionDelete) {
		count(counts, op)
	}

	byPolicy := planned.Action == plan.ActionForget && !role.Old && slices.Contains(c.file.Retained, op.LogicalID)
	forOrphan := planned.Action == plan.ActionDelete && op.Action == plan.ActionForget
	if byPolicy || forOrphan {
		counts.Retained++
	}
}

func (t *tally) addFailure(planned plan.Operation, op runlog.Op) {
	countFailure(&t.counts, op)
	if t.first.OpID == "" || explainsBetter(op, t.first) {
		t.first = op
		t.first.Action = runstore.ReportedAction(op, planned.Action)
	}

	if planned.Phase == plan.PhaseForward {
		t.result = runlog.ResultFailed
	}
	t.leaveSomething()
}

// leaveSomething turns a success into PARTIAL.
func (t *tally) leaveSomething() {
	if t.result == runlog.ResultSucceeded {
		t.result = runlog.ResultPartial
	}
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
	doing := verb(op.Action)
	if plan.IsNestedCleanup(op.OpID, op.Type) {
		doing = "cleaning up"
	}
	subject := fmt.Sprintf("%s %s (%s)", doing, file.Display.Label(op.LogicalID), op.Type)

	failure := &runlog.Failure{
		Code: "operation_failed", Summary: subject + " failed", Detail: failureDetail(op.Error), LogicalID: op.LogicalID, Advised: op.Error.Advised,
	}
	if op.Code == codes.DataLoss {
		failure.Code = op.Code
	}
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

// isOnlyOperation reports whether a plan does nothing to a logical ID but remove old resources.
func isOnlyOperation(old plan.Operation, p plan.Plan) bool {
	return !slices.ContainsFunc(p.Operations, func(op plan.Operation) bool { return op.LogicalID == old.LogicalID && !op.Role().Old })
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

// warnOfOperations adds the warnings of providers, and a warning for each delete that AWS has postponed.
func (c *closing) warnOfOperations() {
	for _, id := range slices.Sorted(maps.Keys(c.ops)) {
		switch op := c.ops[id]; {
		case op.Status == runlog.OpSucceeded && op.Reason != "" && !runstore.Unchanged(op):
			c.report(diag.Diagnostic{
				Severity: diag.Warning, Code: "resource_warning", Stack: c.header.Stack.Name, LogicalID: op.LogicalID, Summary: op.Reason,
				Advised: op.Advised.In(op.Reason),
			})
		case runstore.Postponed(op):
			c.report(diag.Diagnostic{
				Severity: diag.Warning, Code: codes.DeletePostponed, Stack: c.header.Stack.Name, LogicalID: op.LogicalID,
				Summary: op.PhysicalID + " is not deleted yet", Detail: op.Reason, Advised: op.Advised.In(op.Reason),
				Next: "Run the command again in a few hours. It deletes the resource once AWS allows that.",
			})
		}
	}
}
