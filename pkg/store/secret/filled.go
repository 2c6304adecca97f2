package secret

import (
	"context"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// Filled returns the IDs of the commands (top-level runs) whose encrypted secrets have not been deleted yet. It considers only run IDs that
// have the prefix ids. A run ID starts with the time of the request, so the prefix selects a period. Keep the period short, because Filled
// lists every object of the matching runs.
func (v *Vault) Filled(ctx context.Context, ids string) ([]string, error) {
	infos, err := v.Objects.List(ctx, layout.Secret.Prefix()+ids, objectstore.Bounds{})
	if err != nil {
		return nil, fmt.Errorf("looking for vaults of runs %s…: %w", ids, err)
	}
	var out []string
	for _, info := range infos {
		root := layout.Secret.Value(info.Key, "run")
		if root != "" && (len(out) == 0 || out[len(out)-1] != root) {
			out = append(out, root)
		}
	}
	return out, nil
}
