package controlplane

import (
	"cmp"
	"context"
	"encoding/json"

	"github.com/slipway-cdk/slipway/pkg/controlplane/schedule"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
)

// FailedCleanupsMetric counts the previews (temporary groups of stacks) that have expired but could not be destroyed. The scheduled
// maintenance job emits it only if the count is not zero.
const FailedCleanupsMetric = "FailedPreviewCleanups"

// withPreviews starts destroying the previews (temporary groups of stacks) that have expired. It is the second step of a scheduled job,
// whose first step recovers interrupted runs. The response and sweepErr parameters are the results of the first step. withPreviews adds the
// number of previews that could not be destroyed to the response.
func (p *Plane) withPreviews(ctx context.Context, response []byte, sweepErr error) ([]byte, error) {
	_, failures := schedule.Previews{Engine: p.Engine, Announce: p.announceExpiry}.Expire(ctx)
	if len(failures) == 0 {
		return response, sweepErr
	}
	if logger := p.Engine.Logger; logger != nil {
		for _, err := range failures {
			logger.ErrorContext(ctx, "an expired preview could not be destroyed", "error", texts.Clip(err.Error(), maxMessage))
		}
	}
	fields := map[string]any{}
	if err := cmp.Or(sweepErr, json.Unmarshal(response, &fields)); err != nil {
		return nil, err
	}
	fields["failedCleanups"] = len(failures)
	return json.Marshal(fields)
}

// announceExpiry sends the notifications for a preview that expires soon.
func (p *Plane) announceExpiry(ctx context.Context, detail schedule.Expiring) error {
	if p.notifier == nil {
		return nil
	}
	return p.notifier.PreviewExpiring(ctx, detail)
}
