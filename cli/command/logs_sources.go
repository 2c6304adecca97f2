package command

import (
	"context"
	"fmt"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/internal/feature/functionlogs"
	"github.com/slipway-cdk/slipway/internal/util/collections"
	"github.com/slipway-cdk/slipway/pkg/assembly"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// logSources returns the deployed resources that the addresses refer to, or else those of the app's stacks.
func (b *backend) logSources(ctx context.Context, addresses []string) (all []functionlogs.Source, err error) {
	if len(addresses) == 0 {
		stacks, err := b.addresses.AppStacks(ctx)
		if err != nil {
			return nil, err
		}
		return b.sourcesIn(ctx, b.stateIfDeployed, collections.Map(stacks, func(s *assembly.Stack) locate.Place {
			return locate.Place{Stack: locate.TargetOf(s, b.selector.Home), Path: s.DisplayName, Whole: true}
		}))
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

// sourcesAt returns the deployed resources that an address refers to. An address that begins with a stack's name needs no app, unless that
// stack has no such construct. The address may then be the path of another stack, because stacks can contain stages and stacks.
func (b *backend) sourcesAt(ctx context.Context, load functionlogs.Loader, address string) ([]functionlogs.Source, error) {
	for _, find := range []func(context.Context, string) ([]locate.Place, error){b.addresses.PlaceByName, b.addresses.Places} {
		places, err := find(ctx, address)
		if err != nil {
			return nil, err
		}
		if len(places) == 0 {
			continue
		}
		sources, err := b.sourcesIn(ctx, load, places)
		if err != nil || places[0].Whole {
			return sources, err
		}
		if sources, err = functionlogs.Select(sources, address); err != nil || len(sources) > 0 {
			return sources, err
		}
	}
	return nil, refusal("resource_not_found", fmt.Sprintf("%q is not a deployed stack, construct or resource", address),
		"`slipway state list` shows the stacks, and `slipway state show STACK` shows the resources of one.")
}

// sourcesIn returns all resources of some stacks and their nested stacks.
func (b *backend) sourcesIn(ctx context.Context, load functionlogs.Loader, places []locate.Place) (all []functionlogs.Source, err error) {
	var undeployed []string
	for _, p := range places {
		rec, err := load(ctx, p.Stack)
		if err != nil {
			return nil, err
		}
		if rec == nil {
			undeployed = append(undeployed, p.Stack.Name)
		}
		sources, err := functionlogs.Sources(ctx, load, p.Stack, p.Path, rec)
		if err != nil {
			return nil, err
		}
		all = append(all, sources...)
	}
	return all, b.reportUndeployed(undeployed, len(places))
}

// loadOnce returns a Loader that reads each stack's state only once. With a control plane, each read is a run.
func loadOnce(load functionlogs.Loader) functionlogs.Loader {
	loaded := map[runlog.StackRef]*state.Record{}
	return func(ctx context.Context, ref runlog.StackRef) (*state.Record, error) {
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
