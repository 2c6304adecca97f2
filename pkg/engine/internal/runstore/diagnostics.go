package runstore

import (
	"errors"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// AsDiagnostics separates the permanent problems of a file, which it returns as diagnostics, from failures of the store, which it returns
// as an error that can be retried.
func AsDiagnostics(err error) (diag.Diagnostics, error) {
	var diags diag.Diagnostics
	var version *state.VersionError
	if errors.As(err, &diags) || errors.As(err, &version) {
		return diag.From(err), nil
	}
	if _, ok := errors.AsType[diag.Diagnostic](err); ok {
		return diag.From(err), nil
	}
	return nil, err
}
