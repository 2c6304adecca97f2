package admission

import (
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/controlplane/upload"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// These constants limit the number and length of the warnings and errors reported for an upload. The messages are stored with the run's
// status in one DynamoDB item, and must fit there easily.
const (
	maxFindings      = 20
	maxFindingLength = 500
)

// clipped limits the details of an uploaded assembly's own warnings, which quote its manifest.
func clipped(warnings diag.Diagnostics) diag.Diagnostics {
	return collections.Map(warnings, func(d diag.Diagnostic) diag.Diagnostic {
		d.Detail = texts.Clip(state.Printable(d.Detail), maxFindingLength)
		return d
	})
}

// checkFindings checks the CDK annotations and validation findings of a cloud assembly that was uploaded directly to S3, as the CLI does
// before its own uploads. It returns an error if any of them blocks a deploy. Otherwise it returns each stack's warnings, in the same order
// as the stacks.
func checkFindings(stacks []*assembly.Stack, o Options) ([]diag.Diagnostics, error) {
	rules := assembly.FindingRules{
		Strict: o.Strict, StrictName: `"strict" in ` + upload.OptionsFile,
		IgnoreErrors: o.IgnoreErrors, IgnoreErrorsName: `"ignoreErrors": true in ` + upload.OptionsFile,
	}
	var fatal diag.Diagnostics
	warnings := make([]diag.Diagnostics, len(stacks))
	counts := map[diag.Severity]int{}
	for i, s := range stacks {
		for _, m := range s.Messages {
			d := rules.Diagnostic(s, m)
			if m.Level == assembly.LevelInfo || counts[d.Severity] > maxFindings {
				continue
			}
			d.Stack = clip(d.Stack)
			d.Path = clip(d.Path)
			d.Summary = texts.Clip(state.Printable(d.Summary), maxFindingLength)
			if counts[d.Severity] == maxFindings {
				d = diag.Diagnostic{
					Severity: d.Severity, Code: "app_finding", Summary: "the app has more findings",
				}.WithNext("Run ", diag.Slipway("synth"), " to see all of them.")
			}
			counts[d.Severity]++
			if d.Severity == diag.Error {
				fatal = append(fatal, d)
			} else {
				warnings[i] = append(warnings[i], d)
			}
		}
	}
	return warnings, fatal.Err()
}
