package command

import (
	"context"
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/report/functionlogs"
	"github.com/slipway-cdk/slipway/pkg/report/runcode"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// deployedCode is what the address of invoke or exec refers to.
type deployedCode struct {
	address string
	// stacks are the stacks that the address names as a whole. There are none if it names a construct.
	stacks    []addrs.StackRef
	resources []runcode.Deployed
	states    deployedStates
}

func (b *backend) deployedCodeAt(ctx context.Context, address string) (deployedCode, error) {
	code := deployedCode{address: address, states: deployedStates{}}

	sources, places, err := b.sourcesAt(ctx, code.states, address)
	if err != nil {
		return code, err
	}

	for _, p := range places {
		ref, err := b.addresses.Pinned(ctx, p)
		if err != nil {
			return code, err
		}

		if p.Whole && code.states[ref] != nil {
			code.stacks = append(code.stacks, ref)
		}
	}

	code.resources = code.withEntries(sources)

	return code, nil
}

func (c deployedCode) withEntries(sources []functionlogs.Source) (resources []runcode.Deployed) {
	names := addrs.Of(collections.Map(sources, func(s functionlogs.Source) addrs.StackRef { return s.Stack })...)

	for _, s := range sources {
		if entry := c.states[s.Stack].Resources[s.LogicalID]; entry != nil { // A container has none.
			resources = append(resources, runcode.Deployed{Resource: s.Resource, Address: names.Address(s.Resource), Entry: entry})
		}
	}

	return resources
}

// neighbours returns all resources of a resource's outermost stack and its nested stacks.
func (c deployedCode) neighbours(r runcode.Deployed) []runcode.Deployed {
	return c.withEntries(functionlogs.Sources(c.states, addrs.Outermost(r.Stack), r.StackPath))
}

// one returns the resource of some types that the address names, or else the only one below it. what describes these types.
func (c deployedCode) one(what string, types ...string) (runcode.Deployed, error) {
	found := slices.DeleteFunc(slices.Clone(c.resources), func(r runcode.Deployed) bool { return !slices.Contains(types, r.Entry.ResourceType) })
	if len(found) == 0 {
		return runcode.Deployed{}, refusal("resource_not_found", fmt.Sprintf("%q has no %s", c.address, what),
			diag.Slipway("state show", "STACK"), " shows the resources of a stack.")
	}

	// The only function of a stack may be one that the CDK has added, so a stack never stands for it.
	if len(c.stacks) == 0 {
		named, isNamed, _ := addrs.Find(collections.Map(found, func(r runcode.Deployed) addrs.Resource { return r.Resource }), c.address)
		for _, r := range found {
			if len(found) == 1 || (isNamed && r.Resource == named) {
				return r, nil
			}
		}
	}

	addresses := collections.Map(found, func(r runcode.Deployed) string { return r.Address })

	return runcode.Deployed{}, refusal("ambiguous_resource", fmt.Sprintf("%q does not name one %s", c.address, what), "Name one of these: "+locate.Abridged(addresses)+".")
}
