package secrets

import (
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// Reveal returns stored properties with their secrets in clear text. The result must only be passed to a provider. From then on the
// Redactor also redacts those secrets by value.
//
// Only the dynamic references in the state are resolved, because anybody may have written another one into the live resource. The value
// behind "***" is not stored anywhere, so it is taken from the same path of the properties that live returns.
func (r *Redactor) Reveal(properties map[string]any, live func() (map[string]any, error)) (map[string]any, error) {
	var taken []any
	out, err := replaceSecrets(nil, properties, func(path jsonvalue.Path, text string) (any, error) {
		if !strings.Contains(text, secret.Mask) {
			if resolved, ok := r.resolved[text]; ok {
				return resolved, nil
			}
			return nil, unsendable(path, "has a dynamic reference that can't be resolved, or is not the template's")
		}
		model, err := live()
		if err != nil {
			return nil, err
		}
		value := r.counterpart(properties, model, path)
		if value == nil || r.secrets(value) > 0 {
			return nil, unsendable(path, "is a secret that is neither kept nor can be read, and an update might overwrite it")
		}
		taken = append(taken, value)
		return value, nil
	})
	if err != nil {
		return nil, err
	}
	r.redactor = secret.NewRedactor(taken, r.named)
	r.blind = len(taken) > 0
	return out.(map[string]any), nil
}

func unsendable(path jsonvalue.Path, why string) error {
	return &provider.Error{Kind: provider.KindInvalid, Message: "Properties." + strings.Join(path, ".") + " " + why}
}

// counterpart returns the part of a live value that corresponds to a path in the stored value, or nil if that is ambiguous. Lists may have
// been reordered, so an item is identified by its parts that are not secret.
func (r Redactor) counterpart(recorded, live any, path jsonvalue.Path) any {
	for i := range path {
		recorded, _ = jsonvalue.At(recorded, path[i:i+1])
		items, isList := live.([]any)
		if !isList {
			live, _ = jsonvalue.At(live, path[i:i+1])
			continue
		}
		items = slices.DeleteFunc(slices.Clone(items), func(item any) bool { return !reflect.DeepEqual(recorded, r.like(recorded, item)) })
		if len(items) != 1 {
			return nil
		}
		live = items[0]
	}
	return live
}

// replaceSecrets copies a value, and replaces each string that contains "***" or a dynamic reference with the result of open.
func replaceSecrets(path jsonvalue.Path, value any, open func(jsonvalue.Path, string) (any, error)) (_ any, err error) {
	switch value := value.(type) {
	case string:
		if secret.HasReference(value) || strings.Contains(value, secret.Mask) {
			return open(path, value)
		}
	case map[string]any:
		out := make(map[string]any, len(value))
		for _, name := range slices.Sorted(maps.Keys(value)) {
			if out[name], err = replaceSecrets(append(slices.Clip(path), name), value[name], open); err != nil {
				return nil, err
			}
		}
		return out, nil
	case []any:
		out := make([]any, len(value))
		for i, item := range value {
			if out[i], err = replaceSecrets(append(slices.Clip(path), strconv.Itoa(i)), item, open); err != nil {
				return nil, err
			}
		}
		return out, nil
	}
	return value, nil
}
