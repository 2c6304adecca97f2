package views

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state/retention"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// TaskDocument is the --json output of a command that inspects or edits state.
type TaskDocument[R any] struct {
	Result runlog.Result `json:"result"`
	RunID  string        `json:"runId"`
	// DryRun is true for a dry run, which changes nothing.
	DryRun      bool             `json:"dryRun"`
	Report      *R               `json:"report,omitempty"`
	Error       *ErrorDocument   `json:"error,omitempty"`
	Diagnostics diag.Diagnostics `json:"diagnostics,omitempty"`
	// Simulated is true in the sandbox.
	Simulated bool `json:"simulated,omitempty"`
}

// Edits prints a command's changes to the stored state of stacks, one per line. It returns true if there are any.
func Edits(w io.Writer, r tasks.EditReport) bool {
	var among addrs.Set
	for _, e := range r.Edits {
		among.Add(addrs.StackRef{Account: e.Account, Name: e.Stack})
	}
	for _, e := range r.Edits {
		stack := among.Label(addrs.StackRef{Account: e.Account, Name: e.Stack})
		where := diag.Diagnostic{Stack: stack, LogicalID: e.LogicalID}.Where()
		if e.Path != "" {
			where = strings.TrimSuffix(stack, e.Stack) + e.Path
		}
		if e.ToPath != "" && e.ToPath != e.Path {
			e.To = e.ToPath
		}
		detail := e.Detail()
		if e.Action == tasks.Imported && len(e.Fields) > 0 {
			detail = "differs from the app in " + detail
		}
		parts := slices.DeleteFunc([]string{pad(e.Action, len(tasks.Forgotten)), where, e.Type, e.PhysicalID, detail}, func(s string) bool { return s == "" })
		fmt.Fprintln(w, Clean(strings.Join(parts, "  ")))
	}
	if len(r.Edits) == 0 {
		fmt.Fprintln(w, "There is nothing to change.")
	}
	return len(r.Edits) > 0
}

// Imports prints the resources that the import command adds to a stack's state, and returns true if there are any. If there are none, it
// prints the possible reasons.
func Imports(w io.Writer, r tasks.EditReport) bool {
	if len(r.Edits) > 0 {
		return Edits(w, r)
	}
	fmt.Fprintln(w, "No resource was imported: the stack's resources are already in its state, or were not found in AWS.")
	fmt.Fprintln(w, "Only custom names and tags are searched. Name other resources with --resource ID=VALUE.")
	return false
}

// Pruned prints the IDs of the old runs whose stored events are deleted. It returns true if there are any.
func Pruned(w io.Writer, r tasks.PruneReport) bool {
	for _, id := range r.Pruned {
		fmt.Fprintln(w, "prune  "+Clean(id))
	}
	fmt.Fprintf(w, "The events of %s are deleted, and those of %d are kept.\n", texts.Plural(len(r.Pruned), "run"), r.Kept)
	return len(r.Pruned) > 0
}

// OldRuns returns the number and total size of the old runs, uploaded templates, late responses and versions that `slipway gc` can delete.
func OldRuns(f retention.Found) string {
	kinds := []string{texts.Plural(len(f.Runs), "run"), texts.Plural(len(f.Templates), "uploaded template")}
	if len(f.Responses) > 0 {
		kinds = append(kinds, texts.Plural(len(f.Responses), "custom resource response"))
	}
	if len(f.Versions) > 0 {
		kinds = append(kinds, texts.Plural(len(f.Versions), "version file"))
	}

	last := len(kinds) - 1
	return strings.Join(kinds[:last], ", ") + " and " + kinds[last] + ", " + size(f.Bytes)
}
