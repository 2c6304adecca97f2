package state

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// AssetUse lists the assets that a stack uses, by object key or image tag, so that `slipway gc` keeps them. It is stored in the sidecar,
// the metadata file next to the stack's state. An AssetUse must not be modified once it is part of a Sidecar.
type AssetUse struct {
	// StateDigests has the digests of the state files that these asset lists are valid for. If the stored state has a different digest, cdkd
	// or an earlier release of Slipway has rewritten it without updating the lists. SaveWithSidecar sets this field.
	StateDigests []string `json:"stateDigests,omitempty"`
	// Resources lists the assets of the last successful deploy and of all later failed deploys, by logical ID. The key "" holds the assets
	// that a parameter, a mapping or an output refers to.
	Resources map[string][]string `json:"resources,omitempty"`
	// Previous lists the assets that the stack has most recently stopped using. When a successful deploy removes assets from the Resources
	// field, they replace the contents of this field. They must be kept for as long as that deploy can be rolled back.
	Previous map[string][]string `json:"previous,omitempty"`
	// Incomplete is true if the state has resources whose assets are not listed. The next successful deploy clears the flag.
	Incomplete bool `json:"incomplete,omitempty"`
	// Retained lists the assets of resources that were removed from the stack but still exist in AWS.
	Retained RetainedAssets `json:"retained,omitzero"`
}

// Describes reports whether these lists of assets are valid for a given version of the stack's state, identified by its digest. They are
// valid if they were saved together with that version. It returns false if u is nil.
func (u *AssetUse) Describes(digest string) bool {
	return u != nil && slices.Contains(u.StateDigests, digest)
}

// RetainedAssets are the assets of resources that Slipway no longer manages.
type RetainedAssets struct {
	// Names are object keys and image tags.
	Names []string `json:"names,omitempty"`
	// PublishedBefore is a time in Unix milliseconds. It is set if the assets of a retained resource were unknown. That resource may be using
	// any asset that was published before this time.
	PublishedBefore int64 `json:"publishedBefore,omitempty"`
}

const retainedAssetsVersion = 1

type retainedAssetsFile struct {
	Version   int    `json:"version"`
	StackName string `json:"stackName"`
	Region    string `json:"region"`
	RetainedAssets
}

// SaveRetainedAssets stores the list of assets that a stack's retained resources use. It is called before the sidecar (the stack's metadata
// file), which holds that list, is deleted. The object key contains a digest of the content, so the call is idempotent and never overwrites
// the list of an earlier stack of the same name.
func (s *Store) SaveRetainedAssets(ctx context.Context, stack, region string, assets RetainedAssets) error {
	body, err := pretty(retainedAssetsFile{retainedAssetsVersion, stack, partition.Region(region), assets})
	if err == nil {
		key := layout.RetainedAssets.Key(stack, partition.Region(region), fmt.Sprintf("%.8x", sha256.Sum256(body)))
		_, err = s.Objects.Put(ctx, key, body, objectstore.Condition{IfNoneMatch: true})
	}
	if err != nil && !errors.Is(err, objectstore.ErrPrecondition) {
		return fmt.Errorf("saving the retained assets of stack %s in %s: %w", stack, partition.Region(region), err)
	}
	return nil
}

// DecodeRetainedAssets reads a file that SaveRetainedAssets wrote.
func DecodeRetainedAssets(data []byte) (RetainedAssets, error) {
	var file retainedAssetsFile
	if err := unmarshal(data, &file); err != nil {
		return RetainedAssets{}, err
	}
	if file.Version != retainedAssetsVersion {
		return RetainedAssets{}, fmt.Errorf("it has version %d, and this release reads version %d", file.Version, retainedAssetsVersion)
	}
	return file.RetainedAssets, nil
}
