package command

import (
	"bytes"
	"encoding/json"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// redactInstanceID returns a state file in which every occurrence of its "stackInstanceId" value is replaced with "<withheld>".
func redactInstanceID(record []byte) []byte {
	var head struct {
		ID string `json:"stackInstanceId"`
	}
	if json.Unmarshal(record, &head) != nil || head.ID == "" {
		return record
	}
	return bytes.ReplaceAll(record, []byte(head.ID), []byte("<withheld>"))
}

// stackOutputs returns the outputs in a stack's state. The state also stores each exported value a second time, under its export name
// (docs/maintainers/state-format.md#outputs-and-exports). stackOutputs omits those copies.
func stackOutputs(rec *state.Record, template []byte) map[string]any {
	var declared struct {
		Outputs map[string]json.RawMessage
	}
	if json.Unmarshal(template, &declared) != nil {
		return rec.CurrentOutputs() // The template is not JSON, so the outputs can't be filtered.
	}
	outputs := map[string]any{}
	for name, v := range rec.CurrentOutputs() {
		_, written := declared.Outputs[name]
		// Keep the outputs that the template declares by name. An output that Fn::ForEach generates is not declared by name, so also keep
		// every name that the state does not list as an export name.
		made := rec.ExportNames != nil && !slices.Contains(rec.ExportNames, name)
		if written || made {
			outputs[name] = diff.OutputText(v)
		}
	}
	return outputs
}
