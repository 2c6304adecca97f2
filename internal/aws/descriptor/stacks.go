package descriptor

import "strings"

// The stacks that `slipway bootstrap` deploys. A control plane that has another name than the default adds "-NAME".
const (
	PlaneStack = "SlipwayControlPlane"
	RoleStack  = "SlipwayExecutionRole"
)

// IsOwnStack reports whether a stack is that of a control plane or of its execution role.
func IsOwnStack(stack string) bool {
	base, _, _ := strings.Cut(stack, "-")
	return base == PlaneStack || base == RoleStack
}
