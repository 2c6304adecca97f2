package sim

import (
	"context"
	"errors"
	"math/rand/v2"
	"net/http"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout/durable"
	"github.com/slipway-cdk/slipway/pkg/rollout/isolated"
	rollouts "github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// rollouts builds the engine that executes rollouts (staged deploys to several environments) in the simulated process p.
func (pl *executionHost) rollouts(e *run.Engine, p *process) *durable.Engine {
	s := site{InProcess: durable.InProcess{Executor: pl.executor, Machine: rolloutMachine}, pl: pl, p: p}
	for _, of := range pl.w.stacks {
		p.reads = append(p.reads, of.ref())
	}
	engine := &durable.Engine{Runs: e, Site: s, Executions: s, Program: isolated.Here, Web: durable.WebClient{Transport: s}, Random: rand.NewPCG(pl.w.seed, uint64(p.id))}
	if pl.w.race != nil {
		engine.Site = raceSite{s}
	}
	return engine
}

// site fakes everything that a rollout (a staged deploy to several environments) needs from outside, except storage. Its calls block until
// the simulation's scheduler lets them proceed. It performs no permission checks.
type site struct {
	durable.InProcess
	pl *executionHost
	p  *process
}

func (site) MayWork(context.Context, *rollouts.Order, durable.Work) error { return nil }
func (site) MayTest(context.Context, *rollouts.Order, bool) error         { return nil }
func (site) MayReach(context.Context, *rollouts.Order, string) error      { return nil }
func (site) Keep(context.Context, *rollouts.Order) error                  { return nil }
func (site) Release(string) error                                         { return nil }

func (site) LossApprover(context.Context, *rollouts.Order, durable.Work, []addrs.StackRef) (durable.Approver, error) {
	return durable.RolloutApprover, nil
}

func (s site) Start(ctx context.Context, name string, input []byte) error {
	return s.p.call(writes, "rollouts.Start", name, storeFaults, func() error { return s.InProcess.Start(ctx, name, input) })
}

func (s site) Wake(ctx context.Context, token string) error {
	return s.p.call(writes, "rollouts.Wake", token, storeFaults, func() error { return s.InProcess.Wake(ctx, token) })
}

func (s site) Request(ctx context.Context, _ *rollouts.Order, work durable.Work, runID string) (request.Request, error) {
	return s.request(ctx, s.pl.w.stacks, work, runID)
}

// request builds the request for a run that a rollout step needs, such as a plan or a deploy. app holds the stacks of one app version.
func (s site) request(ctx context.Context, app []*stack, work durable.Work, runID string) (request.Request, error) {
	w := s.pl.w
	req := request.Request{
		Version: request.Version, RunID: runID, Command: work.Command, Of: work.Of, Options: work.Options,
		Submitted: request.Submitted{Caller: work.Caller, Region: region, CreatedAt: s.p.Now()},
		Audit:     &runlog.Audit{},
	}
	for _, t := range work.Targets {
		of := app[slices.IndexFunc(app, func(s *stack) bool { return s.name == t.Stack.ID })]
		body, key := of.template()
		if _, err := w.objects.Put(ctx, key, body, objectstore.Condition{}); err != nil {
			return req, err
		}
		req.Stacks = append(req.Stacks, request.Stack{
			StackRef: t.Place, DisplayName: of.name, DependsOn: of.dependsOn,
			StackSubmitted: request.StackSubmitted{TemplateKey: key, Nested: w.nestedTemplates(of)},
		})
	}
	if s.pl.local {
		req.Holder = s.pl.p.name
	}
	return req, nil
}

func (site) Alarms(context.Context, *rollouts.Order, rollouts.Target) (rollouts.AlarmReader, error) {
	return nil, errors.New("the simulation has no alarms")
}

// Function returns a fake of the Lambda function that a rollout step invokes. The fake never fails, but its caller may die before or after
// the call.
func (s site) Function(context.Context, *rollouts.Order, rollouts.Function) (durable.Function, error) {
	w := s.pl.w
	return func(_ context.Context, input []byte) ([]byte, error) {
		for called := false; !called; {
			_ = s.p.call(writes, "function.Invoke", string(input), storeFaults, func() error {
				if w.rolloutScenario.called[string(input)] {
					w.violate("no function is called twice", "it is with %s", input)
				}
				w.rolloutScenario.called[string(input)] = true
				called = true
				return nil
			})
		}
		return nil, nil
	}, nil
}

// RoundTrip delivers an event to the receiver. The receiver may be down, and the request or the response may be lost.
func (s site) RoundTrip(req *http.Request) (response *http.Response, err error) {
	w := s.pl.w
	err = s.p.call(provides, "receiver.Post", req.Header.Get("Idempotency-Key"), storeFaults, func() error {
		w.s.mu.Lock()
		defer w.s.mu.Unlock()
		if since := w.s.now.Sub(w.rolloutScenario.outageStart); since > 0 && since < time.Hour {
			w.s.met["receiver away for an hour"] = true
			return errStore
		}
		had := len(w.rolloutScenario.receiver.Events)
		response, err = w.rolloutScenario.receiver.RoundTrip(req)
		if len(w.rolloutScenario.receiver.Events) == had {
			w.s.met["report delivered twice"] = true
		}
		if hashed(w.seed, "answer lost", number(len(w.s.steps)))%16 == 0 {
			return errStore
		}
		return err
	})
	return orZero(response, err)
}
