package awslogs

import (
	"context"
	"errors"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/accounts/readonlyrole"
	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/report/functionlogs"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// WithReadOnlyRole returns readers that try those of first, and after a denial the read-only role of the stack's account. A log group that
// the role has read is then read only with the role, until that fails. The readers must not be called concurrently.
func WithReadOnlyRole(first func(addrs.StackRef) functionlogs.Reader, roles *readonlyrole.Sessions, clk clock.Clock) func(addrs.StackRef) functionlogs.Reader {
	type logGroup struct{ account, region, name string }
	withRole := map[logGroup]functionlogs.Reader{}
	return func(stack addrs.StackRef) functionlogs.Reader {
		own := first(stack)
		return func(ctx context.Context, q functionlogs.Query) ([]functionlogs.Event, bool, error) {
			key := logGroup{stack.Account, stack.Region, q.Group}
			if read := withRole[key]; read != nil {
				events, more, err := read(ctx, q)
				if !errors.Is(err, functionlogs.ErrDenied) {
					return events, more, err
				}
				delete(withRole, key)
			}
			events, more, denied := own(ctx, q)
			if !isDenial(denied) || readonlyrole.DeniesLogGroup(q.Group) {
				return events, more, denied
			}
			session, err := roles.Assume(ctx, stack.Account, stack.Region)
			if absent, ok := errors.AsType[*readonlyrole.UnavailableError](err); ok {
				return nil, false, &functionlogs.GrantError{Err: fmt.Errorf("%w, and %w", denied, absent), Command: absent.Command}
			}
			if err != nil {
				return nil, false, err
			}
			read := Reader(session.Config, acting.Acting{}, clk)
			events, more, err = read(ctx, q)
			if errors.Is(err, functionlogs.ErrDenied) {
				return nil, false, &functionlogs.GrantError{Err: fmt.Errorf("%w, and role %s may not read it either", denied, session.ARN), Command: session.Command}
			}
			if err == nil {
				withRole[key] = read
			}
			return events, more, err
		}
	}
}

func isDenial(err error) bool {
	return errors.Is(err, functionlogs.ErrDenied) || errors.Is(err, functionlogs.ErrNoCredentials)
}
