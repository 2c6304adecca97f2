package command

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// runOrRollout is what the argument RUN|ROLLOUT names. Exactly one of its fields is set.
type runOrRollout struct {
	// run is a run's ID, a part of one, or a stack. Each command looks it up in its own way.
	run     string
	rollout *views.RolloutDocument
}

// subjectHelp describes the argument RUN|ROLLOUT in the help of a command.
const subjectHelp = `ROLLOUT is a rollout's ID, or its last digits, as "slipway rollout list" prints them.`

// These flags apply only to a rollout, or only to a run.
var (
	rolloutOnlyFlags = []string{"allow-stale", "reply", "until-approval"}
	runOnlyFlags     = []string{"junit", "trace"}
)

// findSubject resolves the argument of a command that takes a run or a rollout. latest says what that word means to the command. A flag
// that applies only to rollouts limits the search to them.
func (b *backend) findSubject(ctx context.Context, word string, latest latestFinder) (s runOrRollout, err error) {
	rolloutFlag := b.firstGiven(rolloutOnlyFlags)
	digits, fromBoard := strings.CutPrefix(word, "…") // The board prints the end of an ID as "…878820".
	onlyRollouts := rolloutFlag != "" || fromBoard || spec.ValidID(word)

	switch {
	case word == "latest":
		s, err = latest(ctx, b, onlyRollouts)
	case texts.IsDigits(digits) && onlyRollouts:
		s.rollout, err = b.rollouts().load(ctx, digits)
	case texts.IsDigits(digits):
		s, err = b.subjectOfDigits(ctx, digits)
	case rolloutFlag != "" && rolloutFlag != "until-approval": // That flag only prefers a rollout.
		err = usage(fmt.Sprintf("--%s is for a rollout, and %s is not the ID of one", rolloutFlag, word), diag.Slipway("rollout list"), " shows the IDs.")
	default:
		s.run = word
	}
	if err != nil {
		return runOrRollout{}, err
	}

	if runFlag := b.firstGiven(runOnlyFlags); runFlag != "" && s.rollout != nil {
		return runOrRollout{}, usage("--"+runFlag+" can't be used for a rollout", diag.Slipway("runs show", s.rollout.ID), " shows the rollout and its plans.")
	}
	return s, nil
}

// firstGiven returns the first of the flags that the user has set, or "".
func (b *backend) firstGiven(flags []string) string {
	if i := slices.IndexFunc(flags, b.cmd.Flags().Changed); i >= 0 {
		return flags[i]
	}
	return ""
}

// subjectOfDigits resolves a number, which can be the end of a rollout's ID, and also the beginning or the end of a run's ID.
func (b *backend) subjectOfDigits(ctx context.Context, digits string) (s runOrRollout, err error) {
	ids, err := eventlog.Log{Store: b.plane.Log()}.IDs(ctx)
	if err != nil {
		return s, fmt.Errorf("listing the rollouts: %w", err)
	}
	ids = slices.DeleteFunc(ids, func(id string) bool { return !strings.HasSuffix(id, digits) })
	if len(ids) == 0 {
		return runOrRollout{run: digits}, nil
	}

	runs, err := b.plane.Log().ListRuns(ctx, runlog.Filter{Limit: locate.ListedRuns})
	if err != nil {
		return s, fmt.Errorf("listing the runs: %w", err)
	}
	for _, h := range locate.WithPartialID(runs, digits) {
		ids = append(ids, h.RunID)
	}
	if len(ids) > 1 {
		return s, ambiguousID(digits, "runs or rollouts", ids)
	}

	s.rollout, err = b.rollouts().read(ctx, ids[0])
	return s, err
}

// ambiguousID is the error for a part of an ID that matches several IDs.
func ambiguousID(part, what string, ids []string) error {
	return refusal("ambiguous_run", fmt.Sprintf("%s matches %d %s: %s", part, len(ids), what, locate.Abridged(ids)), "Give more of the ID.")
}
