package controlplane

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/controlplane/schedule"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
)

// These are the scheduled actions that the Janitor handler performs, in addition to its periodic sweep for interrupted runs.
const (
	ActionDrift   = "drift"
	ActionCollect = "gc"
)

// checkDrift begins the scheduled drift checks.
func (p *Plane) checkDrift(ctx context.Context) ([]byte, error) {
	started, err := schedule.Drift(ctx, p.Engine, p.env.Account())
	if err != nil {
		return nil, err
	}
	more, err := schedule.ContinueDrift(ctx, p.Engine, p.env.Account())
	if err != nil {
		return nil, err
	}
	return json.Marshal(schedule.Result{Started: slices.Concat(started, more)})
}

// sweep finds and recovers interrupted runs, and then resumes any unfinished scheduled jobs. It first sends the notifications that have
// failed before, because a recovery can use up the invocation.
func (p *Plane) sweep(ctx context.Context, payload []byte) ([]byte, error) {
	if p.notifier != nil {
		p.notifier.Resend(ctx)
	}
	out, sweepErr := p.expire(ctx, p.Engine.HandleJanitor, payload)
	out, sweepErr = p.withPreviews(ctx, out, sweepErr)
	_, err := schedule.Continue(ctx, p.Engine, p.env.Account(), p.env.JournalRetention)
	return out, errors.Join(sweepErr, err)
}

// withDrift adds the number of drifted resources to the planner Lambda function's response, if the response reports the end of a scheduled
// drift check. That number is later emitted as a CloudWatch metric. withDrift adds nothing if a user started the check, because the user
// gets the result directly.
func (p *Plane) withDrift(ctx context.Context, payload, answer []byte) ([]byte, error) {
	var asked run.PlannerInput
	var ended run.Ended
	if json.Unmarshal(payload, &asked) != nil || json.Unmarshal(answer, &ended) != nil || ended.Result == "" ||
		!strings.HasSuffix(asked.Execution, "-"+string(tasks.Drift)+"-"+asked.RunID) {
		return answer, nil
	}
	report, err := run.TaskReport(ctx, p.Engine, asked.RunID)
	if err != nil || len(report.Body) == 0 {
		return answer, err
	}
	var found tasks.DriftReport
	var response map[string]any
	if err := errors.Join(json.Unmarshal(report.Body, &found), json.Unmarshal(answer, &response)); err != nil {
		return nil, fmt.Errorf("reading the report of run %s: %w", asked.RunID, err)
	}
	response["drifted"] = found.Drifted()
	return json.Marshal(response)
}

// collect starts deleting old runs (past commands, such as deploys) whose events have expired. It does not clean up the bucket of uploaded
// cloud assemblies, because S3 lifecycle rules do that.
func (p *Plane) collect(ctx context.Context) ([]byte, error) {
	deleted, err := schedule.Collect(ctx, p.Engine, p.env.JournalRetention)
	if err != nil {
		return nil, err
	}
	return json.Marshal(schedule.Result{Runs: deleted})
}
