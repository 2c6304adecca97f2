package workingstate

import (
	"maps"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// A rollback returns to a replaced resource without a request. State.Masked therefore keeps the digests and the sealed attributes of the
// old resource until a deploy succeeds. Without them, the next deploy would take each of its NoEcho values for a change.

// replacedPrefix begins the keys of replaced resources in State.Masked. No logical ID has a colon.
const replacedPrefix = ":replaced:"

func replacedKey(id string, old *state.Resource) string {
	return replacedPrefix + id + ":" + runstore.Digest(old.PhysicalID)
}

// keepReplacedSecrets is called before a replacement overwrites the digests of the old resource.
func (ws *State) keepReplacedSecrets(id string, old *state.Resource) {
	ws.moveDigests(id, replacedKey(id, old))
}

// restoreReplacedSecrets is called after a rollback has returned to old, which may be nil.
func (ws *State) restoreReplacedSecrets(id string, old *state.Resource) {
	if old != nil {
		ws.moveDigests(replacedKey(id, old), id)
	}
}

// DropReplacedSecrets removes what only a rollback would need. An old resource that awaits its delete keeps its secrets.
func (ws *State) DropReplacedSecrets() {
	pending := map[string]bool{}
	for _, old := range ws.Cleanup {
		pending[replacedKey(old.LogicalID, old.Resource)] = !old.Retained
	}

	maps.DeleteFunc(ws.Masked, isEarlier)
	maps.DeleteFunc(ws.Masked, func(key, _ string) bool {
		owner, _, _ := strings.Cut(key, ".")
		return strings.HasPrefix(key, replacedPrefix) && !pending[owner]
	})
}

func (ws *State) moveDigests(from, to string) {
	digests := SecretsIn(ws.Masked, from)
	ws.SetDigests(from, nil)
	ws.SetDigests(to, digests)
}
