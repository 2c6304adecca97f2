// Package cognito provisions the user pools of Amazon Cognito through its own API.
package cognito

import (
	"context"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/providers/internal/mapped"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

type (
	call = mapped.Call
	doc  = mapped.Doc
)

// Service returns the providers for the resource types of Cognito user pools.
func Service() sdk.Set {
	return mapped.Service("cognito-idp", errorRules, userPool(), client(), domain())
}

var errorRules = []mapped.Refusal{
	{Code: "InvalidParameterException", Saying: "No such domain", Is: provider.KindNotFound},
	{Code: "InvalidParameterException", Of: "CreateUserPoolDomain", Saying: "already exists", Is: provider.KindAlreadyExists},
	{Code: "InvalidParameterException", Of: "CreateUserPoolDomain", Saying: "already associated", Is: provider.KindAlreadyExists},
	{Code: "InvalidParameterException", Of: "AddCustomAttributes", Saying: "already", Is: provider.KindConflict}, // An earlier request arrived late and has already added the attribute.
	{Code: "InvalidParameterException", Of: "AddCustomAttributes", Saying: "not unique", Is: provider.KindConflict},
	{Code: "UserImportInProgressException", Is: provider.KindConflict},
	{Code: "InvalidParameterException", Of: "Delete", Saying: "has a domain configured", Is: provider.KindDependencyViolation},
	{Code: "InternalErrorException", Is: provider.KindUnavailable},
	{Code: "NotAuthorizedException", Is: provider.KindAccessDenied},
}

// page is the maximum page size of the list operations.
const page = "60"

// domain returns the provider for user pool domains. By default it waits until the domain is active, because a custom domain can fail
// after the create call returns. The domain's Fn::GetAtt attribute is available immediately.
func domain() mapped.Kind {
	r := &mapped.Resource{
		Type: "AWS::Cognito::UserPoolDomain", Fixed: "Domain UserPoolId",
		Create: "CreateUserPoolDomain", Get: "DescribeUserPoolDomain", At: "DomainDescription", Delete: "DeleteUserPoolDomain",
		ID: "{UserPoolId}|{Domain}", Key: mapped.Templates{"UserPoolId": "{0}", "Domain": "{1}"},
		Attributes: mapped.Templates{"CloudFrontDistribution": "{.CloudFrontDistribution}"},
		Unhandled:  mapped.Unhandled("Routing", "failover between regions"),
	}
	k := r.Kind(r.Update("UpdateUserPoolDomain", "CustomDomainConfig ManagedLoginVersion", doc{"ManagedLoginVersion": 1}))
	k.LookFirst = true
	k.Deadline = 90 * time.Minute
	k.Stable = func(ctx context.Context, c *call) (sdk.Level, error) {
		d, err := r.Describe(ctx, c)
		switch state := mapped.Text(d, "Status"); state {
		case "ACTIVE":
			return sdk.Settled, nil
		case "FAILED":
			return sdk.NotYet, mapped.Failed(state, "")
		}
		return sdk.Usable, err
	}
	k.Gone = func(ctx context.Context, c *call) (bool, error) {
		d, err := r.Describe(ctx, c)
		return !strings.HasPrefix(c.PhysicalID, mapped.Text(d, "UserPoolId")+"|"), err
	}
	return k
}
