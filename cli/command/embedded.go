package command

import (
	"context"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
)

// Run runs one command line inside another program, and returns its exit code. The command handles no signals. It always gets its Plane
// from the open callback, whichever mode the flags select. The control plane's benchmark uses Run to measure the real command.
func Run(ctx context.Context, streams *views.Streams, getenv func(string) string, open func(context.Context) (plane.Plane, error), args ...string) int {
	return execute(ctx, &environment{
		streams: streams, getenv: getenv, clock: clock.Real{},
		open: func(ctx context.Context, _ globalFlags) (plane.Plane, error) { return open(ctx) },
	}, args)
}
