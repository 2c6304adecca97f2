package submit

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/option"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/revert"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/state/deployed"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// prepareRevert is prepare for a submission with Options.Revert. The request has only those of the selected stacks that return to a version.
func (d Desk) prepareRevert(ctx context.Context, asm *assembly.Assembly, selected []*assembly.Stack, sub run.Submission) (request.Request, error) {
	if asm != nil || commandOf(sub) != runlog.CommandDeploy || len(selected) == 0 {
		return request.Request{}, diag.Diagnostics{{
			Severity: diag.Error, Code: "invalid_submission", Summary: "the option revert applies only to a deploy of named stacks without an app",
		}}.WithNext("Remove the option, or run ", diag.Slipway("revert"), ".")
	}

	routes := sub.Options
	sub.Options = option.ForRevert(sub.Options)
	sub.Options.CloudControl = routes.CloudControl // An admission policy may have set these two.
	sub.Options.CloudFormation = routes.CloudFormation
	sub.Watch = false
	sub.Hotswap = false

	req, err := d.prepare(ctx, nil, selected, sub, nil)
	if err != nil {
		return req, err
	}

	versions := revert.Store{Records: deployed.Store{States: stackstate.New(d.Engine.States, d.Engine.Log)}, Vault: d.Engine.Vault}
	if err := versions.Complete(ctx, &req, sub.Chosen); err != nil {
		return req, err
	}
	req.Audit.Stacks = audited(req.Stacks)
	return req, nil
}
