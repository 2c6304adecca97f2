// Package permissions lists, by resource type, the IAM actions that the deploying role needs. They are the actions that the SDK
// providers call, and those that AWS lists for Cloud Control's handlers. Package grants checks whether policies allow them.
package permissions

import (
	_ "embed"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/slipway-cdk/slipway/internal/model/resourcetype"
	"github.com/slipway-cdk/slipway/internal/util/archive"
	"github.com/slipway-cdk/slipway/internal/util/lazy"
)

// Need is an action that a resource needs.
type Need struct {
	Action string // "sqs:CreateQueue"
	// Elsewhere is true if the action applies to something other than the resource itself.
	Elsewhere bool
}

// directFile joins the files actions.txt of the providers' packages, so that this package need not import the providers. A test regenerates
// it, and another one compares it with the calls in the providers' source. pkg/provider/direct/README.md describes the format.
//
//go:embed direct.txt
var directFile string

// direct returns the actions of the SDK providers, with spaces between them, by type and key. A key is "" for the actions that every resource
// needs, the path of a property, or one of the constants below. "~" precedes an action that is not on the resource's own ARN.
var direct = sync.OnceValue(func() map[string]map[string]string {
	all := map[string]map[string]string{}
	var current map[string]string
	for line := range strings.Lines(directFile) {
		switch key, actions, _ := strings.Cut(strings.TrimSpace(line), ": "); {
		case key == "" || key[0] == '#':
		case line[0] != ' ':
			current = map[string]string{}
			all[key] = current
		case key == "always":
			current[""] += " " + actions
		default:
			current[key] += " " + actions
		}
	}
	return all
})

// seldom is the key of the actions that only a lost response, a leftover, an UpdatePolicy or a final snapshot needs.
const seldom = "+rarely"

// driftOnly is the key of the actions that only drift detection needs. A deploy does not require them.
const driftOnly = "+drift"

// The situations in which a resource needs permissions that its properties don't imply. The permissions table uses them as keys, alongside
// property names.
const (
	// Shifted means that CodeDeploy shifts an alias to its new version.
	Shifted = "+shifted"
	// Interfaces means that a function may leave network interfaces in a subnet or security group. They must be deleted first.
	Interfaces = "+interfaces"
)

// On returns the permissions that a type's SDK provider needs in one of these situations, in addition to those from Direct.
func On(occasion, typeName string) []Need {
	return added(nil, typeName, direct()[typeName][occasion])
}

// Occasional returns what the SDK provider of a type needs only to recover, to clean up or to detect drift.
func Occasional(typeName string) []Need {
	by := direct()[typeName]
	needs := added(nil, typeName, by[seldom]+by[driftOnly])
	// Drift detection and imports also read the properties that a template leaves out.
	for _, key := range slices.Sorted(maps.Keys(by)) {
		for action := range strings.FieldsSeq(by[key]) {
			if !strings.HasPrefix(key, "+") && readsSetting().MatchString(action) && !strings.HasSuffix(action, ":GetObject") {
				needs = added(needs, typeName, action)
			}
		}
	}
	return needs
}

var readsSetting = lazy.Regexp(`:(Describe|Get|List)`)

// added appends each of the space-separated actions that needs does not contain yet.
func added(needs []Need, typeName, actions string) []Need {
	for action := range strings.FieldsSeq(actions) {
		action, elsewhere := strings.CutPrefix(action, "~")
		if !slices.ContainsFunc(needs, func(n Need) bool { return n.Action == action }) {
			needs = append(needs, Need{Action: action, Elsewhere: elsewhere || resourcetype.Of(typeName).ARNIsOfPart})
		}
	}
	return needs
}

// Direct returns the permissions that the SDK provider of a type needs to create, read, change and delete a resource that has these
// properties. ok is false for a type without an SDK provider.
func Direct(typeName string, properties map[string]any) (needs []Need, ok bool) {
	by, ok := direct()[typeName]
	for _, property := range slices.Sorted(maps.Keys(by)) {
		if property == seldom || property != "" && !has(properties, property) {
			continue
		}
		needs = added(needs, typeName, by[property])
	}
	return needs, ok
}

// has reports whether there is something at the path of a property.
func has(properties map[string]any, path string) bool {
	name, rest, deeper := strings.Cut(path, "/")
	if !deeper {
		return properties[name] != nil
	}
	inner, _ := properties[name].(map[string]any)
	return has(inner, rest)
}

// DirectTypes are the types that Direct knows, sorted.
func DirectTypes() []string { return slices.Sorted(maps.Keys(direct())) }

//go:embed handlers.bin
var handlersFile []byte

// handlers opens the embedded file once. It can only fail if the build was tampered with, hence the panic.
var handlers = sync.OnceValue(func() *archive.Reader {
	file, err := archive.Open(handlersFile)
	if err != nil {
		panic(fmt.Errorf("opening the permissions of resource types: %w", err))
	}
	return file
})

// Handlers returns the actions that the registry lists for creating, reading, changing and deleting resources of a type, sorted. The
// registry does not say which of them only certain properties need.
// https://docs.aws.amazon.com/cloudformation-cli/latest/userguide/resource-type-schema.html#schema-properties-handlers
func Handlers(typeName string) []string {
	actions, _, err := handlers().Read(typeName)
	if err != nil {
		return nil
	}
	return strings.Fields(string(actions))
}
