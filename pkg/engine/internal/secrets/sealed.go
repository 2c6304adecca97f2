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
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// sealedPath is the path under which the sidecar has the encrypted NoEcho attributes of a custom resource. They are stored among the
// resource's digests, so whatever replaces, moves or drops those does the same to them. That includes the releases that can't read them.
const sealedPath = plan.SealedAttributes

// sealedContext binds encrypted attributes to their stack.
func sealedContext(s addrs.StackRef) string {
	return strings.Join([]string{"attributes", s.Account, s.Region, s.Name}, "/")
}

// sealAttributes encrypts attributes for the sidecar.
func (vault Vault) sealAttributes(ctx context.Context, s addrs.StackRef, attributes map[string]any) (string, error) {
	plain, err := format.Marshal(attributes)
	if err != nil {
		return "", err
	}
	encrypted, err := vault.Vault.Sealer.Seal(ctx, plain, sealedContext(s))
	return base64.StdEncoding.EncodeToString(encrypted), err
}

// openAttributes decrypts the result of sealAttributes. It returns secret.ErrSealed if that is damaged or belongs to another key.
func (vault Vault) openAttributes(ctx context.Context, s addrs.StackRef, stored string) (map[string]any, error) {
	if stored == NoDigest {
		return nil, secret.ErrKeyDenied // A diff without the key could not seal them either.
	}
	encrypted, err := base64.StdEncoding.DecodeString(stored)
	if err != nil || vault.Vault == nil {
		return nil, secret.ErrSealed
	}
	plain, err := vault.Vault.Sealer.Open(ctx, encrypted, sealedContext(s))
	if slices.Contains([]string{"IncorrectKeyException", "AccessDeniedException", "ValidationException"}, awscall.Code(err)) {
		return nil, secret.ErrSealed
	}
	if err != nil {
		return nil, err
	}
	var attributes map[string]any
	if format.Unmarshal(plain, &attributes) != nil {
		return nil, secret.ErrSealed
	}
	return attributes, nil
}

// SealedAttributes returns the encrypted attributes of a resource among the digests of its stack, or "".
func SealedAttributes(masked map[string]string, id string) string { return masked[id+"."+sealedPath] }

// OpenEarlier returns the secret attributes that a custom resource had before the deploy that an operation rolls back. It returns none if
// they can't be decrypted with this engine's key.
func (vault Vault) OpenEarlier(ctx context.Context, in runstore.OperationInput) (map[string]any, error) {
	if in.EarlierSealed == "" {
		return nil, nil
	}
	attributes, err := vault.openAttributes(ctx, in.State().StackRef, in.EarlierSealed)
	if err != nil && !errors.Is(err, secret.ErrSealed) && !errors.Is(err, secret.ErrKeyDenied) {
		return nil, fmt.Errorf("decrypting the earlier attributes of %s: %w", in.Operation.LogicalID, err)
	}
	return attributes, nil
}

// OpenSealed decrypts the attributes that the sidecar has, and adds them to Available. It skips those that this engine's key can't
// decrypt, so only a change that needs them is refused.
func (pl *Places) OpenSealed(ctx context.Context) error {
	if pl.opened != nil {
		return nil
	}
	opened := map[string]map[string]any{}
	for _, key := range slices.Sorted(maps.Keys(pl.Masked)) {
		id, path, _ := strings.Cut(key, ".")
		if path != sealedPath || pl.Template.Resources[id] == nil {
			continue
		}
		attributes, err := pl.Vault.openAttributes(ctx, pl.Stack.StackRef, pl.Masked[key])
		if errors.Is(err, secret.ErrKeyDenied) {
			pl.setAvailable(id) // The role that deploys can decrypt them.
			pl.unopened = append(pl.unopened, id)
			continue
		}
		if err != nil && !errors.Is(err, secret.ErrSealed) {
			return fmt.Errorf("decrypting the attributes of %s: %w", id, err)
		}
		opened[id] = attributes
		for attribute := range attributes {
			pl.setAvailable(id + "." + attribute)
		}
	}
	pl.opened = opened
	return nil
}

