package resolver

import (
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
)

// isDenied reports whether a policy has denied a lookup. EC2 has an error code of its own.
func isDenied(err error) bool {
	return awscall.Denied(err) || awscall.Code(err) == "UnauthorizedOperation"
}

// unread returns the diagnostic d of a lookup that has failed with err. In a diff, a denial says nothing about the deploy.
func (g Gatherer) unread(d diag.Diagnostic, err error) diag.Diagnostic {
	if g.ReadOnlyRole && isDenied(err) {
		d.Code = codes.NotChecked
		d.Next = "Allow that read to the role that runs the diff."
	}
	return d
}

// isUnchecked reports whether err says that a diff may not read a value. The deploy may find another value than the stored one.
func isUnchecked(err error) bool {
	return codes.InError(err, codes.NotChecked)
}
