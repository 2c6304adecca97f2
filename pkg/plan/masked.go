package plan

import (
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
