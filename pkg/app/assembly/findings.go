package assembly

import (
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// This file decides which of an app's annotations and validation findings stop a deploy. It is used both by the command line and for
// deploys that start when an assembly is uploaded to an inbox (an S3 prefix).

// FindingRules are the user's settings that decide which CDK annotations and validation findings stop a deploy. Strict makes warnings stop it, and
// IgnoreErrors lets it continue despite errors. StrictName and IgnoreErrorsName are what messages call these two settings.
type FindingRules struct {
	Strict, IgnoreErrors         bool
	StrictName, IgnoreErrorsName string
}

// Diagnostic converts a CDK annotation or validation finding of a stack to a diagnostic. The result is an error if the message stops the
// deploy, and a warning otherwise.
func (r FindingRules) Diagnostic(s *Stack, m Message) diag.Diagnostic {
	d := diag.Diagnostic{Severity: diag.Warning, Code: "app_finding", Summary: m.Text, Stack: s.Name, Path: m.Path}
	switch {
	case m.Level == LevelError && !r.IgnoreErrors:
		d.Severity = diag.Error
		d.Next = "Correct the construct, or pass " + r.IgnoreErrorsName + " to continue."
	case m.Level == LevelWarning && r.Strict:
		d.Severity = diag.Error
		d.Next = "Correct the construct, or leave out " + r.StrictName + "."
	}
	return d
}
