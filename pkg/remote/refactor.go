package remote

import (
	"fmt"

	"github.com/slipway-cdk/slipway/internal/core/tasks"
	"github.com/slipway-cdk/slipway/pkg/format"
	"github.com/slipway-cdk/slipway/pkg/run/request"
)

// olderRefactor returns the task of a refactor without the fields that release 0.5.0 and earlier refuse. Such a control plane needs
// neither, because it looks only at the stacks of the request.
func olderRefactor(task *request.Task) (*request.Task, error) {
	if task == nil || len(task.Input) == 0 {
		return task, nil
	}
	var in tasks.RefactorInput
	if err := format.Unmarshal(task.Input, &in); err != nil {
		return nil, fmt.Errorf("reading the input of the refactor: %w", err)
	}
	in.Named = nil
	in.Ignored = nil
	older := *task
	var err error
	older.Input, err = format.Marshal(in)
	return &older, err
}
