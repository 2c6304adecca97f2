package request

import (
	"encoding/json"
)

// Task is what a run is asked for whose command works on the records of stacks: drift, an import, an edit.
type Task struct {
	// Input is the command's own. It is stored as it is.
	Input json.RawMessage `json:"input,omitempty"`
	// Templates: the templates and parameters of the stacks come along, as for a deploy.
	Templates bool `json:"templates,omitempty"`
	// DryRun takes no lock and saves nothing.
	DryRun bool `json:"dryRun,omitempty"`
	// Seen is that of the report of a dry run: a stack whose state has changed since is refused.
	Seen map[string]string `json:"seen,omitempty"`
}

// TaskReport is what a task tells its caller.
type TaskReport struct {
	// Body is the command's own.
	Body json.RawMessage `json:"body,omitempty"`
	// Seen are the ETags of the records as the task has first read them, by "account/region/stack"; "" where there was none.
	Seen map[string]string `json:"seen,omitempty"`
}
