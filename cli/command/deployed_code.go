package command

import (
	"context"
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/report/functionlogs"
	"github.com/slipway-cdk/slipway/pkg/report/runcode"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// deployedCode is what the address of invoke or exec refers to.
type deployedCode struct {
	address string
	// stack is the first stack of the address, and isStack is true if the address names nothing within it.
	stack     addrs.StackRef
	isStack   bool
	resources []runcode.Deployed
	states    deployedStates
}

func (b *backend) deployedCodeAt(ctx context.Context, address string) (deployedCode, error) {
	code := deployedCode{address: address, states: deployedStates{}}

	ctx = b.readingOnce(ctx)

	sources, places, err := b.sourcesAt(ctx, code.states, address)
	if err != nil {
		return code, err
	}

	if len(places) > 1 && places[0].Whole {
		return code, refuseSeveralStacks(address, places)
	}

	code.resources = code.withEntries(sources)
	code.isStack = places[0].Whole
	code.stack, err = b.addresses.Pinned(ctx, places[0])

	return code, err
}

func refuseSeveralStacks(address string, places []locate.Place) error {
	if places[0].Declared != nil {
		declared := collections.Map(places, func(p locate.Place) *assembly.Stack { return p.Declared })
		if err := locate.RefuseStage(declared, address); err != nil {
			return err
		}
	}

	names := collections.Map(places, func(p locate.Place) string { return addrs.InCommand(p.Stack) })

	return refusal("ambiguous_stack", address+" matches several stacks", "Name one of them: "+locate.Abridged(names)+".")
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

// one returns the resource that the address names, or else the only one below it, among those that count. what describes those.
func (c deployedCode) one(what string, counts func(runcode.Deployed) bool) (runcode.Deployed, error) {
	found := slices.DeleteFunc(slices.Clone(c.resources), func(r runcode.Deployed) bool { return !counts(r) })
	if len(found) == 0 {
		return runcode.Deployed{}, refusal("resource_not_found", fmt.Sprintf("%q has no %s", c.address, what),
			diag.Slipway("state show").On(c.stack), " shows the stack's resources.")
	}

	// The only function of a stack may be one that the CDK has added, so a stack never stands for it.
	if !c.isStack {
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
