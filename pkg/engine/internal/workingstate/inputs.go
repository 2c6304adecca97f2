package workingstate

import (
	"bytes"
	"encoding/json"

	"github.com/slipway-cdk/slipway/pkg/engine/acting"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// roleKey is the key of the sidecar that has the ARN of the role of the last successful deploy. Earlier releases preserve it.
const roleKey = "role"

// HasInputs reports whether the stack has the parameters and the outside values of gen, and the given termination protection.
func (ws *State) HasInputs(gen state.Generation, protected bool) bool {
	gen.TerminationProtection = &protected
	gen.Masked = ws.Masked
	gen.Extra = ws.withCrossStack(gen.Extra)
	return ws.Record.TerminationProtection == protected && !ws.generationChanged(gen)
}

// HasRole reports whether the sidecar names the role. For a nil role, it reports whether the sidecar names none.
func (ws *State) HasRole(role *acting.Role) bool {
	return bytes.Equal(ws.Sidecar.Extra[roleKey], encodeRole(role))
}

// RecordOrigin records the role of a successful deploy, which the next save stores together with the template of gen. If always is true,
// another role or template is worth a write of its own.
func (ws *State) RecordOrigin(role *acting.Role, gen state.Generation, always bool) {
	sameTemplate := ws.Generation != nil && ws.Generation.TemplateDigest == gen.TemplateDigest
	if always && !(sameTemplate && ws.HasRole(role)) {
		ws.CleanupChanged = true
	}
	if ws.HasRole(role) {
		return
	}
	ws.Sidecar.Extra = collections.Merge(ws.Sidecar.Extra, map[string]json.RawMessage{roleKey: encodeRole(role)})
	if ws.Sidecar.Extra[roleKey] == nil {
		delete(ws.Sidecar.Extra, roleKey)
	}
}

func encodeRole(role *acting.Role) json.RawMessage {
	if role == nil || role.ARN == "" {
		return nil
	}
	body, _ := json.Marshal(role.ARN) // Encoding a string can't fail.
	return body
}
