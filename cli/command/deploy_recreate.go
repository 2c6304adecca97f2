package command

import (
	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/pkg/engine/option"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// resourcesToRecreate converts the resource names or construct paths given with --recreate to the format of request.Options.Recreate. That
// format identifies a resource without naming its stack.
func resourcesToRecreate(b *backend, d desired, addresses []string) ([]string, error) {
	if len(addresses) == 0 {
		return nil, nil
	}
	declared := b.selector.DeclaredResources(d.asm, d.stacks)
	var resolved []string
	for _, address := range addresses {
		r, found, err := addrs.Find(declared, address)
		if err != nil {
			return nil, err
		}
		if !found {
			resolved = append(resolved, address) // A macro may still add this resource. If no macro does, the planner rejects the address.
			continue
		}
		for _, other := range declared {
			if other.Relative() == r.Relative() && other.Stack != r.Stack {
				return nil, refusal("ambiguous_resource", "--recreate "+address+" would also replace "+other.String()+", which has the same logical ID",
					"Select only the stack that you mean, with --exclusively.")
			}
		}
		resolved = append(resolved, r.Relative())
	}
	return collections.SortUnique(resolved), nil
}

// routesToRecreate returns the resources that flags such as --recreate-via-cc-api move to another provider. The result maps each logical ID
// to its new provider.
func routesToRecreate(given option.Given, declared []addrs.Resource) (map[string]provider.Route, error) {
	via := map[string]provider.Route{}
	for _, address := range given.ViaCloudControl {
		id, err := locate.SharedLogicalID(declared, "--recreate-via-cc-api", address)
		if err != nil {
			return nil, err
		}
		via[id] = provider.RouteCloudControl
	}
	for _, address := range given.ViaSDK {
		id, err := locate.SharedLogicalID(declared, "--recreate-via-sdk-provider", address)
		if err != nil {
			return nil, err
		}
		if via[id] == provider.RouteCloudControl {
			return nil, usage("--recreate-via-cc-api and --recreate-via-sdk-provider both name "+id, "")
		}
		via[id] = provider.RouteSDK
	}
	return via, nil
}
