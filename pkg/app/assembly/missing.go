package assembly

import (
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
)

// These constants limit how much of the missing context an error names, because an uploaded assembly is not trusted.
const (
	namedKeys    = 20
	maxKeyLength = 500
)

// CheckContext returns diag.Diagnostics if the app still needed context lookups when it wrote the assembly. The templates of such an
// assembly contain dummy values, so it must not be deployed.
func (a *Assembly) CheckContext() error {
	if len(a.Missing) == 0 {
		return nil
	}
	keys := collections.SortUnique(collections.Map(a.Missing, func(m MissingContext) string { return texts.Clip(m.Key, maxKeyLength) }))
	summary := "the cloud assembly is not complete"
	if a.files.fsys == nil { // Otherwise the directory is made up.
		summary += ": " + a.Dir
	}
	return diag.Diagnostics{{
		Severity: diag.Error,
		Code:     "context_missing",
		Summary:  summary,
		Detail:   "the app was still missing context when it was synthesized: " + texts.FirstFew(keys, namedKeys),
	}}.WithNext("Synthesize it from the app with ", diag.Slipway("synth"), ", which looks the context up, and commit cdk.context.json.")
}
