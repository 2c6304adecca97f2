package stackview

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
)

// Source responds to queries. It is Reader.Read, or a request to a control plane.
type Source func(context.Context, Query) (Response, error)

// Resources returns the deployed resources of an outermost stack and its nested stacks.
func (read Source) Resources(ctx context.Context, stack addrs.StackRef) (list []moves.Resource, _ error) {
	names := []string{stack.Name}
	for i := 0; i < len(names); i++ {
		ref := addrs.StackRef{Account: stack.Account, Region: stack.Region, Name: names[i]}
		response, err := read(ctx, Query{Subject: Details, Stacks: []addrs.StackRef{ref}})
		if err != nil {
			return nil, err
		}
		if response.Details == nil || response.Details.Problem != nil {
			return nil, diag.Errorf("the state of stack "+ref.Name+" can't be read", "").WithCode("state_damaged")
		}
		for _, r := range response.Details.Resources {
			list = append(list, moves.Resource{Stack: ref.Name, LogicalID: r.LogicalID, Type: r.Type, Path: r.Path})
		}
		if i == 0 {
			names = append(names, response.Details.Nested...)
		}
	}
	return list, nil
}
