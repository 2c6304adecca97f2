package secret

import (
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
)

// Mask stands for a secret value in everything that is stored or shown.
const Mask = "***"

// ParsePath parses the result of Path.Key.
func ParsePath(key string) jsonvalue.Path {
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
