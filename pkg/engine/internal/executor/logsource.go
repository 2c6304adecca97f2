package executor

import (
	"cmp"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/customresource"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
)

// logSource returns runlog.OpError.Source for a failed call. It uses the redacted properties, because the result is stored.
func logSource(call failedCall, perr *provider.Error) string {
	before := cmp.Or(call.before, &state.Resource{})
	var source string
	switch {
	case provider.IsCustom(call.op.Type):
		source = cmp.Or(physical.Text(call.recorded[customresource.ServiceToken]), physical.Text(before.Properties[customresource.ServiceToken]))
	case resourcetype.Of(call.op.Type).RunsTasks:
		source, _, _ = strings.Cut(cmp.Or(perr.PhysicalID, call.op.PhysicalID, before.PhysicalID), "|")
	}
	if !strings.HasPrefix(source, "arn:") {
		return ""
	}
	return source
}
