package statecmd

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/task"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// History reports the past runs that are stored next to the state of the request's stacks, with their events. It serves callers who may not
// read the state bucket.
func History(ctx context.Context, s *task.Session) error {
	runs := []tasks.PastRun{}
	for _, st := range s.Request.Stacks {
		files, err := s.Planner.States.Find(ctx, st.StackRef)
		if err != nil {
			return err
		}
		index, _, err := files.LoadDeployments(ctx)
		if err != nil {
			return err
		}
		for _, r := range index.Runs {
			events, err := files.LoadDeploymentEvents(ctx, r.RunID)
			if err != nil {
				s.Note(diag.Diagnostic{
					Severity: diag.Warning, Code: "run_unreadable", Stack: st.Name, Summary: "run " + r.RunID + " is left out", Detail: err.Error(),
				})
				continue
			}
			runs = append(runs, tasks.PastRun{Region: st.Region, Run: r, Events: events})
		}
	}
	s.Report = runs
	return nil
}
