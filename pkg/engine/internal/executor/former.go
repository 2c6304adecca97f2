package executor

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// formerValues returns the live values of the properties that an update is about to add, as a JSON object, or nil if there are none.
// The previous template says nothing about them, so a rollback could otherwise only guess.
//
// It keeps numbers, booleans and the settings that a removal keeps or resets (resourcetype.Removal). Other values may be large or secret,
// and a rollback removes them.
func formerValues(req provider.Request, live provider.Snapshot) json.RawMessage {
	if req.Repeat || req.Undoing {
		return nil // In a repeated update, the live values may be the new ones already.
	}
	former := map[string]json.RawMessage{}
	keep := func(name string, live any, always bool) {
		value, err := format.Marshal(live)
		if err == nil && len(value) > 0 && !bytes.Contains(value, []byte(secret.Mask)) && (always || isNumberOrBoolean(value)) {
			former[name] = value
		}
	}
	for name, added := range req.Properties {
		if req.Previous[name] == nil && !slices.Contains(live.Unread, name) {
			isSetting := provider.KeptWhenRemoved(req.Type, name, added) || resourcetype.Of(req.Type).Reset(name) != nil
			keep(name, live.Properties[name], isSetting)
		}
	}
	// These are the settings inside properties that a rollback would remove from the template, and that would then keep their new
	// values or be reset.
	for _, setting := range provider.RemovedSettings(req.Type, provider.RouteSDK, req.Properties, req.Previous) {
		value, _ := jsonvalue.Field(live.Properties, strings.Split(setting.Path, ".")...)
		if value != nil && strings.Contains(setting.Path, ".") {
			keep(setting.Path, value, true)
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
