package planner

import (
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// Wanted has the desired properties of a planned stack's resources, and the locations of the secrets in them.
type Wanted struct {
	// Properties are the resolved properties, by logical ID. They may contain plaintext secrets at the paths in Marks.
	Properties map[string]map[string]any
	Marks      map[string][]intrinsic.Mark
	// Places is nil if the template could not be compared.
	Places *secrets.Places
	// Concealment is the edit of the state from which the comparison has started, or nil.
	Concealment *secrets.Concealment
}

// Wanted returns the desired properties. They are set only in plans that All has made.
func (p *Stack) Wanted() Wanted {
	return Wanted{Properties: p.desired, Marks: p.marks, Places: p.places, Concealment: p.file.Concealment}
}
