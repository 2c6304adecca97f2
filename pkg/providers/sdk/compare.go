package sdk

import (
	"github.com/slipway-cdk/slipway/pkg/providers/internal/readback"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// Same reports whether two values of a property are equivalent. Scalars are compared as strings, and a JSON document equals its string form.
// Order is ignored in tags and unordered lists.
func Same(typeName, property string, a, b any) bool {
	return Covers(typeName, property, a, b) && Covers(typeName, property, b, a)
}

// Covers reports whether a live value includes everything in the desired one. The live value may have extra fields, which the service filled
// in, but no extra list items.
func Covers(typeName, property string, live, want any) bool {
	t, ok := schema.Lookup(typeName)
	if !ok {
		t = new(schema.Type)
	}
	return readback.Covers(t, property, live, want)
}
