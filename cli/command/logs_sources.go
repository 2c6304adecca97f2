package command

import (
	"context"
	"fmt"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/pkg/report/functionlogs"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// logSources returns the deployed resources that the addresses refer to, or else those of the app's stacks.
func (b *backend) logSources(ctx context.Context, addresses []string) (all []functionlogs.Source, err error) {
	if len(addresses) == 0 {
		places, err := b.addresses.AppPlaces(ctx)
		if err != nil {
			return nil, err
		}
		all, err = b.sourcesIn(ctx, b.stateIfDeployed, places)
		return functionlogs.WithoutTraffic(all), err
	}
	load := loadOnce(b.stateIfDeployed)
	for _, address := range addresses {
		sources, err := b.sourcesAt(ctx, load, address)
		if err != nil {
			return nil, err
		}
		all = append(all, sources...)
	}
	return all, nil
}

// sourcesAt returns the deployed resources that an address refers to.
func (b *backend) sourcesAt(ctx context.Context, load functionlogs.Loader, address string) ([]functionlogs.Source, error) {
	find := func(places ...locate.Place) ([]functionlogs.Source, error) {
		sources, err := b.sourcesIn(ctx, load, places)
		if err != nil || places[0].Whole {
			return functionlogs.WithoutTraffic(sources), err
		}
		return functionlogs.Select(sources, address)
	}
	contains := func(p locate.Place) (bool, error) {
		sources, err := find(p)
		return len(sources) > 0, err
	}
	places, err := b.addresses.Places(ctx, locate.Query{Several: true, Deployed: true, Contains: contains}, address)
	if err != nil {
		return nil, err
	}
	if sources, err := find(places...); err != nil || places[0].Whole || len(sources) > 0 {
		return sources, err
	}
	return nil, refusal("resource_not_found", fmt.Sprintf("%q is not a deployed stack, construct or resource", address),
		"`slipway state list` shows the stacks, and `slipway state show STACK` shows the resources of one.")
}

// sourcesIn returns all resources of some stacks and their nested stacks.
func (b *backend) sourcesIn(ctx context.Context, load functionlogs.Loader, places []locate.Place) (all []functionlogs.Source, err error) {
	var undeployed []string
	for _, p := range places {
		ref, err := b.addresses.Pinned(ctx, p)
		if err != nil {
			return nil, err
		}
		rec, err := load(ctx, ref)
		if err != nil {
			return nil, err
		}
		if rec == nil {
			undeployed = append(undeployed, ref.Name)
		}
		sources, err := functionlogs.Sources(ctx, load, ref, p.Path(), rec)
		if err != nil {
			return nil, err
		}
		all = append(all, sources...)
	}
	return all, b.reportUndeployed(undeployed, len(places))
}

// loadOnce returns a Loader that reads each stack's state only once. With a control plane, each read is a run.
func loadOnce(load functionlogs.Loader) functionlogs.Loader {
	loaded := map[addrs.StackRef]*state.Record{}
	return func(ctx context.Context, ref addrs.StackRef) (*state.Record, error) {
		if rec, ok := loaded[ref]; ok {
			return rec, nil
		}
		rec, err := load(ctx, ref)
		if err == nil {
			loaded[ref] = rec
		}
		return rec, err
	}
}
