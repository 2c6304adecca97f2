package request

import (
	"encoding/json"
)

// Task is the request of a state command, such as drift, import or an edit of the state.
type Task struct {
	// Input is the command's own input. It is stored unchanged.
	Input json.RawMessage `json:"input,omitempty"`
	// Templates is true if the request includes the stacks' templates and parameters, as that of a deploy does.
	Templates bool `json:"templates,omitempty"`
	// DryRun takes no lock and saves nothing.
	DryRun bool `json:"dryRun,omitempty"`
	// Seen is the TaskReport.Seen of an earlier dry run. The task refuses a stack whose state has changed since.
	Seen map[string]string `json:"seen,omitempty"`
}

// TaskReport is the result that a task returns to its caller.
type TaskReport struct {
	// Body is the command's own report.
	Body json.RawMessage `json:"body,omitempty"`
	// Seen has the ETag of each state as the task first read it, by "account/region/stack". It is "" for a stack that had no state.
	Seen map[string]string `json:"seen,omitempty"`
}
