package executor

import (
	"errors"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// unlessUnconnected ends an attempt that can't connect to a service, if the operation is known to have had no effect. Otherwise it
// returns the provider's response.
//
// A provider treats every missing response as an unknown outcome, which the executor repeats for minutes, even in a stopping run. But an
// operation has had no effect if no try of any of its writes got a connection, and it is not resumed. Its failure is then retried like a
// server error, for about three minutes or until a cancellation, and a rollback has nothing to revert.
func (t traced) unlessUnconnected(req provider.Request, progress provider.Progress, err error) (provider.Progress, error) {
	cause := err
	if err == nil && progress.Retrying != nil {
		cause = progress.Retrying
	}

	// Repeat is true if the attempt is resumed, or if an earlier one may have had an effect.
	unconnected, ok := errors.AsType[*awscall.ConnectError](cause)
	if !ok || req.Repeat || t.trail.MayHaveWritten() {
		return progress, err
	}

	return provider.Progress{}, &provider.Error{
		Kind: provider.KindUnavailable, Code: awscall.NotConnected, Call: awscall.Name(cause), NoEffect: true,
		Message: fmt.Sprintf("nothing was sent, because there is %v. Check that the network and any proxy allow this host, and that the region has the service", unconnected),
	}
}
