package descriptor

import "strings"

// These are the names of the stacks that `slipway bootstrap` deploys. If the control plane has a non-default name, "-NAME" is appended to
// them.
const (
	PlaneStack = "SlipwayControlPlane"
	RoleStack  = "SlipwayExecutionRole"
)

// MemoryParameter is the parameter of PlaneStack that sets the memory of its larger functions, in MB.
const MemoryParameter = "FunctionMemory"

// IsOwnStack reports whether a stack is one that `slipway bootstrap` deploys: a control plane or its execution role.
func IsOwnStack(stack string) bool {
	base, _, _ := strings.Cut(stack, "-")
	return base == PlaneStack || base == RoleStack
}
