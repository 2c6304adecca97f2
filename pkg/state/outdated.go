package state

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
)

// OutdatedOutputs lists the outputs and exports that keep an earlier value, because a deploy could not resolve the new one. The value
// stays in the state for the stacks that already read it.
type OutdatedOutputs struct {
	// Deployment is the ID of the run that has found this.
	Deployment string   `json:"deployment"`
	Names      []string `json:"names"`
}

// OutdatedBy returns the ID of the deployment that could not update an output or an export, or "" if its value is current.
func (r *Record) OutdatedBy(name string) string {
	if mark := r.Extensions.Outdated.Get(); slices.Contains(mark.Names, name) {
		return mark.Deployment
	}
	return ""
}

// CurrentOutputs returns the outputs and exports that are not outdated.
func (r *Record) CurrentOutputs() map[string]any {
	if !r.Extensions.Outdated.Exists() {
		return r.Outputs
	}
	return collections.Omit(r.Outputs, r.Extensions.Outdated.Get().Names...)
}

// SetOutdated replaces the mark of the outdated outputs, and reports whether that has changed the state.
func (r *Record) SetOutdated(deployment string, names []string) bool {
	before := r.Extensions.Outdated
	r.Extensions.Outdated.SetOrClear(OutdatedOutputs{Deployment: deployment, Names: names}, len(names) > 0)
	return r.Extensions.Outdated != before
}
