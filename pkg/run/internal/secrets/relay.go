// Package relay hands the secret outputs of a stack to the stacks that read them. The record has "***". The sidecar has a keyed digest of
// what the output is made from, by which a reader knows in any later deployment whether it has changed. The value is in the vault of the
// deployment that has worked it out, under that digest, and ends with it.
package secrets

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/internal/model/stackstate"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/secret"
)

// Output is a secret output.
type Output struct {
	// Digest is "" while something that the output is made from does not exist.
	Digest string
	// Value is nil where it is not known.
	Value any
	// From names the secrets of its own stack that it is made from.
	From []string
}

// Outputs are those of one stack, by their keys in its record.
type Outputs map[string]Output

// OutputsPlace stands for a logical id where the sidecar has the digests of outputs. No resource can have it.
const OutputsPlace = ":outputs"

// OutputDigest is the digest of an output among those of a sidecar, "" for none.
func OutputDigest(masked map[string]string, name string) string { return masked[OutputsPlace+"."+name] }

// HasMask reports whether a recorded value, or a part of it, stands for a secret.
func HasMask(v any) bool {
	found := false
	secret.Leaves(v, func(leaf any) any {
		found = found || leaf == secret.Mask
		return leaf
	})
	return found
}

// Relay passes secret outputs on within a deployment.
type Relay struct {
	States stackstate.Bucket
	Vault  *secret.Vault // nil where there is none
}

// Give puts the values into the vault of a deployment, and the digests into a ledger that is yet to be saved.
func (r Relay) Give(ctx context.Context, root string, l *workingstate.State, outputs Outputs) error {
	digests := map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(outputs)) {
		o := outputs[name]
		if o.Digest == "" {
			continue
		}
		digests[name] = o.Digest
		if o.Value == nil {
			continue
		}
		if err := r.Vault.PutAt(ctx, root, runstore.Digest(o.Digest), o.Value); err != nil {
			return fmt.Errorf("passing the output %s on: %w", name, err)
		}
	}
	l.Mask(OutputsPlace, digests)
	return nil
}

// Take returns what a deployment can know of some outputs of a stack. Those without a digest are left out.
func (r Relay) Take(ctx context.Context, root string, from runlog.StateAddress, wanted ...string) (Outputs, error) {
	outputs := Outputs{}
	if r.Vault == nil || len(wanted) == 0 {
		return outputs, nil
	}
	l, err := workingstate.Load(ctx, r.States.Of(from))
	if err != nil {
		return nil, err
	}
	for _, name := range wanted {
		o := Output{Digest: OutputDigest(l.Masked, name)}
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
