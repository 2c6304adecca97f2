package planner

import (
	"github.com/slipway-cdk/slipway/pkg/intrinsic"
	"github.com/slipway-cdk/slipway/pkg/run/internal/secrets"
)

// Wanted is what the template of a planned stack says of its resources, and where that is secret.
type Wanted struct {
	// Properties are resolved, by logical ID. At Marks they may be in clear.
	Properties map[string]map[string]any
	Marks      map[string][]intrinsic.Mark
	// Places is nil where the template could not be compared.
	Places *secrets.Places
}

// Wanted is known of the plans that All has made.
func (p *Stack) Wanted() Wanted {
	return Wanted{Properties: p.desired, Marks: p.marks, Places: p.places}
}
