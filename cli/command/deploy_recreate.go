package command

import (
	"github.com/slipway-cdk/slipway/internal/model/addrs"
	"github.com/slipway-cdk/slipway/internal/util/collections"
)

// resourcesToRecreate converts the resource names or construct paths given with --recreate to the format of request.Options.Recreate. That
// format identifies a resource without naming its stack.
func (env *environment) resourcesToRecreate(d desired, addresses []string) ([]string, error) {
	if len(addresses) == 0 {
		return nil, nil
	}
	declared := env.declaredResources(d.asm, d.stacks)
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
				return nil, usage("--recreate "+address+" would also replace "+other.String()+", which has the same logical ID",
					"Select only the stack that you mean, with --exclusively.")
			}
		}
		resolved = append(resolved, r.Relative())
	}
	return collections.SortUnique(resolved), nil
}
