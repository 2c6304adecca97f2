package fakeplane

import (
	"context"
	"strings"
)

// Stop aborts an execution of the run state machine, as StopExecution does. No event starts the recovery of its run, so the janitor's
// sweep or the stack's next run has to find it.
func (p *Plane) Stop(ctx context.Context, name string) error {
	_, err := p.executor.Stop(ctx, strings.Replace(RunMachine, ":stateMachine:", ":execution:", 1)+":"+name, "", "")
	return err
}
