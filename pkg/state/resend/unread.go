package resend

import (
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// credentialWords are parts of the names of fields that hold a credential, or make AWS generate one.
var credentialWords = []string{"password", "passphrase", "secret", "token", "credential"}

// Unread returns the sorted properties of a resource that a read has not returned in full, and that an update can send again. It leaves
// out credentials, which may have been rotated since. t may be nil.
func Unread(t *schema.Type, r *state.Resource, live map[string]any) []string {
	if t == nil || (t.Provisionable && !t.Updatable) {
		return nil
	}

	return slices.DeleteFunc(slices.Sorted(maps.Keys(r.Properties)), func(name string) bool {
		_, read := live[name]
		sendable := !resourcetype.ActsWhenSent(r.ResourceType, name) && resourcetype.Of(r.ResourceType).ReplacedWhen(name) == 0
		visit := func(path []string, leaf any) {
			read = read && !t.IsWriteOnly(path)
			sendable = sendable && t.Replacement(path) == schema.ReplaceNever && !isCredential(path, leaf)
		}

		visit([]string{name}, nil) // An empty object or list has no leaves.
		jsonvalue.Walk(r.Properties[name], []string{name}, visit)
		return read || !sendable
	})
}

func isCredential(path []string, value any) bool {
	name := strings.ToLower(strings.Join(path, "."))
	named := slices.ContainsFunc(credentialWords, func(word string) bool { return strings.Contains(name, word) })
	return named || value == secret.Mask || secret.HasReference(value)
}
