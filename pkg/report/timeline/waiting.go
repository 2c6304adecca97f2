package timeline

import "github.com/slipway-cdk/slipway/pkg/store/runlog"

// WaitingRun chooses which run to show when explaining what the deployment h is waiting for. A deployment is a run over several stacks, and
// it has a child run for each stack. The result is h or one of its child runs. The child runs are taken from others, and any unrelated runs
// in that list are ignored.
//
// A run that waits for an approval takes priority, because somebody has to act. If no run is waiting, the result is h.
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
