package statecmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/task"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// pruneBatchSize is the number of runs whose events are deleted in one turn.
const pruneBatchSize = 100

// pruning has the runs that were selected, and the number that are done, counted from the oldest.
type pruning struct {
	Report *tasks.PruneReport `json:"report"`
	Done   int                `json:"done"`
}

// PruneEvents deletes the events of a stack's old runs. It deletes them from the run log, and from the files next to the state, which also
// have cdkd's events.
func PruneEvents(ctx context.Context, s *task.Session) error {
	var in tasks.PruneInput
	var p pruning
	st, err := open(ctx, s, &in, &in.Stack)
	if err := cmp.Or(err, s.Memo(&p)); err != nil {
		return err
	}
	if p.Report == nil {
		if p.Report, err = prunable(ctx, s, st, in); err != nil {
			return err
		}
	}
	ids := p.Report.Pruned
	s.Report = p.Report
	if s.DryRun || len(ids) == 0 {
		return nil
	}
	if err := s.Checkpoint(ctx); err != nil {
		return err
	}
	for end := min(p.Done+pruneBatchSize, len(ids)); p.Done < end; p.Done++ {
		if err := s.Planner.Runs.ForgetEvents(ctx, ids[len(ids)-1-p.Done]); err != nil {
			return err
		}
	}
	if p.Done < len(ids) {
		s.Again(0)
		return nil
	}
	files, err := st.Writer(ctx)
	if err != nil {
		return err
	}
	return files.ForgetDeployments(ctx, ids[0])
}

// prunable selects the runs to prune among those that have ended and still have events. Run IDs start with a timestamp, so they sort by
// age.
func prunable(ctx context.Context, s *task.Session, st *task.Stack, in tasks.PruneInput) (*tasks.PruneReport, error) {
	ids, err := st.Files().DeploymentIDs(ctx)
	if err != nil {
		return nil, err
	}
	headers, err := s.Planner.Runs.ListRuns(ctx, runlog.Filter{Stack: st.StackRef})
	if err != nil {
		return nil, err
	}
	if len(ids)+len(headers) == 0 {
		return nil, st.Refusal("run_not_found", "", fmt.Sprintf("stack %q has no runs in %s", st.Name, st.Region),
			diag.Slipway("runs list"), " shows the runs; --region says where the stack was.")
	}
	for _, h := range headers {
		events, err := s.Planner.Runs.Events(ctx, h.RunID, "")
		if err != nil {
			return nil, err
		}
		if h.Status == runlog.StatusClosed && len(events) > 1 {
			ids = append(ids, h.RunID)
		}
	}
	slices.Sort(ids)
	report := &tasks.PruneReport{Pruned: []string{}}
	cutoff := state.DeploymentRunID(s.Request.CreatedAt.Add(-time.Duration(in.OlderThan)*time.Second), 0)
	for _, id := range slices.Backward(slices.Compact(ids)) {
		if report.Kept < in.Keep || id >= cutoff {
			report.Kept++
		} else {
			report.Pruned = append(report.Pruned, id)
		}
	}
	return report, nil
}
