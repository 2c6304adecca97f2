package pipeline

import (
	"cmp"
	"fmt"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan/planview"
	"github.com/slipway-cdk/slipway/pkg/store/standing"
)

// nothingToReport describes a command that has ended without a plan, a run or an error, such as a rollback that had nothing to do.
const nothingToReport = "The command has no plan and no result to report."

// heading returns the beginning of a summary or a comment. It counts changes only if the report has a plan, because "no changes" would
// otherwise mislead a reviewer.
func (r *Report) heading() string {
	title := "\n### " + r.Command
	switch {
	case r.Rollout != nil:
		return fmt.Sprintf("%s: %s\n\n%s", title, r.Rollout.Heading(), r.rolloutLines())
	case r.Run.RunID != "":
		return fmt.Sprintf("%s: %s\n\n<p>%s in %s, run %s</p>\n\n", title, standing.OfRun(r.Run, false),
			views.CountsLine(r.Run.Counts), views.Elapsed(cmp.Or(r.Waited, views.Duration(r.Run))), code(r.Run.RunID))
	case r.Problems.HasErrors():
		return title + ": FAILED\n\n"
	case r.Plans != nil:
		return fmt.Sprintf("%s: %s\n\n", title, planview.CountRows(r.Plans))
	case r.Detached != "":
		return fmt.Sprintf("%s: STARTED\n\n<p>The command has not waited for run %s.</p>\n\n", title, code(r.Detached))
	}
	return title + "\n\n" + nothingToReport + "\n\n"
}

// rolloutLines returns HTML paragraphs that name the rollout, and what it waits for.
func (r *Report) rolloutLines() string {
	lines := "<p>Rollout " + code(r.Rollout.ID) + "</p>\n\n"
	switch {
	case r.Rollout.Approval != nil:
		lines += "<p>It waits for an approval. " + code(diag.Slipway("runs show", r.Rollout.ID).Line()) + " prints the request with its plans.</p>\n\n"
	case r.Rollout.RunWait != nil:
		lines += "<p>" + code(r.Rollout.RunWaitSentence().Plain) + "</p>\n\n"
	}
	return lines
}
