package workingstate

import (
	"maps"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// The rollback journal has "***" for the secrets of the entries that it returns to. State.Masked therefore keeps the digests and the sealed
// values that a resource had before each run, until the journal is deleted or a deploy succeeds.

const (
	// earlierPrefix begins their keys, which go on with the run's series name, a colon and the logical ID. No logical ID has a colon.
	earlierPrefix = ":earlier:"
	// unsavedPrefix takes the place of the prefix and the run until the state is saved.
	unsavedPrefix = earlierPrefix + ":"
	// earlierMark is a path that each of them has, so that the values of a run never pass for those before it, even if there were none.
	earlierMark = "~earlier"
)

func earlierPrefixOf(runID string) string { return earlierPrefix + seriesOf(runID) + ":" }

// SecretsIn returns what the digests of a stack have about one resource.
func SecretsIn(masked map[string]string, id string) plan.Secrets {
	secrets := plan.Secrets{}
	for key, digest := range masked {
		if path, found := strings.CutPrefix(key, id+"."); found {
			secrets[path] = digest
		}
	}
	return secrets
}

// SecretsOf returns what the sidecar has about an entry of the state or of the cleanup list. It returns nil if r is nil or has no secrets.
func (ws *State) SecretsOf(id string, r *state.Resource) plan.Secrets {
	switch {
	case plan.Unrestorable(r) == "":
		return nil
	case r == ws.Record.Resources[id]:
		return SecretsIn(ws.Masked, id)
	}
	return SecretsIn(ws.Masked, replacedKey(id, r))
}

// keepEarlierSecrets is called before the result of an operation changes the digests of its resource.
func (ws *State) keepEarlierSecrets(op runlog.Op) {
	role := op.Role()
	removesForGood := op.Action == plan.ActionDelete && !op.Role().First
	if role.Undo || role.Old || removesForGood || !strings.Contains(op.Before.String(), secret.Mask) {
		return
	}

	key := unsavedPrefix + op.LogicalID
	if _, kept := ws.Masked[key+"."+earlierMark]; !kept {
		earlier := SecretsIn(ws.Masked, op.LogicalID)
		earlier[earlierMark] = ""
		ws.SetDigests(key, earlier)
	}
}

// storeEarlierSecrets assigns what keepEarlierSecrets has kept to the run that saves the state. The run's first save of a resource counts.
func (ws *State) storeEarlierSecrets(runID string) {
	prefix := earlierPrefixOf(runID)
	assigned := map[string]string{}
	for key, digest := range ws.Masked {
		rest, unsaved := strings.CutPrefix(key, unsavedPrefix)
		if !unsaved {
			continue
		}

		id, _, _ := strings.Cut(rest, ".")
		if _, stored := ws.Masked[prefix+id+"."+earlierMark]; !stored {
			assigned[prefix+rest] = digest
		}
		delete(ws.Masked, key)
	}
	maps.Copy(ws.Masked, assigned)
}

// DropSecretsOfOtherRuns removes the values from before other runs. It is for a nested stack without a journal, whose parent may still roll
// the run back.
func (ws *State) DropSecretsOfOtherRuns(runID string) {
	own := earlierPrefixOf(runID)
	maps.DeleteFunc(ws.Masked, func(key, digest string) bool {
		return isEarlier(key, digest) && !strings.HasPrefix(key, own) && !strings.HasPrefix(key, unsavedPrefix)
	})
}

func isEarlier(key, _ string) bool { return strings.HasPrefix(key, earlierPrefix) }

// Restorable reports whether the secrets that the sidecar has about an entry are enough to return to it.
type Restorable func(was *state.Resource, earlier plan.Secrets) (bool, error)

// secretsForReplay returns plan.ReplayInput.Secrets.
func (ws *State) secretsForReplay(journal *state.Journal, restorable Restorable) (map[*state.Resource]plan.Secrets, error) {
	all := map[*state.Resource]plan.Secrets{}
	for _, seg := range journal.Segments {
		for was, id := range earlierEntries(seg) {
			earlier := SecretsIn(ws.Masked, earlierPrefixOf(seg.RunID)+id)
			if was == nil || (plan.Unrestorable(was) == "" && earlier[plan.SealedAttributes] == "") {
				continue
			}

			// The failed deploy may be the first that has sealed the values. Those that it has not changed have their earlier digests.
			if sealed := ws.Masked[id+"."+plan.SealedValues]; earlier[plan.SealedValues] == "" && sealed != "" {
				earlier[plan.SealedValues] = sealed
			}

			complete, err := restorable(was, earlier)
			if err != nil {
				return nil, err
			}
			if complete {
				all[was] = earlier
			}

			if current := Entry(ws.Persisted, id); current != nil {
				all[current] = SecretsIn(ws.Masked, id)
			}
		}
	}
	return all, nil
}

// sameSecrets returns plan.ReplayInput.SameSecrets.
func (ws *State) sameSecrets(journal *state.Journal) map[*state.Resource]bool {
	same := map[*state.Resource]bool{}
	for _, seg := range journal.Segments {
		for was, id := range earlierEntries(seg) {
			if plan.Unrestorable(was) == "" {
				continue
			}

			earlier := SecretsIn(ws.Masked, earlierPrefixOf(seg.RunID)+id)
			_, kept := earlier[earlierMark]
			same[was] = kept && maps.Equal(earlier.Places(), SecretsIn(ws.Masked, id).Places())
		}
	}
	return same
}

// earlierEntries returns the logical IDs of the entries from which a segment's operations have started.
func earlierEntries(seg state.Segment) map[*state.Resource]string {
	ids := map[*state.Resource]string{}
	for _, op := range seg.Operations {
		ids[op.PreviousState] = op.LogicalID
	}
	for _, op := range seg.FailedOperations {
		ids[op.PreviousState] = op.LogicalID
	}
	return ids
}
