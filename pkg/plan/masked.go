package plan

import (
	"maps"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// MaskedPath returns the path of the first property that the state stores redacted as "***", or "" if there is none. Properties with a
// redacted value must not be sent to a provider.
func MaskedPath(properties map[string]any) string {
	first := ""
	jsonvalue.Walk(properties, nil, func(path []string, leaf any) {
		if first == "" && jsonvalue.Contains(leaf, mask) {
			first = strings.Join(path, ".")
		}
	})
	return first
}

func redactedReason(path string) string {
	return "the value that Properties." + path + " had is a secret and is not kept"
}

// Unrestorable returns the path of a property that prevents restoring a resource from its state, or "" if there is none. Such a property is
// a secret that the state stores only as "***". The result is always "" for a nested stack, which is restored from its own rollback
// journal.
func Unrestorable(was *state.Resource) string {
	if was == nil || nestedStack(was) {
		return ""
	}
	return MaskedPath(was.Properties)
}

func nestedStack(r *state.Resource) bool {
	return resourcetype.IsStack(r.ResourceType) && r.ProvisionedBy != "cc-api"
}

// Secrets is what the sidecar has about the secrets of one resource: the digest of each secret property by its path, the digests of secret
// attributes, whose paths begin with "@", and SealedValues.
type Secrets map[string]string

// SealedValues is the path under which Secrets has the encrypted values of the properties. The path of a property can't begin like it,
// because a "~" is escaped there.
const SealedValues = "~values"

// SealedAttributes is the path under which Secrets has the encrypted attributes of a custom resource.
const SealedAttributes = "@"

// Places returns the digests of the properties.
func (s Secrets) Places() map[string]string {
	places := maps.Clone(s)
	maps.DeleteFunc(places, func(path, _ string) bool {
		isEscaped := strings.HasPrefix(path, "~0") || strings.HasPrefix(path, "~1")
		return strings.HasPrefix(path, "@") || (strings.HasPrefix(path, "~") && !isEscaped)
	})
	return places
}

// lostSecret returns the path of a secret that a rollback to was needs and does not have, or "". needed is the part of was that it sends.
func (r *replay) lostSecret(was, needed *state.Resource) string {
	if r.in.Secrets[was] != nil {
		return ""
	}
	return Unrestorable(needed)
}

// restoresSecret reports whether a secret has changed since the entry was, and the rollback has its earlier value.
func (r *replay) restoresSecret(was, current *state.Resource) bool {
	earlier := r.in.Secrets[was]
	return earlier != nil && !maps.Equal(earlier.Places(), r.in.Secrets[current].Places())
}

// mayKeepSecret reports whether a secret may have changed since the entry was, and the rollback lacks its earlier value.
func (r *replay) mayKeepSecret(was *state.Resource) bool {
	return r.lostSecret(was, was) != "" && !r.in.SameSecrets[was]
}

// keepSecret plans the revert of an update that may have changed nothing but a secret, whose earlier value is unknown. The change is not
// Irreversible, because the rest of the rollback ends as usual, and the operation itself reports what it has not restored.
func (r *replay) keepSecret(segment int, undone Undone, policy string) {
	undone.Action = ActionRecord
	undone.KeepsSecret = true
	r.planRevert(segment, undone, policy, oldExists, "")
	r.now[undone.LogicalID] = undone.Before

	r.out.Entries = append(r.out.Entries, Entry{
		Segment: segment, LogicalID: undone.LogicalID, Type: undone.Type, Fate: EntryLost,
		Reason: "if the deploy has changed the secret in " + Unrestorable(undone.Before) + ", the resource keeps the new value",
	})
}
