package command

import (
	"context"
	"fmt"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/report/functionlogs"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// logSources returns the deployed resources that the addresses refer to, or else those of the app's stacks.
func (b *backend) logSources(ctx context.Context, addresses []string) (all []functionlogs.Source, err error) {
	ctx = b.readingOnce(ctx)
	states := deployedStates{}
	if len(addresses) == 0 {
		places, err := b.addresses.AppPlaces(ctx)
		if err != nil {
			return nil, err
		}
		all, err = b.sourcesIn(ctx, states, places)
		return functionlogs.WithoutTraffic(all), err
	}
	for _, address := range addresses {
		sources, _, err := b.sourcesAt(ctx, states, address)
		if err != nil {
			return nil, err
		}
		all = append(all, sources...)
	}
	return all, nil
}

// sourcesAt returns the deployed resources that an address refers to, and their stacks.
func (b *backend) sourcesAt(ctx context.Context, states deployedStates, address string) ([]functionlogs.Source, []locate.Place, error) {
	find := func(places ...locate.Place) ([]functionlogs.Source, error) {
		sources, err := b.sourcesIn(ctx, states, places)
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
		return nil, nil, err
	}
	if sources, err := find(places...); err != nil || places[0].Whole || len(sources) > 0 {
		return sources, places, err
	}
	return nil, nil, refusal("resource_not_found", fmt.Sprintf("%q is not a deployed stack, construct or resource", address),
		diag.Slipway("state list"), " shows the stacks, and ", diag.Slipway("state show", "STACK"), " shows the resources of one.")
}

// sourcesIn returns all resources of some stacks and their nested stacks. It adds the states that it reads to states.
func (b *backend) sourcesIn(ctx context.Context, states deployedStates, places []locate.Place) (all []functionlogs.Source, err error) {
	refs := make([]addrs.StackRef, len(places))
	for i, p := range places {
		if refs[i], err = b.addresses.Pinned(ctx, p); err != nil {
			return nil, err
		}
	}
	if err := b.readWithNested(ctx, states, refs); err != nil {
		return nil, err
	}

	var undeployed []string
	for i, ref := range refs {
		if states[ref] == nil {
			undeployed = append(undeployed, ref.Name)
		}
		all = append(all, functionlogs.Sources(states, ref, places[i].Path())...)
	}
	return all, b.reportUndeployed(undeployed, len(places))
}
