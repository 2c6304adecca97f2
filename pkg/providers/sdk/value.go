package sdk

import (
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/providers/internal/readback"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
)

// Text converts a scalar to a string and a document to JSON. It returns "" for nil.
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
	return fmt.Sprint(v) // v is a bool or a json.Number
}

// Texts converts a list of scalars, or a single scalar, to strings.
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

// Models converts a list of strings to the []any in which a resource property holds a list. It returns nil for an empty list.
func Models(list []string) any {
	if len(list) == 0 {
		return nil
	}
	return collections.AnyList(list)
}

// Document returns a JSON property as the string that services accept. The template may have an object or a string.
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

// ParseDocument parses a JSON document from a service's response. It also decodes IAM's URL-encoded documents.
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

// Parsed parses a string that contains a JSON object or array. It returns any other value unchanged.
func Parsed(v any) any { return readback.Parsed(v) }

// Without returns the items of list that are not in other.
func Without(list, other []string) []string {
	var out []string
	for _, e := range list {
		if !slices.Contains(other, e) {
			out = append(out, e)
		}
	}
	return out
}

// Partition returns the name of a region's partition, as used in ARNs.
func Partition(region string) string { return partition.Of(region).Name }
