package advice

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/mode/local"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
)

// Deployed is a resource that a stack in the sandbox uses.
type Deployed struct {
	*state.Resource
	Stack     addrs.StackRef
	LogicalID string
}

// Resources returns the resources in the states of a sandbox, in no particular order.
func Resources(ctx context.Context, plane *local.Plane) (all []Deployed, _ error) {
	bucket := stackstate.New(plane.States(), nil)
	stacks, err := bucket.List(ctx)
	if err != nil {
		return nil, err
	}
	for _, at := range stacks {
		rec, err := bucket.Of(at).Look(ctx)
		if err != nil {
			return nil, err
		}
		for id, r := range rec.Resources {
			all = append(all, Deployed{r, at.StackRef, id})
		}
	}
	return all, nil
}

// States returns the state files of the chosen stacks of a sandbox, by address.
func States(ctx context.Context, plane *local.Plane, chosen func(addrs.StackRef) bool) (map[string]string, error) {
	bucket := stackstate.New(plane.States(), nil)
	stacks, err := bucket.List(ctx)
	if err != nil {
		return nil, err
	}
	states := map[string]string{}
	for _, at := range stacks {
		if !chosen(at.StackRef) {
			continue
		}
		rec, err := bucket.Of(at).Look(ctx)
		if err != nil {
			return nil, err
		}
		body, err := json.Marshal(rec)
		if err != nil {
			return nil, err
		}
		states[at.String()] = string(body)
	}
	return states, nil
}

// Stores returns the physical IDs of the stores that exist in a sandbox, and that one of its stacks uses.
func Stores(ctx context.Context, plane *local.Plane) (ids []string, _ error) {
	all, err := Resources(ctx, plane)
	if err != nil {
		return nil, err
	}
	for _, r := range all {
		if !planrisk.IsStore(r.ResourceType) {
			continue
		}
		p, req, err := r.request(plane)
		if err == nil {
			_, err = p.Read(ctx, req)
		}
		switch {
		case err == nil:
			ids = append(ids, r.PhysicalID)
		case !provider.IsNotFound(err):
			return nil, err
		}
	}
	return ids, nil
}

// DeleteByHand deletes a resource in the sandbox, and leaves the state as it is.
func (r Deployed) DeleteByHand(ctx context.Context, plane *local.Plane) error {
	p, req, err := r.request(plane)
	if err != nil {
		return err
	}
	progress, err := p.Delete(ctx, req)
	for err == nil && !progress.Done {
		progress, err = p.Poll(ctx, req, *progress.Handle)
	}
	return err
}

// RestoreByHand creates a copy of a table or database under a name, as a restore from a backup does. It leaves the state as it is.
func (r Deployed) RestoreByHand(ctx context.Context, plane *local.Plane, name string) error {
	p, old, err := r.request(plane)
	if err != nil {
		return err
	}

	// DynamoDB restores none of these settings.
	restored := collections.Omit(r.Properties, "StreamSpecification", "TimeToLiveSpecification", "Tags")
	req := provider.Request{
		Account: old.Account, Region: old.Region, Type: old.Type, Token: old.Token,
		Properties: collections.Merge(restored, map[string]any{resourcetype.Of(r.ResourceType).Name.Property: name}),
	}
	progress, err := p.Create(ctx, req)
	for err == nil && !progress.Done {
		progress, err = p.Poll(ctx, req, *progress.Handle)
	}
	return err
}

func (r Deployed) request(plane *local.Plane) (provider.Provider, provider.Request, error) {
	p, _, err := plane.Engine.Providers.For(r.ResourceType, provider.Route(r.ProvisionedBy), nil)
	return p, provider.Request{
		Stack: r.Stack.Name, Account: cmp.Or(r.Stack.Account, sandbox.DefaultAccount), Region: r.Stack.Region, LogicalID: r.LogicalID,
		Type: r.ResourceType, PhysicalID: r.PhysicalID, Previous: r.Properties, Attributes: r.Attributes, Token: rand.Text(),
	}, err
}
