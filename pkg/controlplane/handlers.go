package controlplane

import (
	"context"
	"encoding/json"
	"log/slog"

	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
)

// Planner is the Lambda handler that steers a run, such as a deploy. It starts the run, repeatedly chooses the resource operations that can
// start next, and finishes the run.
func (p *Plane) Planner(ctx context.Context, payload []byte) ([]byte, error) {
	answer, err := p.expire(ctx, p.Engine.HandlePlanner, payload)
	if err != nil {
		return nil, err
	}
	return p.withDrift(ctx, payload, answer)
}

// Provisioner is the Lambda handler that carries out one operation, such as a create or a delete, on one AWS resource.
func (p *Plane) Provisioner(ctx context.Context, payload []byte) ([]byte, error) {
	return p.Engine.HandleProvisioner(ctx, payload)
}

// Publisher publishes one asset.
func (p *Plane) Publisher(ctx context.Context, payload []byte) ([]byte, error) {
	return p.Engine.HandlePublisher(ctx, payload)
}

// Janitor is the Lambda handler for maintenance. The payload selects one of three jobs: recover one run (such as a deploy) whose Step
// Functions execution has died, find and recover all runs in that state, or start a scheduled action such as a drift check.
func (p *Plane) Janitor(ctx context.Context, payload []byte) ([]byte, error) {
	switch logFieldsOf(payload).Action {
	case run.ActionSweep:
		return p.sweep(ctx, payload)
	case ActionDrift:
		return p.checkDrift(ctx)
	case ActionCollect:
		return p.collect(ctx)
	}
	return p.expire(ctx, p.Engine.HandleJanitor, payload)
}

// expire calls the given handler, whose response may report that runs (commands such as a deploy) have ended. It then sets a TTL on the
// DynamoDB items for those runs' events and operations. If setting the TTL fails, expire only logs the error, because the items merely take
// up a little storage.
func (p *Plane) expire(ctx context.Context, handle func(context.Context, []byte) ([]byte, error), payload []byte) ([]byte, error) {
	ctx, wait := sendInBackground(ctx)
	defer wait()
	out, err := handle(ctx, payload)
	if err != nil || p.env.JournalRetention == 0 {
		return out, err
	}
	for _, runID := range endedRuns(payload, out) {
		if _, err := p.log.Expire(ctx, runID, p.clock.Now().Add(p.env.JournalRetention)); err != nil && p.Engine.Logger != nil {
			p.Engine.Logger.LogAttrs(ctx, slog.LevelWarn, "the journal will not expire", slog.String("runId", runID), slog.String("error", texts.Clip(err.Error(), maxMessage)))
		}
	}
	return out, nil
}

// endedRuns returns the IDs of the runs that a response from the Planner or Janitor handler reports as ended.
func endedRuns(payload, answer []byte) []string {
	var asked struct {
		RunID string `json:"runId"`
	}
	var response struct {
		Kind    step.Kind   `json:"kind"`
		Settled bool        `json:"settled"`
		Ended   []string    `json:"ended"`
		Closed  []run.Ended `json:"closed"`
	}
	if json.Unmarshal(payload, &asked) != nil || json.Unmarshal(answer, &response) != nil {
		return nil
	}
	if len(response.Closed) > 0 {
		var ids []string
		for _, r := range response.Closed {
			ids = append(ids, r.RunID)
		}
		return ids
	}
	// A query ends in its admission, and is not listed as closed.
	if response.Kind == step.Ended || response.Settled {
		return []string{asked.RunID}
	}
	return response.Ended
}
