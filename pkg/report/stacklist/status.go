package stacklist

import (
	"cmp"
	"context"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/standing"
)

// Interrupted is the status of a stack whose run has lost its process.
const Interrupted = "interrupted"

// doing has a stack's status while a command runs, and done has it after the command has succeeded.
var (
	doing = map[runlog.Command]string{runlog.CommandDeploy: "deploying", runlog.CommandDestroy: "destroying", runlog.CommandRollback: "rolling back"}
	done  = map[runlog.Command]string{runlog.CommandDestroy: "destroyed", runlog.CommandRollback: "rolled back"}
)

// Deploys reports whether a command is a deploy, destroy or rollback. The latest of those determines a stack's status.
func Deploys(command runlog.Command) bool { return doing[command] != "" }

// StatusAfter returns the status that a run gives its stack. abandoned is true if no process executes the run any more.
func StatusAfter(h runlog.Header, abandoned bool) string {
	switch {
	case h.Result == runlog.ResultSucceeded:
		return cmp.Or(done[h.Command], "deployed")
	case h.Result != "" || abandoned:
		return strings.ToLower(string(standing.OfRun(h, abandoned)))
	}
	return doing[h.Command]
}

// statusOf returns the status of a stack that has state. It is "" if the stack's history can't be read.
func statusOf(ctx context.Context, files stackstate.Files, log stackstate.Runs, e Entry) string {
	if runID, ours := layout.RunOfOwner(e.LockedBy); ours {
		if h, err := log.Header(ctx, runID); err == nil && Deploys(h.Command) {
			return StatusAfter(h, false)
		}
	}
	index, _, err := files.LoadDeployments(ctx)
	if state.IsNotFound(err) {
		return "deployed"
	}
	if err != nil {
		return ""
	}
	for _, past := range index.Runs {
		h := runlog.Header{Command: runlog.Command(past.Command), Result: runlog.Result(past.Result)}
		succeeded := h.Result == runlog.ResultSucceeded
		switch {
		case succeeded && h.Command == runlog.CommandDestroy && e.Resources > 0:
			return "deployed" // The stack has been imported or restored since. Without resources, its state only lists orphans.
		case !Deploys(h.Command):
			continue
		case !succeeded:
			// The history has only FAILED for a cancelled or partial run. The run log knows more, until the run expires from it.
			if logged, err := log.Header(ctx, past.RunID); err == nil {
				h = logged
			}
		}
		return StatusAfter(h, false)
	}
	return "deployed"
}
