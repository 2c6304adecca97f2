package command

import (
	"slices"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// otherEnvironmentError says that the app lacks the addressed stacks, and may have them with other defaults for the account and the region.
// The command then starts again with those defaults. It can't begin with them, because they also change the stacks that the app does have.
type otherEnvironmentError struct {
	cause error
	// flags set the defaults.
	flags []string
}

func (e *otherEnvironmentError) Error() string { return e.cause.Error() }

func (e *otherEnvironmentError) Unwrap() error { return e.cause }

// markIfOtherEnvironment wraps the error of a selection if all its patterns are whole addresses in one environment that is not the default.
// Advice has such addresses also for a stack that is environment-agnostic, or whose env comes from CDK_DEFAULT_ACCOUNT and CDK_DEFAULT_REGION.
func markIfOtherEnvironment(err error, sel *locate.Selector, patterns []string) error {
	if len(patterns) == 0 || diag.From(err)[0].Code != codes.StackNotFound {
		return err
	}
	at := addrs.ParseStack(patterns[0])
	elsewhere := func(pattern string) bool {
		other := addrs.ParseStack(pattern)
		return other.Account != at.Account || other.Region != at.Region
	}
	if at.Region == "" || slices.ContainsFunc(patterns, elsewhere) || sel.Scope.Account != "" && sel.Scope.Account != at.Account {
		return err
	}
	var flags []string
	if at.Account != sel.Home.Account {
		flags = append(flags, "--account="+at.Account)
	}
	if at.Region != sel.Home.Region {
		flags = append(flags, "--region="+at.Region)
		if sel.Home.PlaneRegion != "" {
			flags = append(flags, "--plane-region="+sel.Home.PlaneRegion)
		}
	}
	if len(flags) == 0 {
		return err
	}
	return &otherEnvironmentError{cause: err, flags: flags}
}
