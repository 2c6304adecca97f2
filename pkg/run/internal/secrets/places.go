// Package sensitive tells whether a place that derives from secrets has the value that was recorded: the record holds "***" there,
// and the sidecar a keyed digest. It refuses what would need a secret that the run does not have.
package secrets

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/intrinsic"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/schema"
	"github.com/slipway-cdk/slipway/pkg/secret"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// Places judges the places that an intrinsic.Resolver has marked as secret.
//
// A record holds "***" there, so comparing values says nothing. Instead the sidecar keeps, for every place, a keyed
// digest of all that its value is a function of: the expression with everything resolved that is no secret, and the
// digests of the parameters' values. A place whose digest is the same has the same value, whether or not this run
// knows it.
type Places struct {
	Vault    Vault
	Stack    request.Stack
	Template *template.Template
	NoEcho   NoEcho
	Types    schema.Registered
	// Unmarked is the scope of the template, without resources and without marks for secrets.
	Unmarked intrinsic.Scope
	Masked   map[string]string // the sidecar's digests, by sealing.PlaceKey
	// Answered are the secret attributes whose values this run has, by name, and the resources that will answer with theirs.
	Answered map[string]bool
}

// Scope is the scope that the template's values are resolved in, without resources. It marks what is secret.
func (v *Places) Scope() *intrinsic.Scope {
	scope := new(v.Unmarked)
	if v.hasSecrets() {
		scope.Secret = v.isSecret
	}
	return scope
}

// Digest is the digest of a place, "" while something that it needs does not exist yet.
func (v *Places) Digest(ctx context.Context, id string, m intrinsic.Mark) (string, error) {
	if len(m.Waits) > 0 {
		return "", nil
	}
	values := make([]string, len(m.Secrets))
	for i, name := range m.Secrets {
		if values[i] = v.digestOf(name); values[i] == "" {
			return "", nil
		}
	}
	return v.Vault.Digest(ctx, v.Stack.StackRef, PlaceKey(id, m.Path), []any{m.Origin, m.Secrets, values})
}

// Unchanged reports whether a place has the value that was recorded, and how that is recorded.
func (v *Places) Unchanged(ctx context.Context, id string, m intrinsic.Mark, before *state.Resource) (recorded any, same bool, err error) {
	was, ok := v.Masked[PlaceKey(id, m.Path)]
	if !ok || before == nil {
		return nil, false, nil
	}
	recorded, ok = secret.At(before.Properties, m.Path)
	if !ok {
		return nil, false, nil
	}
	was, id = workingstate.DigestOf(id, was)
	digest, err := v.Digest(ctx, id, m)
	return recorded, err == nil && digest != "" && digest == was, err
}

func known(leaf any) bool {
	_, unknown := leaf.(intrinsic.Unknown)
	return !unknown
}

// Conceal prepares the resolved properties of an operation. It returns the properties as they are compared with
// the record, and fills in what the provisioner will be sent: the marked places still in clear, to be sealed
// before they are stored.
func (v *Places) Conceal(ctx context.Context, in *runstore.OperationInput, properties map[string]any, marks []intrinsic.Mark, before *state.Resource, resolve func(v any, path string) (any, error)) (compared map[string]any, err error) {
	in.Properties, compared = properties, properties
	secrets := &runstore.OperationSecrets{Masked: map[string]string{}}
	for _, m := range marks {
		value, there := secret.At(properties, m.Path)
		if m.Past || !there {
			continue
		}
		recorded, same, err := v.Unchanged(ctx, in.Operation.LogicalID, m, before)
		if err != nil {
			return nil, err
		}
		if same {
			compared = secret.ReplaceIn(compared, m.Path, recorded)
			secrets.Same = append(secrets.Same, m.Path)
		}
		if !slices.ContainsFunc(m.Secrets, v.keeps) {
			in.Properties = secret.ReplaceIn(in.Properties, m.Path, secret.Hide(value, known))
			if err := v.sources(in, m, resolve); err != nil {
				return nil, err
			}
		} else if same {
			in.Properties = secret.ReplaceIn(in.Properties, m.Path, recorded)
		} else {
			return nil, v.Missing(outdated(in.Operation.LogicalID, m)...)
		}
		if secrets.Masked[secret.Path(m.Path).Key()], err = v.Digest(ctx, in.Operation.LogicalID, m); err != nil {
			return nil, err
		}
	}
	if len(secrets.Masked) > 0 {
		in.Secrets = secrets
	}
	return compared, nil
}

// sources notes the secret attributes that a place is made from: a service may quote them, too.
func (v *Places) sources(in *runstore.OperationInput, m intrinsic.Mark, resolve func(v any, path string) (any, error)) error {
	for _, name := range m.Secrets {
		if !v.isAttribute(name) {
			continue
		}
		source, err := resolve(map[string]any{"Fn::GetAtt": name}, "Properties")
		if err != nil {
			return err
		}
		in.Sources = append(in.Sources, secret.Hide(source, known))
	}
	return nil
}

func (v *Places) hasSecrets() bool {
	for _, p := range v.Template.Parameters {
		if p.NoEcho {
			return true
		}
	}
	return len(v.NoEcho.Digests) > 0 || v.hasSecretAttributes()
}

func (v *Places) isNoEcho(name string) bool {
	p := v.Template.Parameters[name]
	_, held := v.NoEcho.Digests[name]
	return held || p != nil && p.NoEcho
}
