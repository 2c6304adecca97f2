package secrets

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// operation has the values of one operation's dynamic references. An operation reads them when it begins, because an earlier one of the
// same run may have written a secret. It keeps them across its retries and polls, which may happen in other processes.
type operation struct {
	resolver *secret.Resolver
	// stored is what an earlier invocation has kept, until Reveal has loaded it.
	stored json.RawMessage
	// context binds the encrypted values to the operation.
	context string
	// hidden is true if a reference is itself a part of a secret.
	hidden bool
	// digested has the desired values whose digests the state gets, by path.
	digested map[string]any
}

// keptValues is runlog.Op.References. Sealed has the encrypted values in place of Plain if any of them is secret.
type keptValues struct {
	Plain  map[string]secret.Parameter `json:"plain,omitempty"`
	Sealed []byte                      `json:"sealed,omitempty"`
}

// maxKeptValues limits the bytes that an operation's values add to its item in the run log. Larger values are read again.
const maxKeptValues = 32 << 10

// ForOperation returns the Vault for one invocation of an operation. It is not safe for concurrent use.
func (vault Vault) ForOperation(runID string, op runlog.Op) Vault {
	vault.operation = &operation{
		resolver: &secret.Resolver{Source: vault.Secrets, Known: map[string]secret.Parameter{}},
		stored:   op.References,
		context:  "references/" + runID + "/" + op.OpID,
	}
	return vault
}

// resolver returns the resolver of the Vault's operation, or else that of the run.
func (vault Vault) resolver(root string, role *acting.Role) *secret.Resolver {
	if vault.operation != nil {
		return vault.operation.resolver
	}
	return vault.Resolvers.of(vault.Secrets, root, role)
}

// KeptReferences returns the values that the Vault's operation has read, for its next invocation. It returns nil if there are none, or if
// they can't be kept. That invocation then reads them again.
func (vault Vault) KeptReferences(ctx context.Context) json.RawMessage {
	known := vault.operation.resolver.Known
	plain, err := format.Marshal(keptValues{Plain: known})
	if err != nil || len(known) == 0 || len(plain) > maxKeptValues {
		return nil
	}

	isSecret := vault.operation.hidden
	for _, value := range known {
		isSecret = isSecret || value.Secure
	}
	if !isSecret {
		return plain
	}
	if vault.Vault == nil {
		return nil
	}

	sealed, err := vault.Vault.Sealer.Seal(ctx, plain, vault.operation.context)
	if err != nil {
		return nil
	}
	encoded, _ := format.Marshal(keptValues{Sealed: sealed}) // bytes can always be encoded
	return encoded
}

// loadReferences gives the resolver the values that an earlier invocation has kept. Values that are lost for good are read again.
func (vault Vault) loadReferences(ctx context.Context) error {
	op := vault.operation
	if op.stored == nil {
		return nil
	}

	var kept keptValues
	if err := format.Unmarshal(op.stored, &kept); err != nil {
		return fmt.Errorf("decoding the values of the dynamic references: %w", err)
	}
	if kept.Sealed != nil && vault.Vault != nil {
		plain, err := vault.Vault.Sealer.Open(ctx, kept.Sealed, op.context)
		if err != nil && !errors.Is(err, secret.ErrSealed) && Unresolvable(err).Kind == provider.KindUnavailable {
			return err
		}
		_ = format.Unmarshal(plain, &kept) // Without the key, there is nothing to decode.
	}

	if kept.Plain != nil {
		op.resolver.Known = kept.Plain
	}
	op.stored = nil
	return nil
}
