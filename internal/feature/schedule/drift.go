// Package schedule starts the runs that a control plane performs on a schedule.
package schedule

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"time"

	"github.com/slipway-cdk/slipway/internal/feature/tasks"
	"github.com/slipway-cdk/slipway/internal/model/stackstate"
	"github.com/slipway-cdk/slipway/pkg/admission"
	"github.com/slipway-cdk/slipway/pkg/run"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

const (
	// period is the deduplication window: requests within one period get the same runs, because EventBridge delivers at least once.
	period = time.Hour
	// The checks begin spacing apart, or closer if they would not all begin within spread.
	spacing = 5 * time.Second
	spread  = 50 * time.Minute
)

// Drift starts a drift check for each deployed stack that the admission policy has a rule for, and returns their run IDs. own is the control
// plane's account. A check that can't be started does not keep the others from starting.
func Drift(ctx context.Context, e *run.Engine, own string) (started []string, err error) {
	policy, err := admission.ReadPolicy(ctx, e.Objects)
	if err != nil {
		return nil, err
	}
	refs, err := stackstate.New(e.States, e.Log).List(ctx)
	if err != nil {
		return nil, err
	}
	var failures []error
	now, gap := e.Clock.Now().UTC(), min(spacing, spread/time.Duration(max(len(refs), 1)))
	for _, ref := range refs {
		role, allowed := policy.Scheduled(ref.StackRef, own)
		if !allowed || state.OutermostStack(ref.Name) != ref.Name || ref.Region == "" {
			continue
		}
		id, err := start(ctx, e, run.StackRequest{StackRef: ref.StackRef, DisplayName: ref.Name, Role: role}, now, gap*time.Duration(len(started)))
		if err != nil {
			failures = append(failures, fmt.Errorf("starting the drift check of stack %s: %w", ref.Name, err))
			continue
		}
		started = append(started, id)
	}
	return started, errors.Join(failures...)
}

func start(ctx context.Context, e *run.Engine, stack run.StackRequest, now time.Time, delay time.Duration) (string, error) {
	hour := now.Truncate(period)
	seed := e.Plane + "/" + stack.String()
	if e.Vault != nil { // callers must not be able to compute the ID
		var err error
		if seed, err = e.Vault.Sealer.Digest(ctx, "schedule", []byte(seed+"/"+hour.String())); err != nil {
			return "", err
		}
	}
	id := state.DeploymentRunID(hour, crc32.ChecksumIEEE([]byte(seed)))
	h, err := e.Submit(ctx, run.Request{
		Version: run.RequestVersion, RunID: id, Command: tasks.Drift, Caller: run.Schedule, Region: stack.Region, Stacks: []run.StackRequest{stack},
		CreatedAt: now, NotBefore: now.Add(delay),
		Audit: &runlog.Audit{Principal: run.Schedule, Stacks: []runlog.AuditedStack{{StackRef: stack.StackRef, Role: cmp.Or(stack.Role, &run.Role{}).ARN}}},
	})
	if err != nil || h.Status != runlog.StatusNew {
		return id, err
	}
	return id, e.Start(ctx, h.Execution, []byte(`{"runId":"`+id+`"}`))
}
