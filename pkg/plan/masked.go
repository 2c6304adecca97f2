package plan

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/state"
)

// masked returns the path of the first value that is recorded as "***", "" when there is none.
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

// MaskedPath is the path of the first of a record's properties whose value is not kept but stands as "***", "" when
// there is none: such a record can't be sent to anybody.
func MaskedPath(properties map[string]any) string { return masked(properties, nil) }

func withheld(path string) string {
	return "the value that Properties." + path + " had is a secret and is not kept"
}

// Unrestorable is the path of a secret that restoring a resource would have to send, "" for none. A nested stack is sent nothing: it
// replays its own journal.
func Unrestorable(was *state.Resource) string {
	if was == nil || nestedStack(was) {
		return ""
	}
	return MaskedPath(was.Properties)
}

func nestedStack(r *state.Resource) bool {
	return r.ResourceType == "AWS::CloudFormation::Stack" && r.ProvisionedBy != "cc-api"
}
