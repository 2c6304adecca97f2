package workingstate

import (
	"context"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// refuseLateSegments refuses the rollback of a deploy that a successful one has followed. A delayed write has then brought its segment back.
// A series shows that only if Slipway has run both deploys. For cdkd and early releases, the deployment history decides.
func (ws *State) refuseLateSegments(ctx context.Context, files stackstate.Files, journal *state.Journal) (diag.Diagnostics, error) {
	segments := journal.Segments
	ownOnly := len(segments) == 1 && segments[0].Extensions.Series.Get() != "" && !ws.Unmatched
	if len(segments) == 0 || ownOnly {
		return nil, nil
	}

	history, _, err := files.LoadDeployments(ctx)
	if state.IsNotFound(err) || state.IsDamaged(err) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	for _, run := range history.Runs {
		if slices.ContainsFunc(segments, func(seg state.Segment) bool { return supersedes(run, seg) }) {
			return diag.Diagnostics{{
				Severity: diag.Error, Code: "journal_outdated", Summary: "the rollback journal lists a deploy that is older than a successful one",
				Detail: "run " + state.Printable(run.RunID) + " has succeeded since, and a rollback could delete resources that it has deployed",
				Next:   "Deploy the version that you want, which removes the journal. If the failed deploy was in fact the later one, pass --force.",
			}}, nil
		}
	}
	return nil, nil
}

// supersedes reports whether a run is a successful deploy that began after a segment's changes, and that no series can tell of.
func supersedes(run state.DeploymentRun, seg state.Segment) bool {
	succeeded := run.Command == string(runlog.CommandDeploy) && run.Result == string(runlog.ResultSucceeded)
	withoutSeries := run.CdkdVersion != "" || seg.Extensions.Series.Get() == ""
	// All timestamps of the history have the same format, so they can be compared as strings.
	later := run.StartedAt > state.DeploymentTime(time.UnixMilli(seg.Timestamp))
	return succeeded && withoutSeries && later && len(seg.Operations) > 0
}
