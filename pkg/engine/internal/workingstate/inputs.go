package workingstate

import (
	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// HasInputs reports whether the stack has the parameters and the outside values of gen, and the given termination protection.
func (ws *State) HasInputs(gen state.Generation, protected bool) bool {
	gen.TerminationProtection = &protected
	gen.Masked = ws.Masked
	gen.Extensions.CrossStack = encodeCrossStack(ws.CrossStack)
	return ws.Record.TerminationProtection == protected && !ws.generationChanged(gen)
}

// HasRole reports whether the sidecar names the role. For a nil role, it reports whether the sidecar names none.
func (ws *State) HasRole(role *acting.Role) bool {
	stored := ws.Sidecar.Extensions.Role
	if role == nil || role.ARN == "" {
		return !stored.Exists()
	}
	return stored.Get() == role.ARN
}

// RecordOrigin records the role of a successful deploy, which the next save stores together with the template of gen. If always is true,
// another role or template is worth a write of its own.
func (ws *State) RecordOrigin(role *acting.Role, gen state.Generation, always bool) {
	sameTemplate := ws.Generation != nil && ws.Generation.TemplateDigest == gen.TemplateDigest
	if always && !(sameTemplate && ws.HasRole(role)) {
		ws.CleanupChanged = true
	}

	ws.Sidecar.Extensions.Role.Clear()
	if role != nil && role.ARN != "" {
		ws.Sidecar.Extensions.Role.Set(role.ARN)
	}
}
