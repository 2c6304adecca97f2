package descriptor

import "strings"

// These are the stacks that `slipway bootstrap` deploys. A control plane with a name other than the default adds "-NAME".
const (
	PlaneStack = "SlipwayControlPlane"
	RoleStack  = "SlipwayExecutionRole"
)

// IsOwnStack reports whether a stack is one that `slipway bootstrap` deploys: a control plane or its execution role.
func IsOwnStack(stack string) bool {
	base, _, _ := strings.Cut(stack, "-")
	return base == PlaneStack || base == RoleStack
}
