package direct

import (
	"github.com/slipway-cdk/slipway/pkg/accounts"
	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/report/functionlogs"
	"github.com/slipway-cdk/slipway/pkg/report/functionlogs/awslogs"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// functionLogs returns a reader for a stack's log groups, with the credentials that deploy the stack. It creates its own
// AWS clients, because the ones used for deploys refuse to send requests once this process's heartbeat has stopped.
func (p *Plane) functionLogs(stack addrs.StackRef) functionlogs.Reader {
	clients := &accounts.Accounts{Base: p.cfg, Own: p.Account, Direct: true, Roles: p.accounts.Roles, Profiles: p.accounts.Profiles}
	// Make up a run ID. It is needed only to name the session when the IAM role is assumed.
	as := acting.Acting{Stack: stack, RunID: run.NewRunID(p.Clock.Now())}
	if arn, listed := p.Roles[stack.Account]; listed {
		as.Role.ARN = arn
	} else if p.Role != nil {
		as.Role = *p.Role
	}
	return awslogs.Reader(clients.Config(stack.Account, stack.Region), as, p.Clock)
}
