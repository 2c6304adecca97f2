package secret

import (
	"strings"

	"github.com/slipway-cdk/slipway/internal/util/jsonvalue"
)

// Mask stands for a secret value in everything that is stored or shown.
const Mask = "***"

// Path is a position in a JSON value: keys, and indexes of lists in decimal.
// Its method Key returns it as one string.
type Path = jsonvalue.Path

// ParsePath reads what Key has written.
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

// At returns what is at the position.
func At(v any, p Path) (any, bool) {
	return jsonvalue.At(v, p)
}

// Replace returns the value with another one at the position. What is on the way is copied, the rest shared; where
// there is no such position the value comes back as it is.
func Replace(v any, p Path, with any) any {
	return jsonvalue.Replace(v, p, with)
}

// ReplaceIn is Replace for properties.
func ReplaceIn(properties map[string]any, p Path, with any) map[string]any {
	return jsonvalue.ReplaceIn(properties, p, with)
}

// Leaves rebuilds a value with every leaf replaced by what f says. Keys are visited in order.
func Leaves(v any, f func(leaf any) any) any {
	return jsonvalue.Map(v, f)
}

// Masked is a value with every leaf masked. null, which tells nothing, stays.
func Masked(v any) any {
	return Leaves(v, func(leaf any) any {
		if leaf == nil {
			return nil
		}
		return Mask
	})
}
