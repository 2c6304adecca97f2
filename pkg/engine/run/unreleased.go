package run

import (
	"context"
	"errors"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// reportUnreleased handles the error of releasing a run's locks, which may be nil. If the run has its result and AWS has rejected the
// release, a retry would not help, and failing the step would reach nobody. The error then becomes a warning in the run's header. Any
// other error is returned, so that the step is repeated.
func (e *Engine) reportUnreleased(ctx context.Context, h runlog.Header, cause error) error {
	if cause == nil || h.Result == "" || !awscall.Rejected(cause) {
		return cause
	}
	stored, err := e.runs().Header(ctx, h.RunID)
	if err == nil && len(stackstate.UnreleasedLocks(stored.Diagnostics)) == 0 {
		stored.Diagnostics = append(stored.Diagnostics, stackstate.LockNotReleased(h.Stack, cause))
		_, err = e.runs().UpdateHeader(ctx, stored)
	}
	if err != nil {
		return errors.Join(cause, fmt.Errorf("recording that run %s still has its lock: %w", h.RunID, err))
	}
	return nil
}
