package addrs

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/construct"
	"github.com/slipway-cdk/slipway/pkg/resource/uniqueid"
)

// This file divides a construct path into the path of its outermost stack, which begins with the Stage, and the path within that stack.

// StackPathOf returns the beginning of a resource's construct path that is the path of its outermost stack, or "" if nothing shows it.
// stack is the name of the resource's stack, which may be a nested one.
//
// The CDK derives a logical ID from the path within the stack, and a stack's default name from the rest. A hash is the best evidence, because
// an app may choose both.
func StackPathOf(stack, logicalID, path string) string {
	stacks := strings.Split(stack, "~")
	names := strings.Split(path, "/")
	ids := slices.Concat(stacks[1:], []string{logicalID})
	var byID, byName string
	for i := 1; i < len(names) && byID == ""; i++ {
		if uniqueid.Derives(ids, names[i:]) {
			byID = strings.Join(names[:i], "/")
		}
	}
	for i := 1; i < len(names) && byName == ""; i++ {
		if strings.Join(names[:i], "-") == stacks[0] {
			byName = strings.Join(names[:i], "/")
		}
	}
	if byName == "" || (byID != "" && uniqueid.HasHash(logicalID)) {
		return byID
	}
	return byName
}

// InStack returns the name that a resource has below its stack's heading, such as "Orders" for "Dev/Data/Orders/Resource". That is its
// logical ID if it has no construct path. The parameters are those of [StackPathOf].
func InStack(stack, logicalID, path string) string {
	return below(StackPathOf(stack, logicalID, path), path).Label(logicalID)
}

// below returns an origin whose Label is the part of a path below a stack's path. Label itself removes only the first name.
func below(stackPath, path string) construct.Origin {
	return construct.Origin{ConstructPath: path[strings.LastIndexByte(stackPath, '/')+1:]}
}

// stackPath returns the beginning of the resource's path that is the path of its outermost stack, or "" if that is not known.
func (r Resource) stackPath() string {
	if r.StackPath != "" && strings.HasPrefix(r.Path, r.StackPath+"/") {
		return r.StackPath
	}
	return StackPathOf(r.Stack.Name, r.LogicalID, r.Path)
}
