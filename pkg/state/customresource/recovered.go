package customresource

import (
	"encoding/json"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/state"
)

const alwaysNoEchoField = "slipwayNoEcho"

// SetAlwaysNoEcho records the attributes that count as NoEcho even if the handler returns them without it. A migration stores a recovered
// attribute as "***". If an Update then returned it in plain text, the same value would look like a new one, and replace its readers.
func SetAlwaysNoEcho(r *state.Resource, names []string) {
	if len(names) > 0 {
		raw, _ := json.Marshal(names) // strings can always be encoded
		r.Extra = collections.Merge(r.Extra, map[string]json.RawMessage{alwaysNoEchoField: raw})
	}
}

// AlwaysNoEcho returns what SetAlwaysNoEcho has recorded. r may be nil.
func AlwaysNoEcho(r *state.Resource) (names []string) {
	if r != nil && r.Extra[alwaysNoEchoField] != nil {
		_ = json.Unmarshal(r.Extra[alwaysNoEchoField], &names) // Any other value counts as none.
	}
	return names
}
