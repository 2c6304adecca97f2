package secrets

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// A live value may be a secret that somebody has typed in. This file keeps such values for a rollback, and out of all that is stored.

// overwrittenContext binds encrypted values to the account, the region and the type of their resource. They outlast a move.
func overwrittenContext(req provider.Request) string {
	return strings.Join([]string{"overwritten", req.Account, req.Region, req.Type}, "/")
}

// SealOverwritten returns the record of the values that an update overwrites. declared has the properties in the state, whose text is no
// secret. A value that needs to be encrypted is lost if that fails.
func (vault Vault) SealOverwritten(ctx context.Context, req provider.Request, declared, values map[string]any) runstore.Overwritten {
	o := runstore.Overwritten{Values: map[string]any{}}
	hidden := map[string]any{}
	for name, value := range values {
		o.Values[name] = maskUndeclared(req.Schema(), name, value, declared[name])
		if !reflect.DeepEqual(o.Values[name], value) {
			hidden[name] = value
		}
	}
	if len(hidden) == 0 {
		return o
	}
	if plain, err := format.Marshal(hidden); err == nil && vault.Vault != nil {
		if sealed, err := vault.Vault.Sealer.Seal(ctx, plain, overwrittenContext(req)); err == nil {
			o.Sealed = sealed
			return o
		}
	}
	o.Lost = slices.Sorted(maps.Keys(hidden))
	o.Values = collections.Omit(o.Values, o.Lost...)
	return o
}

// maskUndeclared masks the leaves of a property that the declared value lacks, unless they are numbers or booleans.
func maskUndeclared(t *schema.Type, name string, value, declared any) any {
	known := map[any]bool{}
	for leaf := range jsonvalue.Leaves(declared) {
		known[leaf] = true
	}
	masked := value
	jsonvalue.Walk(value, []string{name}, func(path []string, leaf any) {
		if _, isBool := leaf.(bool); leaf != nil && !isBool && !known[leaf] && !t.IsNumberOrBoolean(path, leaf) {
			masked = jsonvalue.Replace(masked, path[1:], secret.Mask)
		}
	})
	return masked
}

// OpenOverwritten returns the former values in clear text, and the names of those that can't be restored. declared has the properties that
// the rollback returns to, and req has them with their secrets revealed. The result must only be passed to a provider.
func (vault Vault) OpenOverwritten(
	ctx context.Context, req provider.Request, declared map[string]any, o runstore.Overwritten,
) (values map[string]any, lost []string, _ error) {
	values = collections.Merge(o.Values)
	opened := map[string]map[string]any{}
	for _, name := range slices.Sorted(maps.Keys(o.Values)) {
		sealed := cmp.Or(string(o.SealedBy[name]), string(o.Sealed))
		if _, found := opened[sealed]; !found {
			hidden, err := vault.openHidden(ctx, req, []byte(sealed))
			if err != nil {
				return nil, nil, err
			}
			opened[sealed] = hidden
		}
		if value, found := opened[sealed][name]; found {
			values[name] = value
		}
	}

	lost = slices.Clone(o.Lost)
	for name, value := range values {
		var whole bool
		if values[name], whole = revealLike(value, declared[name], req.Properties[name]); !whole {
			delete(values, name)
			lost = append(lost, name)
		}
	}
	return values, collections.SortUnique(lost), nil
}

// openHidden decrypts the values that SealOverwritten has hidden. It returns none if they are lost for good.
func (vault Vault) openHidden(ctx context.Context, req provider.Request, sealed []byte) (hidden map[string]any, _ error) {
	if len(sealed) == 0 || vault.Vault == nil {
		return nil, nil
	}

	plain, err := vault.Vault.Sealer.Open(ctx, sealed, overwrittenContext(req))
	if err != nil && !errors.Is(err, secret.ErrSealed) && Unresolvable(err).Kind == provider.KindUnavailable {
		return nil, err
	}
	if err == nil && format.Unmarshal(plain, &hidden) == nil {
		return hidden, nil
	}
	return nil, nil
}

// revealLike puts the secrets of a declared value, whose clear text is known, into an edited copy of it. whole is false if a placeholder
// remains.
func revealLike(edited, declared, clear any) (_ any, whole bool) {
	if !jsonvalue.Contains(edited, secret.Mask) && !secret.HasReference(edited) {
		return edited, true
	}
	if reflect.DeepEqual(edited, declared) {
		return clear, true
	}
	whole = true
	inner := func(v any, key string) any {
		was, _ := jsonvalue.At(declared, jsonvalue.Path{key})
		known, _ := jsonvalue.At(clear, jsonvalue.Path{key})
		revealed, ok := revealLike(v, was, known)
		whole = whole && ok
		return revealed
	}
	switch edited := edited.(type) {
	case map[string]any:
		out := map[string]any{}
		for name, v := range edited {
			out[name] = inner(v, name)
		}
		return out, whole
	case []any:
		items := jsonvalue.Items(declared)
		out := make([]any, len(edited))
		for i, v := range edited {
			at := slices.IndexFunc(items, func(item any) bool { return reflect.DeepEqual(item, v) })
			if len(items) == len(edited) && (at < 0 || reflect.DeepEqual(items[i], v)) {
				at = i
			}
			out[i] = inner(v, strconv.Itoa(at))
		}
		return out, whole
	}
	return nil, false
}

// Guard returns a provider for a request that has values from the live resource. It redacts the text of those values that the declared
// properties lack, and the secrets that Reveal has taken.
func (r Redactor) Guard(p provider.Provider, values ...map[string]any) provider.Provider {
	declared := collections.Set(jsonvalue.Texts(r.record.Properties))
	var typed []any
	for _, properties := range values {
		for _, text := range jsonvalue.Texts(properties) {
			if !declared[text] {
				typed = append(typed, text)
			}
		}
	}
	r.redactor = secret.NewRedactor(typed, r.named)
	return guarded{Provider: p, by: r}
}

// guarded is the provider that Guard returns. It is only used for updates.
type guarded struct {
	provider.Provider
	by Redactor
}

// Update implements provider.Provider.
func (g guarded) Update(ctx context.Context, req provider.Request) (provider.Progress, error) {
	return g.result(g.Provider.Update(ctx, req))
}

// Poll implements provider.Provider.
func (g guarded) Poll(ctx context.Context, req provider.Request, h provider.Handle) (provider.Progress, error) {
	return g.result(g.Provider.Poll(ctx, req, h))
}

func (g guarded) result(p provider.Progress, err error) (provider.Progress, error) {
	p.Warning = g.by.redactor.Text(p.Warning)
	p.Attributes = g.withoutEchoes(p.Attributes, g.by.record.Attributes)
	p.Observed = g.withoutEchoes(p.Observed, g.by.record.ObservedProperties)
	return p, g.by.Failure(err)
}

// withoutEchoes gives each field that quotes a redacted value its value in the state. Masking it would corrupt what other resources read.
func (g guarded) withoutEchoes(returned, recorded map[string]any) map[string]any {
	out := maps.Clone(returned)
	for name, value := range returned {
		if reflect.DeepEqual(g.by.redactor.Value(value), value) {
			continue
		}
		out[name] = recorded[name]
		if recorded[name] == nil {
			delete(out, name)
		}
	}
	return out
}
