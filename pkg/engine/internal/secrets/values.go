package secrets

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// The sidecar has the values of a resource's places, encrypted, among the resource's digests. Each value is sealed together with the digest
// of its place, and counts only while the sidecar has that digest there. So it is never used for another resource or another property.

// maxSealedValues limits the bytes that the values add to an operation's item in the run log. Larger values are not sealed.
const maxSealedValues = 64 << 10

// values has the values of a resource's places, by path.
type values map[string]runstore.PlaceValue

// valuesContext binds encrypted values to their stack.
func valuesContext(s addrs.StackRef) string {
	return strings.Join([]string{"values", s.Account, s.Region, s.Name}, "/")
}

// sealValues encrypts values for the sidecar. It returns "" if there are none, or if they are too large.
func (vault Vault) sealValues(ctx context.Context, s addrs.StackRef, all values) (string, error) {
	plain, err := format.Marshal(all)
	if err != nil || len(all) == 0 || len(plain) > maxSealedValues {
		return "", err
	}

	encrypted, err := vault.Vault.Sealer.Seal(ctx, plain, valuesContext(s))
	if err != nil {
		return "", fmt.Errorf("encrypting NoEcho values of stack %s: %w", s.Name, err)
	}
	return base64.StdEncoding.EncodeToString(encrypted), nil
}

// openValues decrypts the values among a resource's digests. It returns none if they are damaged, or if their key is denied or gone. It
// fails only if a retry may succeed.
func (vault Vault) openValues(ctx context.Context, s addrs.StackRef, stored plan.Secrets) (values, error) {
	encrypted, damaged := base64.StdEncoding.DecodeString(stored[plan.SealedValues])
	if damaged != nil || len(encrypted) == 0 || vault.Vault == nil {
		return nil, nil //nolint:nilerr // damaged values are unknown
	}

	plain, err := vault.Vault.Sealer.Open(ctx, encrypted, valuesContext(s))
	if err != nil && (errors.Is(err, secret.ErrUnavailable) || awscall.Temporary(err) || ctx.Err() != nil) {
		return nil, fmt.Errorf("decrypting NoEcho values of stack %s: %w", s.Name, err)
	}

	var all values
	if err != nil || format.Unmarshal(plain, &all) != nil {
		return nil, nil //nolint:nilerr // such values are unknown
	}
	return all, nil
}

// current returns the values that the resource is known to have, according to its digests.
func (all values) current(stored plan.Secrets) values {
	current := maps.Clone(all)
	maps.DeleteFunc(current, func(key string, v runstore.PlaceValue) bool {
		digest, _ := workingstate.DigestOf("", stored[key])
		return digest == "" || digest != v.Digest
	})
	return current
}

// fitting returns the values whose places are "***" in properties.
func (all values) fitting(properties map[string]any) values {
	fitting := maps.Clone(all)
	maps.DeleteFunc(fitting, func(key string, v runstore.PlaceValue) bool {
		recorded, there := jsonvalue.At(properties, secret.ParsePath(key))
		return !there || !jsonvalue.Equal(recorded, secret.Masked(v.Value))
	})
	return fitting
}

// into returns properties with the values at their places, in clear text.
func (all values) into(properties map[string]any) map[string]any {
	for key, v := range all {
		properties = jsonvalue.ReplaceIn(properties, secret.ParsePath(key), v.Value)
	}
	return properties
}

// leaves returns every scalar of the values and of their sources, for the redaction.
func (all values) leaves() (leaves []any) {
	for _, key := range slices.Sorted(maps.Keys(all)) {
		jsonvalue.Walk([]any{all[key].Value, all[key].Sources}, nil, func(_ []string, leaf any) { leaves = append(leaves, leaf) })
	}
	return leaves
}

// send puts a value into an operation's properties. Vault.Seal must be called before in is stored.
func send(in *runstore.OperationInput, path jsonvalue.Path, v runstore.PlaceValue) {
	in.Properties = jsonvalue.ReplaceIn(in.Properties, path, secret.Hide(v.Value, known))
	for _, source := range v.Sources {
		in.Sources = append(in.Sources, secret.Hide(source, known))
	}
}

// openPrevious decrypts the values of the entry that an operation starts from. It saves the request to KMS if a forward update has them all.
func (vault Vault) openPrevious(ctx context.Context, input runstore.OperationInput) (values, error) {
	places := input.Stored.Places()
	if input.Secrets != nil && input.Operation.Action == plan.ActionUpdate && !input.Operation.Role().Undo {
		for _, path := range input.Secrets.Same {
			delete(places, path.Key())
		}
	}
	if len(places) == 0 {
		return nil, nil
	}
	return vault.openValues(ctx, input.State().StackRef, input.Stored)
}
