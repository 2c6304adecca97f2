package doctor

import (
	"context"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/aws/cfn"
	"github.com/slipway-cdk/slipway/pkg/setup/doctor/finding"
)

// hooks lists the account's CloudFormation Hooks, which don't see the requests of SDK providers. An account without Hooks gets no line.
func (x *checkRun) hooks(ctx context.Context, reader cfn.HookReader) {
	const name = "CloudFormation Hooks"
	switch names, err := reader.Hooks(ctx); {
	case err != nil:
		x.addCheck(name, finding.Unknown, "they can't be listed: "+err.Error(), "")
	case len(names) > 0:
		x.addCheck(name, finding.Warning, "these don't check Slipway's stacks: "+strings.Join(names, ", "), cfn.HookAdvice)
	}
}
