package controlplane

import (
	"context"
	"encoding/json"
	"log/slog"

	"github.com/slipway-cdk/slipway/internal/util/texts"
	"github.com/slipway-cdk/slipway/pkg/run"
)

// Planner is the Lambda handler that starts a run, chooses which operations to start next (a wave), and finishes the run.
func (p *Plane) Planner(ctx context.Context, payload []byte) ([]byte, error) {
	answer, err := p.expire(ctx, p.Engine.HandlePlanner, payload)
	if err != nil {
		return nil, err
	}
	return p.withDrift(ctx, payload, answer)
}

// Provisioner carries out one operation on one resource.
func (p *Plane) Provisioner(ctx context.Context, payload []byte) ([]byte, error) {
	return p.Engine.HandleProvisioner(ctx, payload)
}

// Publisher publishes one asset.
func (p *Plane) Publisher(ctx context.Context, payload []byte) ([]byte, error) {
	return p.Engine.HandlePublisher(ctx, payload)
}

// Janitor is the maintenance handler. Depending on the payload, it recovers one run whose execution has died, finds and recovers all such
// runs (a sweep), or performs a scheduled action.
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

// expire calls the given handler. For each run that the handler has ended, it then sets a TTL on the run's events and operations in
// DynamoDB. A failure to set the TTL is only logged. The run has already released its lock, so the only cost is a little storage.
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
		Action string `json:"action"`
		RunID  string `json:"runId"`
	}
	var response struct {
		Kind    run.StepKind `json:"kind"`
		Settled bool         `json:"settled"`
		Ended   []string     `json:"ended"`
		Closed  []run.Ended  `json:"closed"`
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
	if asked.Action == run.ActionClose || response.Kind == run.StepRefused || response.Kind == run.StepEnded || response.Settled {
		return []string{asked.RunID}
	}
	return response.Ended
}
