package state

import (
	"context"
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// Stored returns the raw bytes of a stack's state without validating them, or ErrNotFound.
func (s *Store) Stored(ctx context.Context, stack, region string) ([]byte, error) {
	data, _, _, err := s.read(ctx, stack, region)
	return data, err
}

// DeploymentIDs lists the runs whose events are stored with the stack's state, oldest first.
func (s *Store) DeploymentIDs(ctx context.Context, stack, region string) ([]string, error) {
	base := s.eventsPrefix(stack, region)
	infos, err := s.Objects.List(ctx, base, objectstore.Bounds{})
	if err != nil {
		return nil, fmt.Errorf("listing the deployments of stack %s: %w", stack, err)
	}
	var ids []string
	for _, info := range infos {
		if id := layout.DeploymentEvents.Value(info.Key, "run"); id != "" {
			ids = append(ids, id)
		}
	}
	return ids, nil
}

// ForgetDeployments removes a run and all earlier runs from the index, and then deletes their events. It is idempotent.
func (s *Store) ForgetDeployments(ctx context.Context, stack, region, newest string) error {
	x, etag, err := s.LoadDeployments(ctx, stack, region)
	if err != nil {
		return err
	}
	if etag != "" {
		x.Runs = slices.DeleteFunc(x.Runs, func(r DeploymentRun) bool { return r.RunID <= newest })
		x.LastModified = s.now().UnixMilli()
		body, err := pretty(x)
		if err == nil {
			_, err = s.put(ctx, s.stackKey(stack, region, layout.DeploymentIndex), body, etag, nil)
		}
		if err != nil {
			return fmt.Errorf("pruning the deployments index of stack %s: %w", stack, err)
		}
	}
	// pruneDeployments deletes the runs whose IDs sort strictly before the given ID. Append \x00, so that the run with the ID in "newest"
	// is deleted too.
	return s.pruneDeployments(ctx, stack, region, newest+"\x00", nil)
}
