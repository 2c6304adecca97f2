package stackstate

import (
	"cmp"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// LockNotReleased returns the warning of a run that has its result, and could not release its locks. stack is the zero value if the run has
// locked several stacks, and only the cause says which one is left.
func LockNotReleased(stack addrs.StackRef, cause error) diag.Diagnostic {
	d := diag.Diagnostic{
		Severity: diag.Warning, Code: codes.LockNotReleased, Stack: stack.Name, Summary: "the run has ended, but its lock could not be released", Detail: cause.Error(),
	}
	stack.Name = cmp.Or(state.Printable(stack.Name), "STACK")
	d = d.WithNext("Correct the cause, which blocks the next command too. That command then releases the lock, and so does ",
		diag.Slipway("force-unlock").On(stack), ".")
	return d
}

// UnreleasedLocks returns the results of LockNotReleased among a run's diagnostics.
func UnreleasedLocks(list diag.Diagnostics) diag.Diagnostics {
	return slices.DeleteFunc(slices.Clone(list), func(d diag.Diagnostic) bool { return d.Code != codes.LockNotReleased })
}
