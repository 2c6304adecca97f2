package plan

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/state"
)

// masked returns the path of the first value that contains "***", or "" if there is none.
func masked(v any, at []string) string {
	switch v := v.(type) {
	case string:
		if strings.Contains(v, mask) {
			return strings.Join(at, ".")
		}
	case map[string]any:
		for _, k := range slices.Sorted(maps.Keys(v)) {
			if found := masked(v[k], append(slices.Clone(at), k)); found != "" {
				return found
			}
		}
	case []any:
		for i, x := range v {
			if found := masked(x, append(slices.Clone(at), fmt.Sprint(i))); found != "" {
				return found
			}
		}
	}
	return ""
}

// MaskedPath returns the path of the first property that the state stores redacted as "***", or "" if there is none. Properties with a
// redacted value must not be sent to a provider.
func MaskedPath(properties map[string]any) string { return masked(properties, nil) }

func withheld(path string) string {
	return "the value that Properties." + path + " had is a secret and is not kept"
}

// Unrestorable returns the path of a redacted secret that would be needed to restore a resource, or "" if there is none. A nested stack
// needs no properties, because it replays its own rollback journal.
func Unrestorable(was *state.Resource) string {
	if was == nil || nestedStack(was) {
		return ""
	}
	return MaskedPath(was.Properties)
}

func nestedStack(r *state.Resource) bool {
	return r.ResourceType == "AWS::CloudFormation::Stack" && r.ProvisionedBy != "cc-api"
}
