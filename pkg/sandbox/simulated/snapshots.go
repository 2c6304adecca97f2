package simulated

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// Snapshots wraps a provider of sandbox resources and takes the final snapshots that the provider can't take itself. In the sandbox, a
// snapshot is a record of the deleted resource.
type Snapshots struct {
	provider.Provider
	Client Client
}

// Delete takes the final snapshot, if one is requested, and then deletes the resource. Both steps are idempotent.
func (s *Snapshots) Delete(ctx context.Context, req provider.Request) (provider.Progress, error) {
	if req.FinalSnapshot != "" {
		err := s.Client(req.Account, req.Region).Snapshot(ctx, req.Type, req.PhysicalID, req.FinalSnapshot)
		if err = wrap(err); err != nil && !provider.IsNotFound(err) {
			return provider.Progress{}, err
		}
		req.FinalSnapshot = ""
	}
	return s.Provider.Delete(ctx, req)
}
