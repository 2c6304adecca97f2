package typesource

import (
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
)

// action matches a well-formed IAM action. Some schemas list actions with wildcards, without a service prefix, or with the service in
// upper case.
var action = lazy.Regexp(`^[a-z0-9-]+:[A-Za-z0-9]+$`)

// Permissions returns the IAM actions of each type's handlers, separated by spaces. It leaves out the list handler, because no operation
// on a resource lists the other resources.
func (s *Sources) Permissions() map[string][]byte {
	out := map[string][]byte{}
	for name, t := range s.registry.types {
		var actions []string
		for handler, h := range t.Handlers {
			if handler == "list" {
				continue
			}
			for _, p := range h.Permissions {
				service, operation, _ := strings.Cut(strings.TrimSpace(p), ":")
				if p = strings.ToLower(service) + ":" + operation; action().MatchString(p) {
					actions = append(actions, p)
				}
			}
		}
		if actions = collections.SortUnique(actions); len(actions) > 0 {
			out[name] = []byte(strings.Join(actions, " "))
		}
	}
	return out
}
