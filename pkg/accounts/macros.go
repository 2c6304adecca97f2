package accounts

import (
	"context"

	"github.com/aws/aws-sdk-go-v2/service/cloudformation"

	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/aws/macro"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
)

type macros struct {
	aws       *Accounts
	templates macro.Templates
	clock     clock.Clock
	denied    string
}

// expander returns the object that expands CloudFormation macros for the stack that ctx names. Its CloudFormation client is created on
// demand, because few stacks have macros.
func (m macros) expander(ctx context.Context) *macro.Expander {
	acting := acting.Of(ctx)
	e := &macro.Expander{
		CloudFormation: cloudformation.NewFromConfig(m.aws.Config(acting.Stack.Account, acting.Stack.Region)),
		Templates:      m.templates, Clock: m.clock,
	}
	if acting.Role.ARN == "" {
		e.Denied = m.denied
	}
	return e
}

// Start implements run.Macros.
func (m macros) Start(ctx context.Context, req macro.Request, h macro.Handle) (macro.Progress, error) {
	return m.expander(ctx).Start(ctx, req, h)
}

// Poll implements run.Macros.
func (m macros) Poll(ctx context.Context, req macro.Request, h macro.Handle) (macro.Progress, error) {
	return m.expander(ctx).Poll(ctx, req, h)
}

// Discard implements run.Macros.
func (m macros) Discard(ctx context.Context, h macro.Handle) error {
	return m.expander(ctx).Discard(ctx, h)
}
