package codes

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// InError reports whether one of an error's diagnostics has a code. The error may be nil.
func InError(err error, code string) bool {
	return slices.ContainsFunc(diag.From(err), func(d diag.Diagnostic) bool { return d.Code == code })
}
