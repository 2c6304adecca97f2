//go:build !localonly

package command

import (
	"cmp"
	"context"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/slipway-cdk/slipway/cli/internal/evidence"
	"github.com/slipway-cdk/slipway/pkg/accounts"
	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/accounts/readonlyrole"
	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/mode/direct"
	"github.com/slipway-cdk/slipway/pkg/report/diagnosis"
	"github.com/slipway-cdk/slipway/pkg/report/functionlogs"
	"github.com/slipway-cdk/slipway/pkg/report/functionlogs/awslogs"
	"github.com/slipway-cdk/slipway/pkg/report/runcode"
	"github.com/slipway-cdk/slipway/pkg/report/runcode/awsinvoke"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// ownClients returns AWS clients that use the user's own credentials. For other accounts, they use the same roles and profiles as
// --direct. The clients need no state bucket and no control plane. The adjust callback is applied to every aws.Config.
func ownClients(ctx context.Context, g GlobalFlags, adjust func(aws.Config) aws.Config) (*accounts.Accounts, error) {
	cfg, err := awsConfig(ctx, g)
	if err != nil {
		return nil, err
	}
	if cfg.Region == "" {
		return nil, refusal("region_missing", "no region is known", "Give --region, or set AWS_REGION.")
	}
	appContext, err := projectContext()
	if err != nil {
		return nil, err
	}
	var chosen direct.Options
	if err := chooseCredentials(&chosen, g, appContext); err != nil {
		return nil, err
	}
	clients := &accounts.Accounts{Base: adjust(cfg), Direct: true, Roles: chosen.Roles, Profiles: map[string]*accounts.Profile{}}
	for account, name := range chosen.Profiles {
		clients.Profiles[account] = &accounts.Profile{Name: name, Load: func(ctx context.Context, name string) (aws.Config, error) {
			other, err := chosen.LoadProfile(ctx, name)
			other.Region = cmp.Or(other.Region, cfg.Region)
			return adjust(other), err
		}}
	}
	clients.Own, err = direct.Account(ctx, clients.Base)
	return clients, err
}

// ownEvidence returns a function that fetches the AWS logs that explain a failure. It uses the user's own credentials, and loads them on
// first use. It reads logs as `slipway logs` does.
func ownEvidence(g GlobalFlags, pause diagnosis.Pause) diagnosis.Fetcher {
	return func(ctx context.Context, lead diagnosis.Lead) []diagnosis.Evidence {
		there := g
		there.Region = lead.Stack.Region
		clients, err := ownClients(ctx, there, func(cfg aws.Config) aws.Config { return cfg })
		if err != nil {
			return []diagnosis.Evidence{{Title: "the details of the failure", Problem: err.Error()}}
		}
		there.Region = cmp.Or(g.Region, lead.Stack.Region) // That is where the control plane is.
		logs := withReadOnlyRole(logsOf(clients, lead.RunID, clock.Real{}), there, clock.Real{})
		ctx = request.Stack{StackRef: lead.Stack}.Acting(ctx, lead.RunID)
		return evidence.Fetch(ctx, clients.Config(lead.Stack.Account, lead.Stack.Region), logs, lead, pause)
	}
}

// awsLogs returns the readers of log groups in AWS. They first use the mode's readers, or the user's own credentials if it has none. After a
// denial, they use the account's read-only role. region is used if the flags name none.
func awsLogs(ctx context.Context, g GlobalFlags, region string, clk clock.Clock, ofMode logReaders) (first logReaders, err error) {
	g.Region = cmp.Or(g.Region, region)
	first = ofMode
	if first == nil {
		if first, err = ownLogs(ctx, g, clk); err != nil {
			return nil, err
		}
	}
	return withReadOnlyRole(first, g, clk), nil
}

// withReadOnlyRole returns readers that use the account's read-only role after a denial.
func withReadOnlyRole(first logReaders, g GlobalFlags, clk clock.Clock) logReaders {
	roles := &readonlyrole.Sessions{Config: func(ctx context.Context) (aws.Config, error) { return awsConfig(ctx, g) }, Path: planeRolePath(g)}
	return awslogs.WithReadOnlyRole(first, roles, clk)
}

// planeRolePath returns a function that reads the IAM path of the control plane's roles. It returns "" if no control plane is found.
func planeRolePath(g GlobalFlags) func(context.Context) string {
	return func(ctx context.Context) string {
		cfg, err := awsConfig(ctx, g)
		if err != nil {
			return ""
		}
		cfg.Region = cmp.Or(g.PlaneRegion, cfg.Region)
		d, err := descriptor.Read(ctx, ssm.NewFromConfig(cfg), g.Plane)
		if err != nil {
			return ""
		}
		return d.RolePath
	}
}

// ownLogs returns the readers of log groups for a caller of a control plane. They use the user's own credentials, because logs can contain
// secrets and never pass through the control plane.
func ownLogs(ctx context.Context, g GlobalFlags, clk clock.Clock) (logReaders, error) {
	clients, err := ownClients(ctx, g, func(cfg aws.Config) aws.Config { return cfg })
	if err != nil {
		return nil, err
	}
	return logsOf(clients, run.NewRunID(clk.Now()), clk), nil
}

// logsOf returns the readers of log groups that use some clients. session only names the sessions of assumed roles.
func logsOf(clients *accounts.Accounts, session string, clk clock.Clock) logReaders {
	return func(stack addrs.StackRef) functionlogs.Reader {
		as := acting.Acting{Stack: stack, RunID: session, Role: acting.Role{ARN: clients.Roles[stack.Account]}}
		return awslogs.Reader(clients.Config(stack.Account, stack.Region), as, clk)
	}
}

// invokeInAWS calls a target with the user's own credentials for its account, and never with the read-only role. id names a state machine's
// execution.
func invokeInAWS(ctx context.Context, inv *invocation, stack addrs.StackRef, t runcode.Target, id string) (runcode.Result, error) {
	g := *inv.global
	g.Region = cmp.Or(g.Region, t.Region)

	clients, err := ownClients(ctx, g, func(cfg aws.Config) aws.Config { return cfg })
	if err != nil {
		return runcode.Result{}, err
	}

	invoker := awsinvoke.Invoker{
		Config: clients.Config(t.Account, t.Region), Clock: inv.Clock,
		Started: func(execution string) { inv.Streams.Notice("Started %s.", execution) },
	}

	stack = addrs.StackRef{Account: t.Account, Region: t.Region, Name: addrs.Outermost(stack).Name}
	as := acting.Acting{Stack: stack, RunID: run.NewRunID(inv.Clock.Now()), Role: acting.Role{ARN: clients.Roles[t.Account]}}

	return invoker.Invoke(acting.With(ctx, as), t, id)
}

// ownAccount returns the account of the user's own credentials. The sandbox needs none.
func ownAccount(ctx context.Context, g GlobalFlags) (string, error) {
	if g.Local {
		return "", nil
	}

	cfg, err := awsConfig(ctx, g)
	if err != nil {
		return "", err
	}

	return direct.Account(ctx, cfg)
}
