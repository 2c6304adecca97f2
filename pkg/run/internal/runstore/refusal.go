package runstore

import (
	"errors"

	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// AsDiagnostics tells what is wrong with a file from a store that could not be read: only the first is for good.
func AsDiagnostics(err error) (diag.Diagnostics, error) {
	var diags diag.Diagnostics
	var version *state.VersionError
	if errors.As(err, &diags) || errors.As(err, &version) {
		return diag.From(err), nil
	}
	var one diag.Diagnostic
	if errors.As(err, &one) {
		return diag.From(err), nil
	}
	return nil, err
}
