package constructnames

import (
	"strings"

	"github.com/slipway-cdk/slipway/internal/model/addrs"
	"github.com/slipway-cdk/slipway/internal/model/uniqueid"
	"github.com/slipway-cdk/slipway/pkg/construct"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// NestedID returns the logical ID of the NestedStack with a construct path below its parent, such as "Auth" or "Api/Auth".
func NestedID(path string) string { return uniqueid.Of(uniqueid.NestedStack(strings.Split(path, "/"))) }

// Stack returns a stack's address with the construct paths of its nested stacks: "Web~Auth" for
// "Web~AuthNestedStackAuthNestedStackResource7067002B". It uses a path only if [NestedID] leads back to the logical ID, so that commands
// accept the result. The stack may begin with its account and region.
func (x *Index) Stack(stack string) string {
	parts := strings.Split(stack, "~")
	parent := parts[0][strings.LastIndexByte(parts[0], '/')+1:]
	for i, id := range parts[1:] {
		parts[i+1] = nestedPath(id, x.Origin(runlog.StackRef{Name: parent}, id))
		parent += "~" + id
	}
	return strings.Join(parts, "~")
}

// Title is like Stack, for a heading: "Web / nested Auth".
func (x *Index) Title(stack string) string { return addrs.Title(x.Stack(stack)) }

// nestedPath returns the path of a nested stack below its parent, or else its logical ID.
func nestedPath(id string, origin construct.Origin) string {
	for path := origin.Label(""); path != ""; _, path, _ = strings.Cut(path, "/") {
		if NestedID(path) == id && !strings.Contains(path, "~") {
			return path
		}
	}
	// Without the app, the ID still has the name of a direct child, if that name is alphanumeric.
	if name, _, found := strings.Cut(id, "NestedStack"); found && name != "" && NestedID(name) == id {
		return name
	}
	return id
}

// Resource returns a resource's name with its stack, such as "Web/Jobs". The stack may begin with its account and region.
func Resource(stack, logicalID string, origin construct.Origin) string {
	if path := fullPath(origin); path != "" && strings.Contains(stack, "~") { // The path already has the nested stack.
		return stack[:strings.LastIndexByte(stack, '/')+1] + path
	}
	return addrs.Title(stack) + "/" + origin.Label(logicalID)
}

// fullPath returns a construct's path from the app, without an ending such as "/Resource". It returns "" if that path is unknown.
func fullPath(origin construct.Origin) string {
	if !strings.Contains(origin.ConstructPath, "/") || strings.HasPrefix(origin.ConstructPath, "…") {
		return ""
	}
	return new(addrs.Set).Address(addrs.Resource{Path: origin.ConstructPath})
}
