package operation

import (
	"bytes"
	"encoding/json"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/format"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/secret"
)

// formerValues returns the live values of the properties that an update is about to add, as a JSON object, or nil if there are none.
// The previous template says nothing about them, so a rollback could otherwise only guess.
//
// It keeps numbers, booleans and the settings that are provider.KeptWhenRemoved. Other values may be large or secret, and a rollback
// removes them.
func formerValues(req provider.Request, live provider.Snapshot) json.RawMessage {
	if req.Repeat || req.Undoing {
		return nil // In a repeated update, the live values may be the new ones already.
	}
	former := map[string]json.RawMessage{}
	for name, added := range req.Properties {
		if req.Previous[name] != nil || slices.Contains(live.Unread, name) {
			continue
		}
		value, err := format.Marshal(live.Properties[name])
		if err != nil || len(value) == 0 || bytes.Contains(value, []byte(secret.Mask)) {
			continue
		}
		if isNumberOrBoolean(value) || provider.KeptWhenRemoved(req.Type, name, added) {
			former[name] = value
		}
	}
	encoded, err := format.Marshal(former)
	if err != nil || len(former) == 0 {
		return nil
	}
	return encoded
}

func isNumberOrBoolean(value json.RawMessage) bool {
	return !bytes.ContainsAny(value[:1], `"{[n`)
}
