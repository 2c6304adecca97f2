package secrets

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// Output is a stack output that derives from a secret.
type Output struct {
	// Digest is "" while the output depends on something that does not exist yet.
	Digest string
	// Value is nil if it is not known.
	Value any
	// From names the secrets of the output's own stack that it derives from.
	From []string
}

// Outputs are the secret outputs of one stack, by their keys in its state.
type Outputs map[string]Output

// Record puts the digests of the outputs into the working state.
func (outputs Outputs) Record(ws *workingstate.State) {
	digests := map[string]string{}
	for name, o := range outputs {
		if o.Digest != "" {
			digests[name] = o.Digest
		}
	}
	ws.SetDigests(outputsPlace, digests)
}

// outputsPlace takes the place of a logical ID in the sidecar's keys for the digests of outputs. It is not a valid logical ID.
const outputsPlace = ":outputs"

// OutputDigest returns an output's digest from the digests of a sidecar, or "" if it has none.
func OutputDigest(masked map[string]string, name string) string { return masked[outputsPlace+"."+name] }

// HasMask reports whether a stored value, or any leaf of it, is "***".
func HasMask(v any) bool {
	return jsonvalue.Any(v, func(leaf any) bool { return leaf == secret.Mask })
}

// Relay passes secret outputs from a stack to the stacks that read them.
//
// The producer's state has "***" for such an output. Its sidecar has a keyed digest of what the output derives from, so a reader can see in
// any later deployment whether the output has changed. The value is in the vault of the deployment that computed it, under an entry ID that is
// derived from the digest. It is deleted when that deployment ends.
type Relay struct {
	States stackstate.Bucket
	Vault  *secret.Vault // nil if no vault is configured
}

// Publish puts the values into the deployment's vault and the digests into the working state, which the caller must save.
func (r Relay) Publish(ctx context.Context, root string, ws *workingstate.State, outputs Outputs) error {
	for _, name := range slices.Sorted(maps.Keys(outputs)) {
		o := outputs[name]
		if o.Digest == "" || o.Value == nil {
			continue
		}
		if err := r.Vault.PutAt(ctx, root, runstore.Digest(o.Digest), o.Value); err != nil {
			return fmt.Errorf("passing the output %s on: %w", name, err)
		}
	}
	outputs.Record(ws)
	return nil
}

// Read returns the wanted outputs of a stack, with their values if the deployment's vault has them. It leaves out the outputs that have no
// digest.
func (r Relay) Read(ctx context.Context, root string, from addrs.StateAddress, wanted ...string) (Outputs, error) {
	outputs := Outputs{}
	if r.Vault == nil || len(wanted) == 0 {
		return outputs, nil
	}
	ws, err := workingstate.Load(ctx, r.States.Of(from))
	if err != nil {
		return nil, err
	}
	for _, name := range wanted {
		o := Output{Digest: OutputDigest(ws.Masked, name)}
		if o.Digest == "" {
			continue
		}
		if err := r.Vault.Get(ctx, root, runstore.Digest(o.Digest), &o.Value); err != nil && !errors.Is(err, secret.ErrNotInVault) {
			return nil, fmt.Errorf("reading the output %s of stack %s: %w", name, from.Name, err)
		}
		outputs[name] = o
	}
	return outputs, nil
}
