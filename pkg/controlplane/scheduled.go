package controlplane

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/internal/feature/retention"
	"github.com/slipway-cdk/slipway/internal/feature/schedule"
	"github.com/slipway-cdk/slipway/internal/feature/tasks"
	"github.com/slipway-cdk/slipway/internal/model/layout"
	"github.com/slipway-cdk/slipway/pkg/objectstore"
	"github.com/slipway-cdk/slipway/pkg/run"
)

// What schedules ask of the janitor, besides its sweep.
const (
	ActionDrift   = "drift"
	ActionCollect = "gc"
)

const (
	// collectTime leaves the rest of a collection to the next one, before Lambda ends the invocation.
	collectTime = 12 * time.Minute
)

// scheduled is the janitor's answer to both.
type scheduled struct {
	Started []string `json:"started,omitempty"`
	Runs    int      `json:"runs,omitempty"`
}

// checkDrift starts the scheduled drift checks.
func (p *Plane) checkDrift(ctx context.Context) ([]byte, error) {
	started, failed := schedule.Drift(ctx, p.Engine, p.env.Account())
	out, err := json.Marshal(scheduled{Started: started})
	return out, errors.Join(failed, err)
}

// withDrift adds to the planner's last answer for a scheduled run how many resources have drifted, which becomes a metric. The runs of
// callers report to those, and leave nothing here.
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
	var told map[string]any
	if err := errors.Join(json.Unmarshal(report.Body, &found), json.Unmarshal(answer, &told)); err != nil {
		return nil, fmt.Errorf("reading the report of run %s: %w", asked.RunID, err)
	}
	told["drifted"] = found.Drifted()
	return json.Marshal(told)
}

// collect deletes the runs whose events have expired. The bucket of uploads has a lifecycle of its own.
func (p *Plane) collect(ctx context.Context) ([]byte, error) {
	if p.env.JournalRetention == 0 {
		return json.Marshal(scheduled{})
	}
	ctx, cancel := context.WithTimeout(ctx, collectTime)
	defer cancel()
	old, err := retention.Find(ctx, readable{p.Engine.Objects}, p.log, p.clock.Now(), p.env.JournalRetention)
	if err != nil {
		return nil, err
	}
	if err := old.Delete(ctx); err != nil && ctx.Err() == nil {
		return nil, err
	}
	return json.Marshal(scheduled{Runs: len(old.Runs)})
}

// readable is the state bucket without the records under other prefixes: the functions may not read those, and no run of theirs is
// named there.
type readable struct{ objectstore.Store }

// List implements objectstore.Store.
func (r readable) List(ctx context.Context, prefix string) ([]objectstore.Info, error) {
	infos, err := r.Store.List(ctx, prefix)
	return slices.DeleteFunc(infos, func(info objectstore.Info) bool {
		return !layout.Janitor.MayRead(info.Key)
	}), err
}
