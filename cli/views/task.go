package views

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/tasks"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// TaskDocument is what --json prints of a command that works on records.
type TaskDocument[R any] struct {
	Result runlog.Result `json:"result"`
	RunID  string        `json:"runId"`
	// DryRun: nothing was changed.
	DryRun      bool             `json:"dryRun"`
	Report      *R               `json:"report,omitempty"`
	Error       *ErrorDocument   `json:"error,omitempty"`
	Diagnostics diag.Diagnostics `json:"diagnostics,omitempty"`
}

// Edits lists changes of records, and reports whether there are any.
func Edits(w io.Writer, r tasks.EditReport) bool {
	for _, e := range r.Edits {
		where := diag.Diagnostic{Stack: e.Stack, LogicalID: e.LogicalID}.Where()
		parts := slices.DeleteFunc([]string{pad(e.Action, len(tasks.Forgotten)), where, e.Type, e.PhysicalID, e.Detail()}, func(s string) bool { return s == "" })
		fmt.Fprintln(w, Clean(strings.Join(parts, "  ")))
	}
	if len(r.Edits) == 0 {
		fmt.Fprintln(w, "There is nothing to change.")
	}
	return len(r.Edits) > 0
}
