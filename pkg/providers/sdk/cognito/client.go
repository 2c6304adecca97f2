package cognito

import (
	"cmp"
	"context"
	"time"

	"github.com/slipway-cdk/slipway/pkg/providers/internal/mapped"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// client returns the provider for user pool clients. An update sends all properties, because the API resets omitted properties to their
// defaults.
func client() mapped.Kind {
	r := &mapped.Resource{
		Type: "AWS::Cognito::UserPoolClient", Identity: sdk.ByMark, Name: "ClientName", Fixed: "GenerateSecret UserPoolId",
		Unhandled: map[string]string{"PublishSecretsInAWSSecretsManager": "newer than the provider"},
		Create:    "CreateUserPoolClient", Get: "DescribeUserPoolClient", At: "UserPoolClient", Delete: "DeleteUserPoolClient",
		List: "ListUserPoolClients", Items: "UserPoolClients",
		ID: "{UserPoolId}|{.ClientId}", Key: mapped.Templates{"UserPoolId": "{0,UserPoolId}", "ClientId": "{1}", "MaxResults": page},
		Attributes: mapped.Templates{"ClientId": "{1}", "Name": "{.ClientName}", "ClientSecret": "{.ClientSecret}"},
		Sending: func(_ context.Context, c *call, in doc) error {
			if c.Removed("RefreshTokenValidity") { // Send the default of 30 days, because the service would keep the old value if the field were omitted.
				perDay := map[string]int{"hours": 24, "minutes": 24 * 60, "seconds": 24 * 3600}[mapped.Text(in, "TokenValidityUnits/RefreshToken")]
				in["RefreshTokenValidity"] = 30 * max(perDay, 1)
			}
			return nil
		},
		Reading: func(_ context.Context, c *call, described doc) error {
			described["GenerateSecret"] = mapped.Text(described, "ClientSecret") != ""
			// Mask the secret, unless this read is part of a create or an update. Slipway itself redacts the results of those two
			// operations, but not the results of other reads.
			if described["GenerateSecret"] == true && len(c.Properties) == 0 {
				described["ClientSecret"] = secret.Mask
			}
			return nil
		},
	}
	k := r.Kind(r.Update("UpdateUserPoolClient", "AccessTokenValidity AllowedOAuthFlows AllowedOAuthFlowsUserPoolClient AllowedOAuthScopes "+
		"AnalyticsConfiguration AuthSessionValidity CallbackURLs ClientName DefaultRedirectURI EnablePropagateAdditionalUserContextData "+
		"EnableTokenRevocation ExplicitAuthFlows IdTokenValidity LogoutURLs PreventUserExistenceErrors ReadAttributes RefreshTokenRotation "+
		"RefreshTokenValidity SupportedIdentityProviders TokenValidityUnits WriteAttributes", doc{
		"EnableTokenRevocation": true, "CallbackURLs": []any{}, "LogoutURLs": []any{}, "ReadAttributes": []any{}, "WriteAttributes": []any{},
	}))
	k.Find = func(ctx context.Context, c *call) (sdk.Found, error) { return findClient(ctx, r, *c) }
	return k
}

// maxClientAge limits the search for a user pool client with a custom name after a lost response. findClient assumes that an older client
// was not created by this operation.
const maxClientAge = 20 * time.Minute

// findClient looks for a user pool client that was created by an earlier request whose response was lost. Client names are not unique, and
// a client has no tags or description that could identify the request. If Slipway generated the name, a matching name is enough. With a
// custom name, the client must also be recent and have the desired properties. An older match is a different resource, perhaps the client
// that is being replaced.
func findClient(ctx context.Context, r *mapped.Resource, c call) (sdk.Found, error) {
	items, err := r.Listed(ctx, &c)
	for _, item := range items {
		if mapped.Text(item, "ClientName") != cmp.Or(c.Text("ClientName"), mapped.OwnName(&c)) {
			continue
		}
		c.PhysicalID = c.Text("UserPoolId") + "|" + mapped.Text(item, "ClientId")
		described, err := r.Describe(ctx, &c)
		if mapped.Absent(err) != nil {
			return sdk.Found{}, err
		}
		if err == nil && (!c.Has("ClientName") || time.Since(time.Unix(int64(mapped.Int(described, "CreationDate")), 0)) < maxClientAge && asDesired(&c, described)) {
			return sdk.Found{ID: c.PhysicalID}, nil
		}
	}
	return sdk.Found{}, err
}

// asDesired reports whether a client matches the template. It compares lists as sets, because the service sorts them.
func asDesired(c *call, described doc) bool {
	for name, want := range c.Properties {
		have := described[name]
		if have != nil && !sdk.Covers(c.Type, name, have, want) && len(sdk.Without(sdk.Texts(want), sdk.Texts(have))) > 0 {
			return false
		}
	}
	return mapped.True(c.Properties, "GenerateSecret") == (mapped.Text(described, "ClientSecret") != "")
}
