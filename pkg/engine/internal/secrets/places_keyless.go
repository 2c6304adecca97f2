package secrets

import (
	"strings"

	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// NoDigest takes the place of every digest in a diff whose role may not use the key. It says nothing about the value, so two of them are
// never equal. It is never stored, because only an engine that stores nothing returns secret.ErrKeyDenied.
const NoDigest = "unknown"

// AdviceWithoutKey is the advice for what a diff can't check without the key.
const AdviceWithoutKey = "Check this with the role that deploys. Don't give the key to the jobs of pull requests."

// Uncompared returns the value of a place that Unchanged could not compare for lack of the key. The comparison then shows that the place
// may change. ok is false for every other place.
func (pl *Places) Uncompared(id string, m intrinsic.Mark) (value intrinsic.Unknown, ok bool) {
	if !pl.uncompared[PlaceKey(id, m.Path)] {
		return value, false
	}
	for _, name := range m.Secrets {
		if !strings.Contains(name, ":") { // A secret of another stack has a prefix already.
			name = secretPrefix + name
		}
		value.Refs = append(value.Refs, name)
	}
	return value, true
}
