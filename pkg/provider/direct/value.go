package direct

import (
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/model/partition"
	"github.com/slipway-cdk/slipway/internal/util/collections"
	"github.com/slipway-cdk/slipway/pkg/format"
)

// Text is a scalar as the services' text fields have it, a document as JSON, "" for nothing.
func Text(v any) string {
	switch v := v.(type) {
	case nil:
		return ""
	case string:
		return v
	case map[string]any, []any:
		text, err := Document(v)
		if err != nil {
			return ""
		}
		return text
	}
	return fmt.Sprint(v) // bool and json.Number
}

// Texts is a list of scalars.
func Texts(v any) []string {
	list, ok := v.([]any)
	if !ok {
		if text := Text(v); text != "" {
			return []string{text}
		}
		return nil
	}
	return collections.Map(list, Text)
}

// Models is a list of texts as a model has it; nil when it is empty.
func Models(list []string) any {
	if len(list) == 0 {
		return nil
	}
	return collections.AnyList(list)
}

// Document is a JSON property, written as an object or as text, in the form that services take.
func Document(v any) (string, error) {
	if text, ok := v.(string); ok {
		return text, nil
	}
	text, err := format.Marshal(v)
	if err != nil {
		return "", Invalid("a document can't be written as JSON")
	}
	return string(text), nil
}

// ParseDocument is a document that a service returns, as an object; IAM's are URL-encoded.
func ParseDocument(text *string) any {
	if text == nil || *text == "" {
		return nil
	}
	s := *text
	if strings.HasPrefix(s, "%7B") || strings.HasPrefix(s, "%7b") {
		if plain, err := url.QueryUnescape(s); err == nil {
			s = plain
		}
	}
	return Parsed(s)
}

// Parsed is JSON text as what it says, anything else as it is.
func Parsed(v any) any {
	text, ok := v.(string)
	if !ok || !strings.HasPrefix(strings.TrimSpace(text), "{") && !strings.HasPrefix(strings.TrimSpace(text), "[") {
		return v
	}
	var out any
	if format.Unmarshal([]byte(text), &out) != nil {
		return v
	}
	return out
}

// Without is the texts of a list that another one does not have.
func Without(list, other []string) []string {
	var out []string
	for _, e := range list {
		if !slices.Contains(other, e) {
			out = append(out, e)
		}
	}
	return out
}

// Partition returns the partition of a region, as ARNs name it.
func Partition(region string) string { return partition.Of(region).Name }
