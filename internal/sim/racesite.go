package sim

import (
	"context"
	"errors"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/revert"
	"github.com/slipway-cdk/slipway/pkg/rollout/durable"
	rollouts "github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/rollout/versions"
	"github.com/slipway-cdk/slipway/pkg/state/deployed"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// raceSite provides the fake dependencies for a simulation of competing rollouts. It deploys the app version that a rollout requests. It
// also records which rollout each run belongs to, for the checks in raceoracle.go.
type raceSite struct{ site }

// Keep stores an app version. It writes only the manifest. The templates stay in the simulation's memory.
func (s raceSite) Keep(ctx context.Context, o *rollouts.Order) error {
	body, err := rollouts.Documents.Encode(versions.Manifest{})
	if err == nil {
		_, err = s.pl.w.objectsOf(s.p).Put(ctx, versions.StorePrefix+o.Version()+"/manifest.json", body, objectstore.Condition{IfNoneMatch: true})
	}
	if errors.Is(err, objectstore.ErrPrecondition) {
		return nil
	}
	return err
}

func (s raceSite) Request(ctx context.Context, o *rollouts.Order, work durable.Work, runID string) (request.Request, error) {
	w := s.pl.w
	w.noteRequest(w.race.racer(o.ID), work, runID)
	if !work.Returning {
		return s.request(ctx, []*stack{w.race.racer(work.Version).app}, work, runID)
	}

	req, err := s.request(ctx, w.stacks, work, runID)
	if err != nil {
		return req, err
	}

	e := s.pl.engine(s.p)
	kept := revert.Store{Records: deployed.Store{States: stackstate.New(e.States, e.Log)}, Vault: e.Vault}
	err = kept.Complete(ctx, &req, work.Chosen)
	return req, err
}

// Function returns a fake of the Lambda function that runs a smoke test after each deploy of a rollout. The fake fails if the simulation
// has marked the rollout as failing.
func (s raceSite) Function(_ context.Context, o *rollouts.Order, _ rollouts.Function) (durable.Function, error) {
	r := s.pl.w.race.racer(o.ID)
	return func(context.Context, []byte) ([]byte, error) {
		r.deployed = true
		if r.failing {
			return nil, rollouts.Failf("function_failed", "the smoke test has failed")
		}
		return nil, nil
	}, nil
}
