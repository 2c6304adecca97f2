package schedule

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const (
	// A preview's expiry is announced during the last quarter of its lifetime, and at most maxNotice in advance.
	maxNotice = 24 * time.Hour
	// firstPause is how long to wait before a failed destroy is retried for the first time.
	firstPause = 4 * time.Minute
	// maxDoublings limits how often the pause before retrying a failed destroy is doubled. The longest pause is about four hours.
	maxDoublings = 6
	// maxStarts limits how many previews one periodic invocation starts to destroy.
	maxStarts = 25
)

// Expiring is the payload of the event that announces that a preview will expire soon.
type Expiring struct {
	Preview string           `json:"preview"`
	Expires time.Time        `json:"expires"`
	Stacks  []addrs.StackRef `json:"stacks"`
}

// Previews destroys expired previews (temporary groups of stacks) that were deployed through a control plane.
type Previews struct {
	Engine *run.Engine
	// Announce emits the Expiring event. A preview is not destroyed until the event has been emitted successfully.
	Announce func(context.Context, Expiring) error
}

// Expire announces the previews that expire soon, and starts a destroy for each expired preview. It is idempotent. It returns the IDs of
// the started runs, and an error for each preview whose clean-up failed. If there are no previews, Expire makes only one read.
func (p Previews) Expire(ctx context.Context) (started []string, failures []error) {
	all, err := p.index().Read(ctx)
	if err != nil {
		return nil, []error{err}
	}
	if err := p.dropExternalIDs(ctx, all); err != nil {
		failures = append(failures, fmt.Errorf("removing external IDs from the index of groups: %w", err))
	}
	for _, g := range all.Sorted() {
		if !g.Preview || g.Plane != p.Engine.Plane || len(started) == maxStarts {
			continue
		}
		id, err := p.advance(ctx, g)
		if id != "" {
			started = append(started, id)
		}
		if err != nil && !errors.Is(err, errChanged) {
			failures = append(failures, fmt.Errorf("cleaning up preview %s: %w", g.Name, err))
		}
	}
	return started, failures
}

func (p Previews) index() stackgroup.Index {
	return stackgroup.Index{Objects: p.Engine.Objects, States: stackstate.New(p.Engine.States, p.Engine.Log)}
}

// advance does whatever is due next for a preview (a temporary group of stacks): announcing its expiry, or destroying it. If it starts a
// run, it returns the run's ID.
func (p Previews) advance(ctx context.Context, g stackgroup.Group) (string, error) {
	now := p.Engine.Clock.Now().UTC()
	if !g.Cleanup.Announced && g.Expires.Sub(now) <= min(g.Expires.Sub(g.Deployed)/4, maxNotice) {
		stacks := collections.Map(g.Stacks, func(e stackgroup.Entry) addrs.StackRef { return e.StackRef })
		if err := p.Announce(ctx, Expiring{Preview: g.Name, Expires: g.Expires, Stacks: stacks}); err != nil {
			return "", fmt.Errorf("announcing its expiry: %w", err)
		}
		if err := p.record(ctx, &g, stackgroup.Cleanup{Announced: true}); err != nil {
			return "", err
		}
	}
	if !g.Expired(now) {
		return "", nil
	}
	var failure error
	if last := g.Cleanup; last.RunID != "" {
		h, err := p.Engine.Log.Header(ctx, last.RunID)
		switch {
		case errors.Is(err, runlog.ErrNotFound), err == nil && h.Status == runlog.StatusNew && h.Waiting == nil:
			return p.start(ctx, g) // An earlier invocation may have recorded the destroy run and then died before starting it.
		case err != nil || h.Status != runlog.StatusClosed:
			return "", err
		case h.Result != runlog.ResultSucceeded:
			failure = fmt.Errorf("run %s ended as %s", h.RunID, h.Result)
		}
		if now.Sub(last.Started) < firstPause<<min(max(last.Attempts-1, 0), maxDoublings) {
			return "", failure
		}
	}
	seed, err := seedOf(ctx, p.Engine, "preview/"+g.Name, now)
	if err != nil {
		return "", err
	}
	id := state.DeploymentRunID(now, binary.BigEndian.Uint32(seed[:]))
	next := stackgroup.Cleanup{Announced: true, RunID: id, Started: now, Attempts: g.Cleanup.Attempts + 1}
	if err := p.record(ctx, &g, next); err != nil {
		return "", err
	}
	id, err = p.start(ctx, g)
	return id, errors.Join(failure, err)
}

// errChanged means that a deploy, a destroy or a concurrent call to Expire has changed a preview since it was read.
var errChanged = errors.New("the preview has changed")

// record saves the progress of a preview's clean-up. It updates both the stored index of stack groups and g.
func (p Previews) record(ctx context.Context, g *stackgroup.Group, next stackgroup.Cleanup) error {
	was := *g
	return p.index().Update(ctx, func(all stackgroup.Groups) error {
		*g = all[was.Name]
		if !g.Deployed.Equal(was.Deployed) || g.Cleanup.RunID != was.Cleanup.RunID && g.Cleanup.RunID != next.RunID {
			return errChanged
		}
		g.Cleanup = next
		all[g.Name] = *g
		return nil
	})
}

// start starts the run that destroys a preview. The run's ID is already recorded in the index of stack groups. The run uses the IAM roles
// that the control plane assigned to the stacks when it accepted their deploy.
func (p Previews) start(ctx context.Context, g stackgroup.Group) (string, error) {
	policy, err := admission.ReadPolicy(ctx, p.Engine.Objects)
	if err != nil {
		return "", err
	}
	members, err := p.index().Members(ctx, g)
	if err != nil {
		return "", err
	}
	if len(members) == 0 {
		return "", p.index().Forget(ctx, g)
	}
	req := request.Request{
		Version: request.Version, RunID: g.Cleanup.RunID, Command: runlog.CommandDestroy,
		Submitted: request.Submitted{Caller: run.Schedule, Region: members[0].Region, CreatedAt: g.Cleanup.Started},
		Audit:     &runlog.Audit{Principal: run.Schedule, Name: "expiry of preview " + g.Name},
		Options: request.Options{
			Group:    stackgroup.Spec{Name: g.Name, Preview: true, IfExpired: true},
			Policies: policy.Plans, CloudControl: policy.CloudControl, CloudFormation: policy.CloudFormation, MoreSmallStacks: true,
		},
	}
	for _, m := range members {
		m.Role, _ = currentRole(policy, m)
		req.Stacks = append(req.Stacks, request.Stack{StackRef: m.StackRef, DisplayName: m.Name, DependsOn: m.DependsOn, Role: m.Role})
		req.Audit.Stacks = append(req.Audit.Stacks, runlog.AuditedStack{StackRef: m.StackRef, Role: cmp.Or(m.Role, &acting.Role{}).ARN})
	}
	req.Audit.Options = audit.OptionNames(request.Options{Group: req.Options.Group})
	h, err := p.Engine.Submit(ctx, req)
	if err != nil || h.Status != runlog.StatusNew {
		return "", err
	}
	return req.RunID, p.Engine.Start(ctx, h.Execution, []byte(`{"runId":"`+req.RunID+`"}`))
}
