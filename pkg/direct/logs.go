package direct

import (
	"github.com/slipway-cdk/slipway/internal/feature/accounts"
	"github.com/slipway-cdk/slipway/internal/feature/functionlogs"
	"github.com/slipway-cdk/slipway/internal/feature/functionlogs/cloudwatch"
	"github.com/slipway-cdk/slipway/pkg/run"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// functionLogs returns a reader with the credentials that deploy a stack. It does not use the plane's clients, which send nothing once the
// heartbeat of the process has stopped.
func (p *Plane) functionLogs(stack runlog.StackRef) functionlogs.Reader {
	clients := &accounts.Accounts{Base: p.cfg, Own: p.Account, Direct: true, Roles: p.accounts.Roles, Profiles: p.accounts.Profiles}
	as := run.Acting{Stack: stack, RunID: run.NewRunID(p.Clock.Now())} // the ID names the session of a role
	if arn, listed := p.Roles[stack.Account]; listed {
		as.Role.ARN = arn
	} else if p.Role != nil {
		as.Role = *p.Role
	}
	return cloudwatch.Reader(clients.Config(stack.Account, stack.Region), as)
}
