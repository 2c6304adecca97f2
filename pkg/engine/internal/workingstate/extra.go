package workingstate

import (
	"encoding/json"
	"maps"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
)

// setCleanupField stores a value in a field of the sidecar that earlier releases keep and ignore, or removes the field if the value is
// empty. The value must consist of types that JSON can encode.
func (ws *State) setCleanupField(key string, value any, empty bool) {
	ws.CleanupChanged = true
	if empty {
		ws.Sidecar.Extra = maps.Clone(ws.Sidecar.Extra)
		delete(ws.Sidecar.Extra, key)
		return
	}

	encoded, _ := json.Marshal(value)
	ws.Sidecar.Extra = collections.Merge(ws.Sidecar.Extra, map[string]json.RawMessage{key: encoded})
}
