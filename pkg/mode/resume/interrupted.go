package resume

import (
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// InterruptedNotice says what the interrupted run of a stack leaves uncertain. It is for the commands that only read, and therefore don't
// recover the run.
func InterruptedNotice(h runlog.Header) diag.Text {
	return diag.Say("Run ", h.RunID, " of stack ", h.Stack.Name, " was interrupted, so the state may lack what it has created, changed or deleted. ",
		"The next command that changes the stack recovers it, and so does ", diag.Slipway("cancel", h.RunID), ".")
}
