package direct

import (
	"context"
	"errors"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
)

// successor implements plane.Capabilities.Successor.
func (p *Plane) successor(ctx context.Context) (plane.Plane, error) {
	last, lapsed := p.heartbeat.lapsed()
	if !lapsed {
		return nil, nil
	}
	if err := p.Close(); err != nil {
		return nil, err
	}
	p.retired.Store(true)
	network := p.heartbeat.network
	inTime := func() bool { return p.heartbeat.wall().Sub(last) < offlineLimit }
	err := network.await(ctx, inTime)
	if errors.Is(err, errOfflineTooLong) || !inTime() {
		return nil, diag.Diagnostics{{
			Severity: diag.Error, Code: "interrupted", Summary: "the run was interrupted", Detail: errOfflineTooLong.Error(),
			Next: "Run the command again. It recovers the interrupted run and continues.",
		}}
	}
	if err != nil {
		return nil, err
	}
	network.notify("This machine was offline or asleep, and the command goes on now.")
	next, err := open(ctx, p.opts, network)
	if err != nil {
		return nil, err
	}
	return next, nil
}
