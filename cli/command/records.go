package command

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"slices"

	"github.com/slipway-cdk/slipway/internal/model/stackstate"
	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// withheld is a stored record without the stack's instance id.
func withheld(record []byte) []byte {
	var head struct {
		ID string `json:"stackInstanceId"`
	}
	if json.Unmarshal(record, &head) != nil || head.ID == "" {
		return record
	}
	return bytes.ReplaceAll(record, []byte(head.ID), []byte("<withheld>"))
}

// stackOutputs reads a stack's outputs from its record. The record also holds the export names
// (docs/state-format.md#outputs-and-exports); only what the template declares as an output is returned.
func stackOutputs(ctx context.Context, files stackstate.Files, template []byte) (map[string]any, error) {
	rec, _, err := files.Load(ctx)
	if errors.Is(err, state.ErrNotFound) {
		return nil, nil // a stack whose every resource is conditioned away may have none
	}
	if err != nil {
		return nil, err
	}
	var declared struct {
		Outputs map[string]json.RawMessage
	}
	if json.Unmarshal(template, &declared) != nil {
		return rec.Outputs, nil // not JSON: better too much than nothing
	}
	outputs := map[string]any{}
	for name, v := range rec.Outputs {
		_, written := declared.Outputs[name]
		// What a loop has made is an output that the template does not spell out.
		made := rec.ExportNames != nil && !slices.Contains(rec.ExportNames, name)
		if written || made {
			outputs[name] = diff.OutputText(v)
		}
	}
	return outputs, nil
}
