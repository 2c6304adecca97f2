package timeline

import "github.com/slipway-cdk/slipway/pkg/runlog"

// WaitingRun chooses the waiting run to display for the deployment h. The candidates are h itself and the runs of its stacks. A run that
// waits for an approval takes priority, because somebody has to act. If no run is waiting, the result is h. The slice "others" may include
// runs of unrelated deployments.
func WaitingRun(h runlog.Header, others []runlog.Header) runlog.Header {
	found := h
	if h.Status != runlog.StatusOpen {
		return found
	}
	for _, other := range others {
		if other.Root != h.RunID || other.Waiting == nil || other.Status == runlog.StatusSettling {
			continue
		}
		if other.Waiting.Kind() == runlog.ForApproval {
			return other
		}
		if found.Waiting == nil {
			found = other
		}
	}
	return found
}
