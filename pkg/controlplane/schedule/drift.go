package schedule

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const (
	// period is the deduplication window for drift checks. EventBridge may deliver a request more than once. All requests within one period
	// therefore produce the same run IDs, so that no check runs twice.
	period = time.Hour
	// maxConcurrentChecks limits how many drift checks run at once. In addition, drift checks may use at most a tenth of the control plane's
	// concurrency limit.
	maxConcurrentChecks = 20
	// pollEvery is the interval at which unfinished drift checks are polled.
	pollEvery = 2 * time.Second
	// capacityTimeout is how long to wait for any drift check to end. If none ends in that time, the checks are probably queued behind
	// deploys. This Lambda invocation then stops, and the next periodic invocation starts the remaining checks.
	capacityTimeout = 30 * time.Second
)

// round records the progress of checking every stack for drift once.
type round struct {
	// Hour is when this round of drift checks began. The run IDs of the checks are derived from this time.
	Hour       time.Time `json:"hour,omitzero"`
	Unfinished bool      `json:"unfinished,omitempty"`
	// After is the sort key of the last stack that this round of drift checks has processed. The function position computes the key.
	After string `json:"after,omitempty"`
	// Open holds the run IDs of the drift checks that may still be running.
	Open []string `json:"open,omitempty"`
}

// Drift begins a round of drift checks, unless an earlier round is unfinished. The round covers each deployed stack that has a rule in the
// admission policy (the file that says who may deploy which stacks). Drift starts as many checks as the concurrency limits allow, and
// returns their run IDs. The argument own is the control plane's account ID.
func Drift(ctx context.Context, e *run.Engine, own string) (started []string, err error) {
	err = advance(ctx, e, "drift", func(r *round) (err error) {
		if hour := e.Clock.Now().UTC().Truncate(period); !r.Unfinished && hour.After(r.Hour) {
			*r = round{Hour: hour, Unfinished: true}
		}
		started, err = r.startChecks(ctx, e, own, e.Clock.Now())
		return err
	})
	return started, err
}

// ContinueDrift spends a few minutes on an unfinished round of drift checks. It starts the remaining checks as the concurrency limits
// allow.
func ContinueDrift(ctx context.Context, e *run.Engine, own string) (started []string, err error) {
	err = advance(ctx, e, "drift", func(r *round) (err error) {
		started, err = r.startChecks(ctx, e, own, endOfSlice(ctx, e))
		return err
	})
	return started, err
}

// startChecks starts the remaining drift checks. If too many are running, it waits, but not beyond the given time. If a check fails to
// start with a temporary error, the next invocation retries the same stack. After any other error, startChecks goes on to the next stack.
func (r *round) startChecks(ctx context.Context, e *run.Engine, own string, until time.Time) (started []string, failures error) {
	if !r.Unfinished {
		return nil, nil
	}
	stacks, err := r.remaining(ctx, e, own)
	if err != nil {
		return nil, err
	}
	for n, stack := range stacks {
		if n >= maxConcurrentChecks && e.Clock.Now().After(until) {
			return started, failures
		}
		if free, err := r.awaitCapacity(ctx, e, until); err != nil || !free {
			return started, errors.Join(failures, err)
		}
		id, err := start(ctx, e, stack, r.Hour)
		if err == nil {
			started = append(started, id)
			r.Open = append(r.Open, id)
		} else {
			failures = errors.Join(failures, fmt.Errorf("starting the drift check of stack %s: %w", stack.Name, err))
		}
		if awscall.Temporary(err) {
			return started, failures
		}
		r.After = position(stack.StackRef)
	}
	r.Unfinished = false
	return started, failures
}

