package runstore

import (
	"cmp"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/customresource"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// secretHandler returns runlog.Event.SecretHandler for an operation. A secret of an earlier deploy counts, because the handler may have
// stored it.
func secretHandler(in OperationInput, op runlog.Op) string {
	if !provider.IsCustom(op.Type) {
		return ""
	}
	before := cmp.Or(Resource(in.Before), &state.Resource{})
	unreadable := CheckEntry(in.Before) != nil

	values := []any{in.Properties, in.Attempted, before.Properties, before.Attributes}
	hasPlaceholder := jsonvalue.Any(values, func(leaf any) bool {
		text, _ := leaf.(string)
		_, _, inVault := secret.ParseHandle(leaf)
		return inVault || strings.Contains(text, secret.Mask) || secret.HasReference(strings.ReplaceAll(text, "{{resolve:ssm:", ""))
	})
	if !hasPlaceholder && !unreadable && op.Attributes == "" {
		return ""
	}

	handler := cmp.Or(physical.Text(in.Properties[customresource.ServiceToken]), physical.Text(before.Properties[customresource.ServiceToken]))
	if !strings.HasPrefix(handler, "arn:") {
		return ""
	}
	return handler
}
