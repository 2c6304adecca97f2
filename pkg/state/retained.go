package state

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/slipway-cdk/slipway/internal/model/layout"
	"github.com/slipway-cdk/slipway/pkg/objectstore"
)

// Retained is a resource that a destroy has kept.
type Retained struct {
	LogicalID    string `json:"logicalId"`
	ResourceType string `json:"resourceType"`
	PhysicalID   string `json:"physicalId"`
	// KeptAt is Unix milliseconds.
	KeptAt int64 `json:"keptAt"`
	// AssetsRecorded is true if the destroy has saved the resource's assets, if any, with SaveRetainedAssets.
	AssetsRecorded bool `json:"slipwayAssetsRecorded,omitempty"`
}

const retainedVersion = 1

// KeepRetained adds the resources that a destroy retained to retained.json. The file remains after the state is deleted. When a later
// deploy needs the name of such a resource, cdkd uses the file to learn that the resource belonged to the stack. The file is written even
// if nothing was retained.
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
		return fmt.Errorf("reading what stack %s in %s has kept: %w", stack, Region(region), err)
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
		return fmt.Errorf("saving what stack %s in %s has kept: %w", stack, Region(region), err)
	}
	return nil
}

// DeleteTokens removes create-tokens.json, which has cdkd's idempotency tokens. Call it before deleting the state.
func (s *Store) DeleteTokens(ctx context.Context, stack, region string) error {
	return s.deleteFile(ctx, stack, region, layout.CreateTokens)
}
