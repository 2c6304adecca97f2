package simulated

import (
	"context"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/providers/cloudcontrol"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
)

// busyPause is the pause between two checks of an unfinished resource.
const busyPause = 2 * time.Second

// begin sends an update or a delete. Like an SDK provider, it first waits until an unfinished resource accepts that.
func (d *Direct) begin(ctx context.Context, req provider.Request, at handle) (provider.Progress, error) {
	send := d.update
	if at.Unsent == "DELETE" {
		send = d.delete
	}
	if req.Unfinished == nil || at.Due {
		return send(ctx, req)
	}
	previous := cloudcontrol.Coerce(req.Type, req.Previous)
	onlyWaits := at.Unsent == "UPDATE" && jsonvalue.Equal(previous, cloudcontrol.Coerce(req.Type, req.Properties))
	if !onlyWaits && resourcetype.WritableWhileUnstable(req.Type) {
		return send(ctx, req)
	}

	earlier, err := d.clientFor(req).Running(ctx, req.Type, req.PhysicalID, previous)
	busy := earlier.RequestToken != ""
	switch {
	case err != nil:
		return provider.Progress{}, wrap(err)
	case onlyWaits:
		return d.takeOver(ctx, req, earlier)
	case busy && req.Stop:
		return provider.Progress{}, provider.StoppedBeforeWrite(!at.Repeat)
	case busy:
		at.RequestToken = earlier.RequestToken
		progress, err := unfinished(req, earlier, at, busyPause)
		progress.Waiting = provider.BusyReason
		return progress, err
	case at.RequestToken != "":
		// The saved handle says that nothing has been sent. The engine must save another one before the write.
		at.Due = true
		return unfinished(req, earlier, at, 0)
	}
	return send(ctx, req)
}

// takeOver waits for the earlier operation of an unfinished resource, if it is still running, and sends nothing.
func (d *Direct) takeOver(ctx context.Context, req provider.Request, earlier sandbox.ProgressEvent) (provider.Progress, error) {
	busy := earlier.RequestToken != ""
	skipped := req.Wait == provider.WaitNone && earlier.Operation == "UPDATE"
	if busy && !skipped {
		progress, err := unfinished(req, earlier, handle{RequestToken: earlier.RequestToken, Unsent: "UPDATE"}, busyPause)
		progress.OnlyReads = true
		return progress, err
	}

	found, err := d.Read(ctx, req)
	if err != nil {
		return provider.Progress{}, err
	}
	return provider.Progress{Done: true, PhysicalID: req.PhysicalID, Attributes: found.Attributes, Observed: found.Properties, Unstable: busy}, nil
}
