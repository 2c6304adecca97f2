package state

import (
	"encoding/json"
	"fmt"
	"strconv"
)

// Superseded is the old resource of a replacement that has not been deleted yet, in the form in which cdkd stores it. The sidecar has
// Slipway's own list, which cdkd does not read.
type Superseded struct {
	LogicalID string
	Resource  *Resource
	Extra     map[string]json.RawMessage
}

type supersededJSON struct {
	LogicalID string    `json:"logicalId"`
	State     *Resource `json:"state"`
}

// HeldKey marks a superseded access key that cdkd's rollback has kept, because a reader may still have its secret.
const HeldKey = "heldForCredentialReaders"

// Superseded returns the entry from which cdkd learns of an old resource. cdkd deletes it only once no importing stack names it.
func (v OldHalf) Superseded() Superseded {
	return Superseded{LogicalID: v.LogicalID, Resource: v.Resource, Extra: map[string]json.RawMessage{
		"supersededAt": json.RawMessage(strconv.FormatInt(v.Since, 10)), "heldForConsumers": json.RawMessage("true"),
	}}
}

// IsHeld reports whether only a destroy may delete the resource.
func (s Superseded) IsHeld() bool { return s.Extra[HeldKey] != nil }

// MarshalJSON implements json.Marshaler.
func (s Superseded) MarshalJSON() ([]byte, error) {
	if s.Resource == nil {
		return nil, fmt.Errorf("the superseded resource %s has no entry", s.LogicalID)
	}
	return withExtra(supersededJSON{LogicalID: s.LogicalID, State: s.Resource}, s.Extra)
}
