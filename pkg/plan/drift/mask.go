package drift

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// MaskText returns the value at a dotted path of a resource's properties without the text of variables, parameter values and user data.
// Somebody may have typed a secret into those. It reports whether it has masked anything, and does not change v.
func MaskText(typeName, path string, v any) (_ any, masked bool) {
	root := strings.Split(path, ".")
	out := v
	jsonvalue.Walk(v, nil, func(at []string, leaf any) {
		text, _ := leaf.(string)
		if text != "" && text != secret.Mask && resourcetype.MayHoldSecret(typeName, slices.Concat(root, at)) {
			out = jsonvalue.Replace(out, at, secret.Mask)
			masked = true
		}
	})
	return out, masked
}
