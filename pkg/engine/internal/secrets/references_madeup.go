package secrets

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/resource/madeup"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// MadeUp returns the dynamic references in properties whose parameter or secret the sandbox lacks and has made up.
func (vault Vault) MadeUp(ctx context.Context, root string, role *acting.Role, in secret.Where, properties map[string]any) (found []string) {
	if !secret.HasReference(properties) {
		return nil
	}
	refs, _ := intrinsic.DynamicReferences(properties, "") // malformed references are rejected when they are sent
	for _, ref := range refs {
		resolved, err := vault.Resolvers.of(vault.Secrets, root, role).Resolve(ctx, in, ref.Text)
		if err == nil && madeup.HasMissing(resolved.Value) {
			found = append(found, ref.Text)
		}
	}
	return found
}
