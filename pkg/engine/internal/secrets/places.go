package secrets

import (
	"context"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// Places decides whether the secret places of one stack have changed, and rejects the changes that need a secret which the run does not
// have. An intrinsic.Resolver finds the places, and returns an intrinsic.Mark for each.
//
// The state has "***" at such a place, so the values can't be compared. Instead, the sidecar has a keyed digest of everything that the
// value depends on: the expression, with all parts resolved that are not secret, and the digests of the secrets. If the digest is the same
// then so is the value, whether or not this run knows it.
//
// Places is not safe for concurrent use, because RevealAttributes changes it.
type Places struct {
	Vault    Vault
	Stack    request.Stack
	Template *template.Template
	NoEcho   NoEcho
	Types    schema.Registered
	// Unmarked is the template's scope. It has no resources, and does not mark secrets.
	Unmarked intrinsic.Scope
	Masked   map[string]string // the sidecar's digests, by PlaceKey
	// Available has the secret attributes whose values this run has, as "LogicalID.Attribute". While a stack is planned, it has the logical
	// IDs of the resources that will return their secret attributes during the run.
	Available map[string]bool
	// opened has the attributes that OpenSealed has decrypted, by logical ID.
	opened map[string]map[string]any
	// unopened lists the resources whose attributes OpenSealed could not decrypt for lack of the key.
	unopened []string
	// keptValues has the values that OpenKept has decrypted, by PlaceKey.
	keptValues values
	// uncompared has the places that Unchanged could not compare for lack of the key, by PlaceKey.
	uncompared map[string]bool
}

// Scope returns the scope in which the template's values are resolved. It marks secrets, and has no resources yet.
func (pl *Places) Scope() *intrinsic.Scope {
	scope := new(pl.Unmarked)
	if pl.hasSecrets() {
		scope.Secret = pl.isSecret
	}
	return scope
}

// Digest returns the digest of a place. It returns "" while the value depends on something that does not exist yet.
func (pl *Places) Digest(ctx context.Context, id string, m intrinsic.Mark) (string, error) {
	if len(m.Waits) > 0 {
		return "", nil
	}
	type input struct{ name, digest string }
	var inputs []input
	formerly := map[string]string{}
	for _, name := range m.Secrets {
		digest, former := pl.digestOf(name)
		if digest == "" {
			return "", nil
		}
		if former != name {
			formerly[name] = former
		}
		inputs = append(inputs, input{former, digest})
	}
	slices.SortStableFunc(inputs, func(a, b input) int { return strings.Compare(a.name, b.name) })
	names := slices.Clone(m.Secrets)
	values := make([]string, len(inputs))
	for i, in := range inputs {
		names[i] = in.name
		values[i] = in.digest
	}
	return pl.Vault.Digest(ctx, pl.Stack.StackRef, PlaceKey(id, m.Path), []any{withFormerNames(m.Origin, formerly), names, values})
}

// Unchanged reports whether a place has the value that it was last deployed with. It also returns what the state has there.
func (pl *Places) Unchanged(ctx context.Context, id string, m intrinsic.Mark, before *state.Resource) (recorded any, same bool, err error) {
	was, ok := pl.Masked[PlaceKey(id, m.Path)]
	if !ok || before == nil {
		return nil, false, nil
	}
	recorded, ok = jsonvalue.At(before.Properties, m.Path)
	if !ok {
		return nil, false, nil
	}
	was, of := workingstate.DigestOf(id, was)
	digest, err := pl.Digest(ctx, of, m)
	if digest == NoDigest {
		if pl.uncompared == nil {
			pl.uncompared = map[string]bool{}
		}
		pl.uncompared[PlaceKey(id, m.Path)] = true
		return recorded, false, nil
	}
	return recorded, err == nil && digest != "" && digest == was, err
}

func known(leaf any) bool {
	_, unknown := leaf.(intrinsic.Unknown)
	return !unknown
}

// Conceal prepares the resolved properties of an operation. It sets the properties and secrets of in, which the provider will be sent. The
// secret values in there are wrapped in secret.Hidden, and Vault.Seal must replace them before in is stored.
//
// It returns the properties for the comparison with the state, in which each unchanged place has its stored value. It fails if a place has
// changed and needs a secret that the run does not have.
func (pl *Places) Conceal(ctx context.Context, in *runstore.OperationInput, properties map[string]any, marks []intrinsic.Mark, before *state.Resource, resolve func(v any, path string) (any, error)) (compared map[string]any, err error) {
	id := in.Operation.LogicalID
	if err := pl.OpenKept(ctx, id, marks, before); err != nil {
		return nil, err
	}

	in.Properties = properties
	compared = properties
	secrets := &runstore.OperationSecrets{Masked: map[string]string{}, Values: values{}}
	for _, m := range marks {
		value, there := jsonvalue.At(properties, m.Path)
		if m.Past || !there {
			continue
		}
		recorded, same, err := pl.Unchanged(ctx, id, m, before)
		if err != nil {
			return nil, err
		}
		if same {
			compared = jsonvalue.ReplaceIn(compared, m.Path, recorded)
			secrets.Same = append(secrets.Same, m.Path)
		}

		key := jsonvalue.Path(m.Path).Key()
		if secrets.Masked[key], err = pl.Digest(ctx, id, m); err != nil {
			return nil, err
		}

		v, isSealed := pl.keptValues[PlaceKey(id, m.Path)]
		switch {
		case !slices.ContainsFunc(m.Secrets, pl.keeps):
			if v, err = pl.valueOf(m, value, resolve); err != nil {
				return nil, err
			}
		case !same:
			return nil, pl.Missing(outdated(id, m)...)
		case !isSealed:
			in.Properties = jsonvalue.ReplaceIn(in.Properties, m.Path, recorded)
			continue
		}
		send(in, m.Path, v)
		v.Digest = secrets.Masked[key]
		secrets.Values[key] = v
	}
	if len(secrets.Masked) > 0 {
		in.Secrets = secrets
	}
	return compared, nil
}

func (pl *Places) hasSecrets() bool {
	for _, p := range pl.Template.Parameters {
		if p.NoEcho {
			return true
		}
	}
	return len(pl.NoEcho.Digests) > 0 || pl.hasSecretAttributes()
}

func (pl *Places) isNoEcho(name string) bool {
	p := pl.Template.Parameters[name]
	_, held := pl.NoEcho.Digests[name]
	return held || p != nil && p.NoEcho
}
