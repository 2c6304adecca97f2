package secrets

import (
	"context"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// SentFrom returns what an entry was sent for the strings with dynamic references that atRisk selects, or nil if it has none of them.
func SentFrom(was *state.Resource, atRisk func(text string) bool) *runstore.EarlierSent {
	recorded := was.Extensions.SentSecrets.Get()
	digests := map[string]string{}
	eachReference(was.Properties, func(at jsonvalue.Path, text string) {
		if atRisk(text) {
			digests[at.Key()] = recorded[at.Key()]
		}
	})

	if len(digests) == 0 {
		return nil
	}
	return &runstore.EarlierSent{PhysicalID: was.PhysicalID, Digests: digests}
}

// OtherThanEarlier returns the properties for which Reveal has not resolved the values of in.EarlierSent, or nil. A value that can't be
// compared counts as another one.
func (vault Vault) OtherThanEarlier(ctx context.Context, in runstore.OperationInput) (other *provider.NotInForce) {
	if in.EarlierSent == nil {
		return nil
	}

	var now map[string]string
	if vault.Vault != nil && vault.operation != nil {
		now, _ = vault.sentDigests(ctx, in, in.EarlierSent.PhysicalID, vault.operation.digested) // After an error, no digest is equal.
	}
	for _, key := range slices.Sorted(maps.Keys(in.EarlierSent.Digests)) {
		if now[key] == "" || now[key] != in.EarlierSent.Digests[key] {
			other = other.And(&provider.NotInForce{
				Properties: []string{secret.ParsePath(key)[0]},
				Reason:     "it reads a secret of its parent or of a nested stack, which may not have had its earlier value at that moment",
				Next:       "Deploy again. That sends the value that the secret has then.",
			})
		}
	}
	return other
}
