package command

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// acceptLatest makes `runs approve` or `runs reject` take "latest" for the only run or rollout that waits for approval.
func acceptLatest(inv *invocation, cmd *cobra.Command) {
	cmd.Long += "\n\n\"latest\" is the only run or rollout that waits for approval. It is an error if several are waiting."
	withID := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if args[0] != "latest" {
			return withID(cmd, args)
		}
		ids, err := awaitingApproval(cmd.Context(), inv)
		switch {
		case err != nil:
			return err
		case len(ids) == 0:
			return refusal("not_awaiting_approval", "nothing is waiting for approval", "`slipway runs list` and `slipway rollout list` show what has been started.")
		case len(ids) > 1:
			return refusal("ambiguous_run", fmt.Sprintf("%d runs or rollouts are waiting for approval: %s", len(ids), strings.Join(ids, ", ")),
				"Name one instead of latest. `slipway runs show ID` describes it.")
		}
		return withID(cmd, ids)
	}
}

// awaitingApproval returns the IDs of the deployments and rollouts that wait for approval.
func awaitingApproval(ctx context.Context, inv *invocation) (ids []string, err error) {
	b, err := inv.connect(ctx)
	if err != nil {
		return nil, err
	}
	defer b.close(&err)
	open, err := b.plane.Log().ListRuns(ctx, runlog.Filter{Open: true})
	if err != nil {
		return nil, fmt.Errorf("listing the runs: %w", err)
	}
	for _, h := range open {
		if h.Waiting.Kind() == runlog.ForApproval && !slices.Contains(ids, h.Root) {
			ids = append(ids, h.Root)
		}
	}
	rollouts, err := b.rollouts().newestRollouts(ctx, maxRolloutsSearched)
	if err != nil {
		return nil, fmt.Errorf("listing the rollouts: %w", err)
	}
	for _, r := range rollouts {
		if r.Status == eventlog.Waiting {
			ids = append(ids, r.ID)
		}
	}
	return ids, nil
}
