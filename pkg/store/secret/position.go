package secret

import (
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
)

// Mask stands for a secret value in everything that is stored or shown.
const Mask = "***"

// Path is a position in a JSON value. Its elements are object keys and decimal list indexes. Path.Key joins them into one string.
type Path = jsonvalue.Path

// ParsePath parses the result of Path.Key.
func ParsePath(key string) Path {
	if key == "" {
		return nil
	}
	unescape := strings.NewReplacer("~1", ".", "~0", "~")
	segments := strings.Split(key, ".")
	for i, s := range segments {
		segments[i] = unescape.Replace(s)
	}
	return segments
}

// At returns the value at p, and whether it exists.
func At(v any, p Path) (any, bool) {
	return jsonvalue.At(v, p)
}

// Replace returns v with the value at p replaced. It copies the objects and lists along the path, and shares the rest. If the position does
// not exist, it returns v unchanged.
func Replace(v any, p Path, with any) any {
	return jsonvalue.Replace(v, p, with)
}

// ReplaceIn is like Replace, but takes a map of properties.
func ReplaceIn(properties map[string]any, p Path, with any) map[string]any {
	return jsonvalue.ReplaceIn(properties, p, with)
}

// Leaves returns a copy of a JSON value in which each string, number, boolean and null is replaced by the result of f. It visits the keys
// of an object in sorted order.
func Leaves(v any, f func(leaf any) any) any {
	return jsonvalue.Map(v, f)
}

// Masked returns v with every scalar replaced by "***". It keeps null, which reveals nothing.
func Masked(v any) any {
	return Leaves(v, func(leaf any) any {
		if leaf == nil {
			return nil
		}
		return Mask
	})
}