// WithOpened returns a state with the attributes that OpenSealed has decrypted, so that a function such as Fn::Split gets their real values.
// The result must not be stored, and must only be resolved in the scope from Scope, which marks what derives from them. rec may be nil.
func (pl *Places) WithOpened(rec *state.Record) *state.Record {
	if rec == nil || len(pl.opened)+len(pl.unopened) == 0 {
		return rec
	}
	opened := workingstate.CopyRecord(rec, pl.Stack.StackRef)
	for id, attributes := range pl.opened {
		if r := rec.Resources[id]; r != nil {
			entry := *r
			entry.Attributes = pl.revealed(id, diff.Readable(r), attributes).Attributes
			opened.Resources[id] = &entry
		}
	}
	for _, id := range pl.unopened {
		if r := rec.Resources[id]; r != nil {
			entry := *r
			entry.Attributes = hidden(id, r.Attributes) // A function would fail on "***".
			opened.Resources[id] = &entry
		}
	}
	return opened
}

// RestoreAttributes gives a rollback operation the values that its places had from sealed attributes. pl.Masked and resources must be those
// from before the run. A place whose expression the run has changed keeps what RestoreForRollback has given it.
func (pl *Places) RestoreAttributes(ctx context.Context, in *runstore.OperationInput, was *state.Resource, resources map[string]intrinsic.Resource) error {
	id := in.Operation.LogicalID
	scope := pl.Scope()
	var err error
	scope.Resources, err = pl.RevealAttributes(ctx, in.Root, WithoutMasked(resources, pl.Masked), nil)
	if err != nil {
		return err
	}
	resolver := intrinsic.NewResolver(scope)
	properties, marks, err := resolver.ResolvePropertiesMarked(pl.Template.Resources[id].Properties, "Properties")
	if err != nil {
		return nil //nolint:nilerr // the new template reads something that the earlier state lacks
	}
	for _, m := range marks {
		key := jsonvalue.Path(m.Path).Key()
		digest := pl.Masked[PlaceKey(id, m.Path)]
		value, there := jsonvalue.At(properties, m.Path)
		isRestored := digest == in.Secrets.Masked[key] && !in.RestoresByVersion()
		if m.Past || !there || isRestored || len(intrinsic.HasUnknown(value)) > 0 {
			continue
		}
		_, same, err := pl.Unchanged(ctx, id, m, was)
		if err != nil {
			return err
		}
		if !same {
			continue
		}
		v, err := pl.valueOf(m, value, resolver.Resolve)
		if err != nil {
			return err
		}
		send(in, m.Path, v)
		in.Secrets.Masked[key] = digest
		in.Secrets.Same = slices.DeleteFunc(in.Secrets.Same, func(p jsonvalue.Path) bool { return p.Key() == key })
	}
	return nil
}

// Resealed returns the encrypted attributes of a resource that moves into this stack, as an entry of its digests. masked has the digests of
// the stack that it comes from. The result is nil if there are no attributes, or if they can't be decrypted.
func (pl *Places) Resealed(ctx context.Context, from addrs.StackRef, masked map[string]string, id string) (map[string]string, error) {
	stored := SealedAttributes(masked, id)
	if stored == "" {
		return nil, nil
	}
	attributes, err := pl.Vault.openAttributes(ctx, from, stored)
	if errors.Is(err, secret.ErrKeyDenied) {
		return map[string]string{sealedPath: stored}, nil
	}
	if errors.Is(err, secret.ErrSealed) {
		return nil, nil
	}
	if err == nil && from != pl.Stack.StackRef {
		stored, err = pl.Vault.sealAttributes(ctx, pl.Stack.StackRef, attributes)
	}
	return map[string]string{sealedPath: stored}, err
}
