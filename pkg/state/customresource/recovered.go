package customresource

import (
	"github.com/slipway-cdk/slipway/pkg/state"
)

// SetAlwaysNoEcho records the attributes that count as NoEcho even if the handler returns them without it. A migration stores a recovered
// attribute as "***". If an Update then returned it in plain text, the same value would look like a new one, and replace its readers.
func SetAlwaysNoEcho(r *state.Resource, names []string) {
	if len(names) > 0 {
		r.Extensions.AlwaysNoEcho.Set(names)
	}
}

// AlwaysNoEcho returns what SetAlwaysNoEcho has recorded. r may be nil.
func AlwaysNoEcho(r *state.Resource) (names []string) {
	if r != nil {
		names, _ = r.Extensions.AlwaysNoEcho.Read() // The readable names of a damaged list stay secret.
	}
	return names
}