// remaining returns the stacks that the round has not processed yet, in order.
func (r *round) remaining(ctx context.Context, e *run.Engine, own string) ([]request.Stack, error) {
	policy, err := admission.ReadPolicy(ctx, e.Objects)
	if err != nil {
		return nil, err
	}
	refs, err := stackstate.New(e.States, e.Log).List(ctx)
	if err != nil {
		return nil, err
	}
	var stacks []request.Stack
	for _, ref := range refs {
		if position(ref.StackRef) <= r.After || state.OutermostStack(ref.Name) != ref.Name || ref.Region == "" {
			continue
		}
		if role, allowed := policy.Scheduled(ref.StackRef, own); allowed {
			stacks = append(stacks, request.Stack{StackRef: ref.StackRef, DisplayName: ref.Name, Role: role})
		}
	}
	slices.SortFunc(stacks, func(a, b request.Stack) int { return cmp.Compare(position(a.StackRef), position(b.StackRef)) })
	return stacks, nil
}

// position returns the sort key that decides when a stack is checked for drift. The order interleaves the accounts, so that concurrent
// checks seldom share an API quota.
func position(stack addrs.StackRef) string {
	return fmt.Sprintf("%08x %s", crc32.ChecksumIEEE([]byte(stack.String())), stack)
}

// awaitCapacity waits until another drift check may start. It returns false if the wait times out.
func (r *round) awaitCapacity(ctx context.Context, e *run.Engine, until time.Time) (bool, error) {
	capacity := maxConcurrentChecks
	if e.Limit > 0 {
		capacity = min(capacity, max(e.Limit/10, 1))
	}
	began := e.Clock.Now()
	for len(r.Open) >= capacity {
		if now := e.Clock.Now(); !now.Before(until) || now.Sub(began) > capacityTimeout {
			return false, nil
		}
		if err := e.Clock.Sleep(ctx, pollEvery); err != nil {
			return false, err
		}
		var open []string
		for _, id := range r.Open {
			h, err := e.Log.Header(ctx, id)
			if err != nil && !errors.Is(err, runlog.ErrNotFound) {
				return false, fmt.Errorf("reading the header of run %s: %w", id, err)
			}
			if err == nil && h.Status != runlog.StatusClosed {
				open = append(open, id)
			}
		}
		r.Open = open
	}
	return true, nil
}

// seedOf returns pseudorandom bytes from which the ID of a scheduled run is built. subject names the stack or the preview that the run is
// for. The same subject and time always produce the same bytes.
func seedOf(ctx context.Context, e *run.Engine, subject string, at time.Time) (_ [sha256.Size]byte, err error) {
	seed := e.Plane + "/" + subject
	if e.Vault != nil { // A keyed digest keeps the control plane's callers from predicting the run ID.
		seed, err = e.Vault.Sealer.Digest(ctx, "schedule", []byte(seed+"/"+at.String()))
	}
	return sha256.Sum256([]byte(seed)), err
}

func start(ctx context.Context, e *run.Engine, stack request.Stack, hour time.Time) (string, error) {
	sum, err := seedOf(ctx, e, stack.String(), hour)
	if err != nil {
		return "", err
	}
	// A run ID has a timestamp and only 32 random bits, so the IDs of 5,000 daily checks would collide about once a year. A pseudorandom
	// number of milliseconds is therefore added to the timestamp.
	id := state.DeploymentRunID(hour.Add(time.Duration(binary.BigEndian.Uint16(sum[4:]))*time.Millisecond), binary.BigEndian.Uint32(sum[:]))
	h, err := e.Submit(ctx, request.Request{
		Version: request.Version, RunID: id, Command: tasks.Drift, Stacks: []request.Stack{stack},
		Submitted: request.Submitted{Caller: run.Schedule, Region: stack.Region, CreatedAt: e.Clock.Now().UTC()},
		Audit:     &runlog.Audit{Principal: run.Schedule, Stacks: []runlog.AuditedStack{{StackRef: stack.StackRef, Role: cmp.Or(stack.Role, &acting.Role{}).ARN}}},
	})
	if err != nil || h.Status != runlog.StatusNew {
		return id, err
	}
	return id, e.Start(ctx, h.Execution, []byte(`{"runId":"`+id+`"}`))
}
