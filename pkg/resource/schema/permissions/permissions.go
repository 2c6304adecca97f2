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

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema/archive"
)

// Need is an IAM action that the deploying role needs for a resource.
type Need struct {
	Action string // an IAM action, such as "sqs:CreateQueue"
	// Elsewhere is true if IAM checks the action against an ARN other than that of the resource being deployed. An example is iam:PassRole,
	// which is checked against the role.
	Elsewhere bool
}

// directFile is the concatenation of the actions.txt files of all provider packages, so that this package need not import the providers.
// One test regenerates the file, and another test compares it with the calls in the providers' source. pkg/providers/sdk/README.md
// describes the format.
//
//go:embed direct.txt
var directFile string

// direct parses direct.txt, which lists the IAM actions that Slipway calls for each resource type that it deploys without Cloud Control.
// The outer map key is the resource type, and each value is a list of actions separated by spaces. The inner key says when the actions are
// needed. "" means always, a property path means if that property is set, and a label such as "+drift" names a special situation.
//
// An action with the prefix "~", such as "~iam:PassRole", applies to something other than the resource's own ARN.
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

// rarelyKey is the label in direct.txt for the IAM actions that a deploy seldom needs. They are used to handle a lost response, a leftover
// resource, an UpdatePolicy or a final snapshot.
const rarelyKey = "+rarely"

// driftOnly is the key of the actions that only drift detection needs. A deploy does not require them.
const driftOnly = "+drift"

// These constants name situations in which a resource needs more permissions than its properties suggest. In direct.txt they appear as
// keys, in the same place as property names.
const (
	// Shifted means that CodeDeploy shifts the traffic of a Lambda alias to a new version.
	Shifted = "+shifted"
	// Refreshed means that the UpdatePolicy of an Auto Scaling group starts an instance refresh.
	Refreshed = "+refreshed"
	// Interfaces means that a Lambda function may leave network interfaces behind in a subnet or security group. The interfaces must be
	// deleted first.
	Interfaces = "+interfaces"
)

// On returns the extra IAM actions that Slipway needs for a resource type in a special situation. occasion is a constant such as Shifted or
// Interfaces. The actions are needed in addition to those that Direct returns.
func On(occasion, typeName string) []Need {
	return added(nil, typeName, direct()[typeName][occasion])
}

// ToStop returns the actions that stop what the occasion Shifted or Refreshed starts. They are optional: without them, a stopping run waits.
func ToStop(occasion, typeName string) []Need { return On(occasion+"/stop", typeName) }

// Occasional returns the permissions that a type's SDK provider needs only for recovery, cleanup or drift detection.
func Occasional(typeName string) []Need {
	by := direct()[typeName]
	needs := added(nil, typeName, by[rarelyKey]+by[driftOnly])
	// Drift detection and imports read every property, even one that the template leaves out. Add the read actions of all properties.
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

// added appends the space-separated actions to the given slice, and skips duplicates.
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
		if property == rarelyKey || property != "" && !has(properties, property) {
			continue
		}
		needs = added(needs, typeName, by[property])
	}
	return needs, ok
}

// has reports whether the property at path is set.
func has(properties map[string]any, path string) bool {
	value, _ := jsonvalue.Field(properties, strings.Split(path, "/")...)
	return value != nil
}

// DirectTypes returns the sorted names of the resource types that Slipway deploys through their service's own API instead of Cloud Control.
func DirectTypes() []string { return slices.Sorted(maps.Keys(direct())) }

//go:embed handlers.bin
var handlersFile []byte

// handlers opens the embedded list of the IAM actions that CloudFormation's resource handlers need. It does so once, on first use. It
// panics on an error, which can occur only if the binary was tampered with.
var handlers = sync.OnceValue(func() *archive.Reader {
	file, err := archive.Open(handlersFile)
	if err != nil {
		panic(fmt.Errorf("opening the permissions of resource types: %w", err))
	}
	return file
})

// Handlers returns the sorted actions that the registry lists for creating, reading, changing and deleting resources of a type. Some
// actions are needed only for certain properties, but the registry does not mark them.
// https://docs.aws.amazon.com/cloudformation-cli/latest/userguide/resource-type-schema.html#schema-properties-handlers
func Handlers(typeName string) []string {
	actions, _, err := handlers().Read(typeName)
	if err != nil {
		return nil
	}
	return strings.Fields(string(actions))
}
