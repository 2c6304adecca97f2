package command

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
)

func newRollout(inv *invocation) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "rollout",
		Short: "Deploy one version to several environments, in stages",
		Long: `A rollout deploys one version of an app to several environments. A flow file defines its stages, steps and approvals.
Steps that deploy stacks are built in, and Starlark drivers add others. For a single environment, use "slipway deploy".

To look at a rollout, follow it, decide its approval or stop it, use "slipway runs show", "runs watch", "runs approve",
"runs reject" or "slipway cancel". These commands and "rollout retry" take a rollout's ID, its last digits, or "latest". On
a control plane, "latest" is the newest rollout of your role or of the stacks that your admission rules cover.`,
		Example: `  slipway rollout run flow.yaml --environments environments.yaml --local
  slipway rollout list --local`,
	}
	subcommandsOnly(cmd)
	cmd.AddCommand(newRolloutValidate(inv), newRolloutAssemble(inv), newRolloutRun(inv), newRolloutRetry(inv), newRolloutRevert(inv),
		newRolloutList(inv))
	return cmd
}

// rolloutClient reads and follows the rollouts of a Plane.
type rolloutClient struct {
	plane   plane.Plane
	streams *views.Streams
	clock   clock.Clock
	reports *reports
	// json is true if the command prints a JSON document.
	json bool
}

func (b *backend) rollouts() rolloutClient {
	return rolloutClient{plane: b.plane, streams: b.Streams, clock: b.Clock, reports: &b.reports, json: b.json}
}

// load reads the rollout that word, a command-line argument, identifies.
func (rc rolloutClient) load(ctx context.Context, word string) (*views.RolloutDocument, error) {
	id, err := findRollout(ctx, rc.plane, word)
	if err != nil {
		return nil, err
	}
	return rc.read(ctx, id)
}

func (rc rolloutClient) read(ctx context.Context, id string) (*views.RolloutDocument, error) {
	r := views.NewRolloutDocument(id)
	return r, rc.readNewRolloutEvents(ctx, r)
}

func findRollout(ctx context.Context, p plane.Plane, word string) (string, error) {
	ids, err := eventlog.Log{Store: p.Log()}.IDs(ctx)
	if err != nil {
		return "", fmt.Errorf("listing the rollouts: %w", err)
	}
	if word == "latest" && len(ids) > 0 {
		id, err := latestRollout(ctx, p, ids)
		if id == "" && err == nil {
			err = refusal("rollout_not_found", "none of the apps that your admission rules cover has a rollout",
				diag.Slipway("rollout list"), " shows all rollouts.")
		}
		return id, err
	}
	switch ids = slices.DeleteFunc(ids, func(id string) bool { return word == "" || !strings.HasSuffix(id, word) }); len(ids) {
	case 0:
		return "", refusal("rollout_not_found", fmt.Sprintf("there is no rollout %q here", word), diag.Slipway("rollout list"), " shows the rollouts.")
	case 1:
		return ids[0], nil
	}
	return "", ambiguousID(word, "rollouts", ids)
}

// latestRollout returns the rollout that "latest" means. ids lists all rollouts, newest first. On a control plane it is the newest one that
// the caller's role has started, or that has one of the caller's stacks. It is "" if there is no such rollout.
func latestRollout(ctx context.Context, p plane.Plane, ids []string) (string, error) {
	c := p.Capabilities()
	if c.Queries == nil {
		return ids[0], nil
	}

	own, err := eventlog.Log{Store: p.Log()}.LatestOfRole(ctx, c.Principal)
	if err != nil || own == ids[0] {
		return own, err
	}

	covered, err := c.Queries.LatestRollout(ctx)
	if err != nil {
		// The caller may have no rule, as an auditor. Reading a rollout needs none.
		return cmp.Or(own, ids[0]), ctx.Err()
	}

	if own != "" && (covered == "" || slices.Index(ids, own) < slices.Index(ids, covered)) {
		return own, nil
	}
	return covered, nil
}

// readNewRolloutEvents appends the events that a rollout has emitted since it was last read.
func (rc rolloutClient) readNewRolloutEvents(ctx context.Context, r *views.RolloutDocument) error {
	events, err := eventlog.Log{Store: rc.plane.Log()}.Events(ctx, r.ID, len(r.Events))
	r.Events = append(r.Events, events...)
	r.Add(events...)
	r.Reverts = append(r.Reverts, eventlog.Reverts(events)...)
	r.Expire(cmp.Or(rc.plane.Capabilities().Clock, rc.clock).Now())
	return err
}

// observe adds to r what no event reports: whether it is paused, and what its runs wait for.
func (rc rolloutClient) observe(ctx context.Context, r *views.RolloutDocument) error {
	can := rc.plane.Capabilities()
	return eventlog.Log{Store: rc.plane.Log()}.Observe(ctx, &r.Summary, r.Events, cmp.Or(can.Clock, rc.clock).Now(), can.RolloutPaused)
}

// noteRunWait sets r.RunWait.
func noteRunWait(ctx context.Context, p plane.Plane, r *views.RolloutDocument) (err error) {
	r.RunWait, err = eventlog.Log{Store: p.Log()}.RunWait(ctx, r.Events)
	return err
}

// readPlans adds to r the plans that are awaiting approval, and what the caller can do about them.
func readPlans(ctx context.Context, p plane.Plane, r *views.RolloutDocument) error {
	if r.Approval == nil {
		return nil
	}
	request, err := p.Capabilities().RolloutQueries.Plans(ctx, r.ID)
	if err == nil && request.Reply == r.Approval.Reply {
		r.Plans = request.Plans
		r.Message = request.Message
		r.Reverted = request.Reverted
		r.Actions = request.Actions
	}
	return err
}
