package secrets

import (
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/secret"
)

// Lift returns properties in clear, for a provider alone, and masks their secrets by value from then on. The references of the record
// are resolved and no others: anybody may have written one into a live resource. Nobody keeps what "***" stands for, so that is what
// the live resource has at the place.
func (v *Redactor) Lift(properties map[string]any, live func() (map[string]any, error)) (map[string]any, error) {
	var taken []any
	out, err := lift(nil, properties, func(path secret.Path, text string) (any, error) {
		if !strings.Contains(text, secret.Mask) {
			if resolved, ok := v.resolved[text]; ok {
				return resolved, nil
			}
			return nil, unsendable(path, "has a dynamic reference that can't be resolved, or is not the template's")
		}
		model, err := live()
		if err != nil {
			return nil, err
		}
		value := v.counterpart(properties, model, path)
		if value == nil || v.secrets(value) > 0 {
			return nil, unsendable(path, "is a secret that is neither kept nor can be read, and an update might overwrite it")
		}
		taken = append(taken, value)
		return value, nil
	})
	if err != nil {
		return nil, err
	}
	v.redactor, v.blind = secret.NewRedactor(taken, v.named), len(taken) > 0
	return out.(map[string]any), nil
}

func unsendable(path secret.Path, why string) error {
	return &provider.Error{Kind: provider.KindInvalid, Message: "Properties." + strings.Join(path, ".") + " " + why}
}

// counterpart is what a live value has at a place of a recorded one, nil where that is not certain. An item of a list is found by all of
// it that is no secret.
func (v Redactor) counterpart(recorded, live any, path secret.Path) any {
	for i := range path {
		recorded, _ = secret.At(recorded, path[i:i+1])
		items, isList := live.([]any)
		if !isList {
			live, _ = secret.At(live, path[i:i+1])
			continue
		}
		items = slices.DeleteFunc(slices.Clone(items), func(item any) bool { return !reflect.DeepEqual(recorded, v.like(recorded, item)) })
		if len(items) != 1 {
			return nil
		}
		live = items[0]
	}
	return live
}

// lift replaces the texts that stand for something else.
func lift(path secret.Path, value any, open func(secret.Path, string) (any, error)) (_ any, err error) {
	switch value := value.(type) {
	case string:
		if secret.HasReference(value) || strings.Contains(value, secret.Mask) {
			return open(path, value)
		}
	case map[string]any:
		out := make(map[string]any, len(value))
		for _, name := range slices.Sorted(maps.Keys(value)) {
			if out[name], err = lift(append(slices.Clip(path), name), value[name], open); err != nil {
				return nil, err
			}
		}
		return out, nil
	case []any:
		out := make([]any, len(value))
		for i, item := range value {
			if out[i], err = lift(append(slices.Clip(path), strconv.Itoa(i)), item, open); err != nil {
				return nil, err
			}
		}
		return out, nil
	}
	return value, nil
}
