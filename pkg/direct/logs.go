package direct

import (
	"github.com/slipway-cdk/slipway/internal/feature/accounts"
	"github.com/slipway-cdk/slipway/internal/feature/functionlogs"
	"github.com/slipway-cdk/slipway/internal/feature/functionlogs/cloudwatch"
	"github.com/slipway-cdk/slipway/pkg/run"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// functionLogs returns a log reader that uses the stack's deploy credentials. It avoids the Plane's clients, because they stop sending
// requests once this process's heartbeat has stopped.
func (p *Plane) functionLogs(stack runlog.StackRef) functionlogs.Reader {
	clients := &accounts.Accounts{Base: p.cfg, Own: p.Account, Direct: true, Roles: p.accounts.Roles, Profiles: p.accounts.Profiles}
	as := run.Acting{Stack: stack, RunID: run.NewRunID(p.Clock.Now())} // the run ID is used for the role session name
	if arn, listed := p.Roles[stack.Account]; listed {
		as.Role.ARN = arn
	} else if p.Role != nil {
		as.Role = *p.Role
	}
	return cloudwatch.Reader(clients.Config(stack.Account, stack.Region), as)
}
