package secrets

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// The sidecar's digests are lost when another tool writes the state. The state then has "***" at a place, and nothing says which value
// that stands for. This file compares such a place with the live resource.

// LostPlace is a place that has no digest, and whose wanted value this run knows. It must not be stored.
type LostPlace struct {
	LogicalID string
	Path      jsonvalue.Path
	// Digest is that of the wanted value.
	Digest string

	value any
}

// Lost returns the places of a state that have lost their digests. rec may be nil.
func (pl *Places) Lost(ctx context.Context, rec *state.Record) ([]LostPlace, error) {
	if rec == nil || pl.Vault.Vault == nil || !pl.hasSecrets() {
		return nil, nil
	}

	var resolver *intrinsic.Resolver
	var lost []LostPlace
	for _, id := range slices.Sorted(maps.Keys(rec.Resources)) {
		r := rec.Resources[id]
		declared := pl.Template.Resources[id]
		if declared == nil || declared.Type != r.ResourceType || !hasLiveProperties(r) || !jsonvalue.Contains(r.Properties, secret.Mask) {
			continue
		}

		if resolver == nil {
			scope := pl.Scope()
			scope.Resources = WithoutMasked(workingstate.Readable(rec), pl.Masked)
			resolver = intrinsic.NewResolver(scope)
		}
		// The comparison reports what can't be resolved.
		properties, marks, _ := resolver.ResolvePropertiesMarked(declared.Properties, "Properties")

		for _, m := range marks {
			recorded, _ := jsonvalue.At(r.Properties, m.Path)
			value, there := jsonvalue.At(properties, m.Path)
			_, hasDigest := pl.Masked[PlaceKey(id, m.Path)]
			isKnown := there && !m.Past && len(m.Path) > 0 && len(intrinsic.HasUnknown(value)) == 0
			if hasDigest || !isKnown || !jsonvalue.Contains(recorded, secret.Mask) {
				continue
			}

			digest, err := pl.Digest(ctx, id, m)
			if err != nil {
				return nil, err
			}
			if digest != "" {
				lost = append(lost, LostPlace{LogicalID: id, Path: m.Path, Digest: digest, value: value})
			}
		}
	}
	return lost, nil
}

// hasLiveProperties reports whether AWS has the properties of a resource.
func hasLiveProperties(r *state.Resource) bool {
	return !provider.IsCustom(r.ResourceType) && !resourcetype.IsStack(r.ResourceType)
}

// IsIn reports whether the live properties have the wanted value.
func (p LostPlace) IsIn(live map[string]any) bool {
	found, there := jsonvalue.At(live, p.Path)
	wanted, isScalar := scalarText(p.value)
	if text, ok := scalarText(found); ok && isScalar { // A parameter is a text, also where AWS returns a number.
		return text == wanted
	}
	return there && jsonvalue.Equal(found, p.value)
}

// DiffersFrom reports whether the live properties prove that the value has changed. A value that AWS withholds, moves within a list, puts
// into lower case or expands to an ARN proves nothing.
func (p LostPlace) DiffersFrom(live map[string]any) bool {
	found, _ := jsonvalue.At(live, p.Path)
	text, _ := scalarText(found)
	wanted, isScalar := scalarText(p.value)
	if !isScalar || strings.Trim(text, "*") == "" || secret.HasReference(p.value) {
		return false
	}

	return !jsonvalue.Any(live[p.Path[0]], func(leaf any) bool {
		text, _ := scalarText(leaf)
		isExpanded := strings.HasPrefix(text, "arn:") != strings.HasPrefix(wanted, "arn:")
		return isExpanded || strings.EqualFold(strings.Trim(text, "/."), strings.Trim(wanted, "/."))
	})
}

// scalarText returns the text of a string, a number or a boolean.
func scalarText(v any) (string, bool) {
	switch v.(type) {
	case nil, map[string]any, []any:
		return "", false
	}
	return fmt.Sprint(v), true
}

// MissingAttributes returns an error for each secret attribute that a resource reads, and of which the sidecar has lost all knowledge. The
// resource is certain to be written, and references are its own.
func (pl *Places) MissingAttributes(id string, references []template.Reference, rec *state.Record) (diags diag.Diagnostics) {
	var names []string
	for _, ref := range references {
		source := workingstate.Entry(rec, ref.Target)
		isMasked := source != nil && source.Attributes[ref.Attribute] == secret.Mask && strings.HasPrefix(ref.Path, "Properties")
		name := ref.Target + "." + ref.Attribute
		if isMasked && !pl.Available[ref.Target] && !pl.isAttribute(name) && !pl.isNestedOutput(name) {
			names = append(names, name)
		}
	}

	for _, name := range collections.SortUnique(names) {
		d := pl.neededAttribute(name, id+" has to be written with it")
		d.LogicalID = id
		diags = append(diags, d)
	}
	return diags
}
