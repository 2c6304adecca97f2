package constructnames

import (
	"cmp"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/construct"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/uniqueid"
	"github.com/slipway-cdk/slipway/pkg/state"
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
		parts[i+1] = nestedPath(id, x.Origin(addrs.StackRef{Name: parent}, id))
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

// Resource returns the name that a resource has outside its stack's heading: its whole construct path, such as "Dev/Web/Jobs", or else its
// stack and logical ID. The stack may begin with its account and region, and the name then does too.
func Resource(stack, logicalID string, origin construct.Origin) string {
	if path := fullPath(origin); path != "" {
		return stack[:strings.LastIndexByte(stack, '/')+1] + path
	}
	return addrs.Title(stack) + "/" + origin.Label(logicalID)
}

// Moved returns the whole construct path for one end of a move, which a plan stores as "Stack/Path". account is that of the plan.
func (x *Index) Moved(account, address string) string {
	stack, _, _ := strings.Cut(address, "/")
	return cmp.Or(x.stackPath(addrs.StackRef{Account: account, Name: stack}), stack) + address[len(stack):]
}

// Stored returns the whole construct path for a resource that a plan stores as "Stack/Label", as in a switch. A label is that of
// construct.Origin, and lacks only the first name of the path.
func (x *Index) Stored(account, address string) string {
	stack, label, _ := strings.Cut(address, "/")
	path := x.stackPath(addrs.StackRef{Account: account, Name: stack})
	first, _, _ := strings.Cut(path, "/")
	if whole := first + "/" + label; path != "" && label != "" && strings.HasPrefix(whole, path+"/") {
		return whole
	}
	return address
}

// Whole returns the whole construct path for a resource's name within a stack.
func (x *Index) Whole(stack addrs.StackRef, name string) string {
	return cmp.Or(x.stackPath(stack), state.OutermostStack(stack.Name)) + "/" + name
}

// inStack converts the label of a construct.Origin to the name within its stack. They differ only for a stack in a Stage or another stack.
func (x *Index) inStack(stack addrs.StackRef, label string) string {
	if _, rest, found := strings.Cut(x.stackPath(stack), "/"); found {
		return strings.TrimPrefix(label, rest+"/")
	}
	return label
}

// fullPath returns a construct's path from the app, without an ending such as "/Resource". It returns "" if that path is unknown.
func fullPath(origin construct.Origin) string {
	if !strings.Contains(origin.ConstructPath, "/") || strings.HasPrefix(origin.ConstructPath, "…") {
		return ""
	}
	return new(addrs.Set).Address(addrs.Resource{Path: origin.ConstructPath})
}
