package remote

import (
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
)

// olderRefactor returns the task of a refactor without the fields that an earlier control plane refuses. Release 0.5.0 needs no stacks to
// be named or ignored, because it looks only at those of the request. Without Write, the caller derives the entries from the moves.
func olderRefactor(task *request.Task, protocol int) (*request.Task, error) {
	if task == nil || len(task.Input) == 0 {
		return task, nil
	}
	var in tasks.RefactorInput
	if err := format.Unmarshal(task.Input, &in); err != nil {
		return nil, fmt.Errorf("reading the input of the refactor: %w", err)
	}
	if len(in.Entries) > 0 {
		return nil, diag.Diagnostics{{
			Severity: diag.Error, Code: "control_plane_outdated", Summary: "this control plane can't move a whole construct or stack",
			Next: "Upgrade it with `slipway bootstrap`, or name each resource with --move.",
		}}
	}
	in.Below = nil
	in.Preview = ""
	in.Write = false
	in.File = nil
	if protocol < descriptor.NamedExecutions {
		in.Named = nil
		in.Ignored = nil
	}
	older := *task
	var err error
	older.Input, err = format.Marshal(in)
	return &older, err
}
