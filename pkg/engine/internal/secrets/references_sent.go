package secrets

import (
	"context"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// sentDigests returns the content of state.ResourceExtensions.SentSecrets for the given values, which are by path.
func (vault Vault) sentDigests(ctx context.Context, in runstore.OperationInput, physicalID string, values map[string]any) (map[string]string, error) {
	digested := map[string]any{"": ""}
	for path, value := range values {
		digested[path] = map[string]any{"": value}
	}

	digests := map[string]string{}
	for path, value := range digested {
		// The digest does not include the stack's name, so that it stays valid when the resource moves.
		digest, err := vault.digest(ctx, addrs.StackRef{Account: in.Account, Region: in.Region}, physicalID+path, value)
		if err != nil {
			return nil, fmt.Errorf("digesting the secrets of %s in stack %s: %w", in.Operation.LogicalID, in.Stack, err)
		}
		digests[path] = digest
	}
	return digests, nil
}

// RecordSent stores in a resource's new entry what Reveal has resolved its dynamic references to: the plain values, and digests of the
// secret ones. It returns a warning if there can be no digests.
func (vault Vault) RecordSent(ctx context.Context, in runstore.OperationInput, after *state.Resource) (warning string) {
	after.SetResolved(vault.Sent(ctx, in, after.Properties))
	after.Extensions.SentSecrets.Clear()
	if vault.Vault == nil || vault.operation == nil || len(vault.operation.digested) == 0 {
		return ""
	}

	digests, err := vault.sentDigests(ctx, in, after.PhysicalID, vault.operation.digested)
	if err != nil && provider.IsCustom(after.ResourceType) {
		return "" // A handler gets all properties anyway. Without digests, only the message of its next failure is withheld.
	}
	if err != nil {
		return "the next update won't notice a new value of a secret that the resource does not return: " + err.Error()
	}
	after.Extensions.SentSecrets.Set(digests)
	return ""
}

// comparison says how a secret compares with the one that a resource was sent.
type comparison int

const (
	notRecorded comparison = iota
	// notComparable means that the state has a digest, and that its key can't be used or has changed.
	notComparable
	sameAsSent
	differsFromSent
)

// compareWithSent compares a value with the digest that the state has for a path.
func (r *references) compareWithSent(ctx context.Context, at jsonvalue.Path, value any) (comparison, error) {
	was := r.before.Extensions.SentSecrets.Get()
	path := at.Key()
	if was[path] == "" {
		return notRecorded, nil
	}
	if r.vault.Vault == nil {
		return notComparable, nil
	}

	now, err := r.vault.sentDigests(ctx, r.input, r.before.PhysicalID, map[string]any{path: value})
	switch {
	case err != nil || was[""] != now[""]:
		return notComparable, err
	case was[path] == now[path]:
		return sameAsSent, nil
	}
	return differsFromSent, nil
}
