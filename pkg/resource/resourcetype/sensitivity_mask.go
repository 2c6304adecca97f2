package resourcetype

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
)

// Masker replaces the sensitive texts in a value.
type Masker struct {
	// From is the lowest Sensitivity that is replaced.
	From Sensitivity
	// Mask returns what is shown for a text. The path continues into a JSON string, and is valid only during the call.
	Mask func(path []string, text string) string
}

// Value returns the value at a place without its sensitive texts, and reports whether it had any. It does not change v, which may have
// intrinsic functions. In a JSON string it replaces single fields, so that the others can still be compared.
func (m Masker) Value(at Place, v any) (_ any, masked bool) {
	switch v := v.(type) {
	case string:
		return m.text(at, v)
	case json.Number:
		if at.isWholeSecret() {
			return m.Mask(at.Path, v.String()), true
		}
	case []any:
		return m.list(at, v)
	case map[string]any:
		return m.object(at, v)
	}
	return v, false
}

func (m Masker) list(at Place, list []any) (_ []any, masked bool) {
	for i, item := range list {
		if shown, changed := m.Value(at.below(strconv.Itoa(i)), item); changed {
			if !masked {
				list = slices.Clone(list)
			}
			list[i] = shown
			masked = true
		}
	}
	return list, masked
}

func (m Masker) object(at Place, object map[string]any) (_ map[string]any, masked bool) {
	at.Item = cmp.Or(ItemName(object), at.Item)
	shown := object
	for key, value := range object {
		namesOther := len(object) == 1 && slices.Contains([]string{"Ref", "Fn::GetAtt", "Fn::ImportValue", "Fn::FindInMap"}, key)
		if namesOther {
			break
		}

		if value, changed := m.Value(at.below(key), value); changed {
			if !masked {
				shown = maps.Clone(object)
			}
			shown[key] = value
			masked = true
		}
	}
	return shown, masked
}

func (m Masker) text(at Place, text string) (_ string, masked bool) {
	sensitivity := SensitivityOf(at, text)
	hidden := sensitivity >= m.From
	mayHaveFields := at.isWholeSecret() || (!hidden && hasSecretField(text))
	if !mayHaveFields {
		if hidden {
			return m.Mask(at.Path, text), true
		}
		return text, false
	}

	var document map[string]any
	if format.Unmarshal([]byte(text), &document) != nil || document == nil {
		if at.isWholeSecret() && !hidden {
			return text, false
		}
		return m.Mask(at.Path, text), true
	}

	shown, masked := m.object(at, document)
	encoded, err := jsonvalue.Encode(shown, "")
	if !masked {
		return text, false
	} else if err != nil {
		return m.Mask(at.Path, text), true
	}
	return strings.TrimSpace(string(encoded)), true
}

// hasSecretField reports whether a JSON document, or a fragment of one, may have a field with a secret.
func hasSecretField(text string) bool {
	if !strings.Contains(text, `":`) || !SuggestsSecret(text) {
		return false
	}
	isObject := strings.HasPrefix(strings.TrimSpace(text), "{") && json.Valid([]byte(text))
	return isObject || slices.ContainsFunc(jsonField().FindAllStringSubmatch(text, -1), func(field []string) bool { return isSecretName(field[1]) })
}

func (at Place) below(segment string) Place {
	at.Path = append(slices.Clip(at.Path), segment)
	if isIndex(segment) && !slices.ContainsFunc(at.Path, func(s string) bool { return strings.HasPrefix(s, "Fn::") }) {
		at.Item = ""
	}
	return at
}

// ItemName returns the name that an object gives its value, as in {"Name": "DB_PASSWORD", "Value": …}, or "".
func ItemName(object map[string]any) string {
	for _, key := range []string{"Name", "Key", "name", "key", "HeaderName", "OptionName", "ParameterKey", "ParameterName"} {
		if name, found := object[key].(string); found {
			return name
		}
	}
	return ""
}
