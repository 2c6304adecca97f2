package state

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// Retained is a resource that a destroy has kept.
type Retained struct {
	LogicalID    string `json:"logicalId"`
	ResourceType string `json:"resourceType"`
	PhysicalID   string `json:"physicalId"`
	// KeptAt is Unix milliseconds.
	KeptAt int64 `json:"keptAt"`
	// AssetsRecorded is true if the destroy has listed the assets that this resource uses, if any, by calling SaveRetainedAssets.
	AssetsRecorded bool `json:"slipwayAssetsRecorded,omitempty"`
}

const retainedVersion = 1

// KeepRetained adds the resources that a destroy left in AWS to the stack's retained.json, which remains after the state is deleted. The
// file is written even if nothing was retained. It is for cdkd, another tool that shares the state bucket. If a later deploy finds that a
// name is taken, cdkd learns from the file that the resource belonged to this stack.
func (s *Store) KeepRetained(ctx context.Context, stack, region string, kept []Retained) error {
	key := s.stackKey(stack, region, layout.Retained)
	file := struct {
		Version   int        `json:"retainedVersion"`
		Resources []Retained `json:"resources"`
	}{Resources: []Retained{}}
	obj, err := s.Objects.Get(ctx, key)
	switch {
	case errors.Is(err, objectstore.ErrNotFound):
	case err != nil:
		return fmt.Errorf("reading what stack %s in %s has kept: %w", stack, partition.Region(region), err)
	default:
		if err := unmarshal(obj.Body, &file); err != nil {
			return damagedFile(layout.Retained.Name(), stack, err)
		}
		if file.Version > retainedVersion {
			return &VersionError{File: layout.Retained.Name(), Stack: stack, Version: strconv.Itoa(file.Version), Known: retainedVersion}
		}
	}
	for _, k := range kept {
		same := func(r Retained) bool { return r.ResourceType == k.ResourceType && r.PhysicalID == k.PhysicalID }
		if !slices.ContainsFunc(file.Resources, same) {
			file.Resources = append(file.Resources, k)
		}
	}
	file.Version = retainedVersion
	body, err := pretty(file)
	if err != nil {
		return fmt.Errorf("encoding what stack %s has kept: %w", stack, err)
	}
	if _, err := s.put(ctx, key, body, obj.ETag, nil); err != nil {
		return fmt.Errorf("saving what stack %s in %s has kept: %w", stack, partition.Region(region), err)
	}
	return nil
}

// DeleteTokens removes a stack's create-tokens.json. cdkd, another tool that shares the state bucket, keeps its idempotency tokens in that
// file. Call DeleteTokens before deleting the stack's state.
func (s *Store) DeleteTokens(ctx context.Context, stack, region string) error {
	return s.deleteFile(ctx, stack, region, layout.CreateTokens)
}
