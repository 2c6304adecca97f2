package installer

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/mode/remote"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// maxRolloutsSearched is how many of the newest rollouts are read to find the open ones.
const maxRolloutsSearched = 100

// warnOfUnfinishedWork names the open runs and rollouts and the previews of the control plane that is about to be removed. An error is
// only a warning, because a broken control plane must be removable too.
func (in *Installation) warnOfUnfinishedWork(ctx context.Context, cfg aws.Config, plane plane.Plane) {
	d, err := descriptor.Read(ctx, ssm.NewFromConfig(cfg), in.name)
	if errors.Is(err, descriptor.ErrNoPlane) {
		return
	}
	if err != nil {
		in.host.Diagnostics(notListed("open runs and previews", "ssm:GetParameter", err))
		return
	}
	log := remote.Connect(cfg, d, "").Log()
	in.host.Diagnostics(in.openRunsWarning(ctx, log))
	in.host.Diagnostics(openRolloutsWarning(ctx, eventlog.Log{Store: log}))
	in.host.Diagnostics(previewsWarning(ctx, stackgroup.Index{Objects: plane.States().Objects, States: stackstate.New(plane.States(), plane.Log())}, d.StateMachine))
}

// openRunsWarning names the commands that have not ended.
func (in *Installation) openRunsWarning(ctx context.Context, log runlog.Store) diag.Diagnostics {
	open, err := log.ListRuns(ctx, runlog.Filter{Open: true})
	if err != nil {
		return notListed("open runs", "dynamodb:Query and dynamodb:BatchGetItem", err)
	}
	children := map[string][]runlog.Header{}
	for _, h := range open {
		if h.Kind == runlog.KindStack {
			children[h.Root] = append(children[h.Root], h)
		}
	}
	var names []string
	for _, h := range open {
		if h.Root == h.RunID && !slices.Contains(tasks.ReadingCommands, h.Command) {
			what := append([]string{string(h.Command)}, in.host.StacksOfRun(h, children[h.RunID])...)
			names = append(names, fmt.Sprintf("%s (%s)", h.RunID, strings.Join(what, " ")))
		}
	}
	if len(names) == 0 {
		return nil
	}
	return diag.Diagnostics{{
		Severity: diag.Warning, Code: "runs_open", Summary: "open runs would stop without a rollback, and keep their locks", Detail: strings.Join(names, ", "),
	}}.WithNext("Wait for them first, or end them with ", diag.Slipway("cancel", "RUN"), ".")
}

// openRolloutsWarning names those of the newest rollouts that have not ended.
func openRolloutsWarning(ctx context.Context, log eventlog.Log) diag.Diagnostics {
	ids, err := log.IDs(ctx)
	if err != nil {
		return notListed("rollouts", "dynamodb:Query", err)
	}
	var open []string
	for _, id := range ids[:min(len(ids), maxRolloutsSearched)] {
		events, err := log.Events(ctx, id, 0)
		if err != nil {
			return notListed("rollouts", "dynamodb:Query", err)
		}
		if len(events) > 0 && !slices.ContainsFunc(events, func(e eventlog.Event) bool { return e.Type == eventlog.Ended }) {
			open = append(open, id)
		}
	}
	if len(open) == 0 {
		return nil
	}
	return diag.Diagnostics{{
		Severity: diag.Warning, Code: "rollouts_open", Summary: "open rollouts would stop without a revert", Detail: strings.Join(open, ", "),
	}}.WithNext("Wait for them first, or end them with ", diag.Slipway("cancel", "ROLLOUT"), ".")
}

// previewsWarning names the previews that a control plane would destroy when they expire. machine is the ARN of its run state machine.
func previewsWarning(ctx context.Context, index stackgroup.Index, machine string) diag.Diagnostics {
	groups, err := index.Read(ctx)
	if err != nil {
		return notListed("previews", "s3:GetObject", err)
	}
	var names, data []string
	for _, g := range groups.Sorted() {
		if g.Preview && g.Plane == machine {
			names = append(names, g.Name)
			data = append(data, stackgroup.ReadGroupData(ctx, index.States, g).SentenceOn("Preview "+g.Name))
		}
	}
	if len(names) == 0 {
		return nil
	}
	return diag.Diagnostics{{
		Severity: diag.Warning, Code: "previews_left", Summary: "previews would no longer be destroyed when they expire", Detail: strings.Join(names, ", "),
	}}.WithNext("Destroy them first with ", diag.Slipway("destroy").Option("--preview", "NAME"), ", or later with ",
		diag.Slipway("gc").Flags("--previews", "--delete", "--direct"), ". ",
		"That deletes all their data. ", strings.Join(data, " "))
}

func notListed(what, actions string, err error) diag.Diagnostics {
	return diag.Diagnostics{{
		Severity: diag.Warning, Code: "unfinished_work_unchecked", Summary: "the control plane's " + what + " could not be listed", Detail: err.Error(),
		Next: "Listing them needs " + actions + ". The command goes on without this check.",
	}}
}
