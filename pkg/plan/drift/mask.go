package drift

import (
	"strings"

	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// MaskText returns the value at a dotted path of a resource's properties without the texts of a sensitivity or a higher one. It reports
// whether it has masked anything, and does not change v.
func MaskText(typeName, path string, v any, from resourcetype.Sensitivity) (_ any, masked bool) {
	masker := resourcetype.Masker{From: from, Mask: func([]string, string) string { return secret.Mask }}
	return masker.Value(resourcetype.Place{Type: typeName, Path: strings.Split(path, ".")}, v)
}
