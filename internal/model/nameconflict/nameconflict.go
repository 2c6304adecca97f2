// Package nameconflict words and recognizes the refusal of a resource whose custom name an older resource of the stack still has. The
// changes of such a deploy are known, so a diff shows them before it fails.
package nameconflict

import (
	"strings"

	"github.com/slipway-cdk/slipway/pkg/diag"
)

const reason = " can't be created while the old one has the same "

// Reason says why a resource of a type can't be created. property is the one that has the custom name.
func Reason(typeName, property string) string { return "a new " + typeName + reason + property }

// Is reports whether the detail of a diagnostic has a Reason.
func Is(d diag.Diagnostic) bool { return strings.Contains(d.Detail, reason) }

// WithSeverity returns the diagnostics, of which those about a conflict have the given severity.
func WithSeverity(list diag.Diagnostics, severity diag.Severity) (changed diag.Diagnostics) {
	for _, d := range list {
		if Is(d) {
			d.Severity = severity
		}
		changed = append(changed, d)
	}
	return changed
}
