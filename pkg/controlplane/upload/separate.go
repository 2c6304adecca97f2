package upload

import (
	"context"
	"errors"
	"fmt"
	"io/fs"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
)

// separateFile is the entry of an assembly's archive that lists the file assets which have archives of their own. The digest of the
// assembly's archive therefore covers their content too.
const separateFile = "slipway-assets.json"

var separateDocument = format.Document{Member: "version", Newest: 1}

// separateAssets is the content of separateFile.
type separateAssets struct {
	// Archives has the digest of each asset's archive, by the asset's path in the assembly.
	Archives map[string]string `json:"archives"`
}

// GatherAsset is like Gather for the source of one file asset. The archive has no other file, so its digest changes only with the asset.
func GatherAsset(ctx context.Context, asm *assembly.Assembly, a assembly.Asset) (*Package, error) {
	g := fileCollector{asm: asm, paths: map[string]string{}}
	if err := g.asset(ctx, a); err != nil {
		return nil, err
	}
	return g.digest(ctx)
}

// GatherTemplates is like Gather, but leaves out all assets. separate has the digests of the archives that GatherAsset has packed for some
// of them, by the asset's path in the assembly. It may be empty.
func GatherTemplates(ctx context.Context, asm *assembly.Assembly, separate map[string]string) (*Package, error) {
	g := fileCollector{asm: asm, paths: map[string]string{}}
	if err := g.templates(); err != nil {
		return nil, err
	}
	if len(separate) > 0 {
		var err error
		if g.separate, err = separateDocument.Encode(separateAssets{Archives: separate}); err != nil {
			return nil, fmt.Errorf("encoding %s: %w", separateFile, err)
		}
	}
	return g.digest(ctx)
}

// Separate returns the digests that were given to GatherTemplates, or nil.
func (r *Reader) Separate() (map[string]string, error) {
	body, err := fs.ReadFile(r.FS(), separateFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var list separateAssets
	if err := separateDocument.Decode(separateFile, body, &list); err != nil {
		return nil, refuse(separateFile, "can't be read: %v", err)
	}
	for _, digest := range list.Archives {
		if !isDigest(digest) {
			return nil, refuse(separateFile, "has %s, which is not a valid digest", quoted(digest))
		}
	}
	return list.Archives, nil
}
