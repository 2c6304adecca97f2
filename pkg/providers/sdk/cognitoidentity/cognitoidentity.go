// Package cognitoidentity provisions the identity pools of Amazon Cognito through its own API.
package cognitoidentity

import (
	"cmp"
	"context"

	"github.com/slipway-cdk/slipway/pkg/providers/internal/mapped"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// Service returns the providers for the resource types of Cognito identity pools.
func Service() sdk.Set {
	return mapped.Service("cognito-identity", []mapped.Refusal{
		{Code: "InternalErrorException", Is: provider.KindUnavailable},
		{Code: "NotAuthorizedException", Is: provider.KindAccessDenied},
	}, identityPool(), roleAttachment())
}

func identityPool() mapped.Kind {
	r := &mapped.Resource{
		Type: "AWS::Cognito::IdentityPool", Identity: sdk.ByMark, Name: "IdentityPoolName",
		Create: "CreateIdentityPool", Get: "DescribeIdentityPool", Delete: "DeleteIdentityPool",
		List: "ListIdentityPools", Items: "IdentityPools", Alike: "IdentityPoolName",
		ID:         "{.IdentityPoolId}",
		Key:        mapped.Templates{"IdentityPoolId": "{id}", "ResourceArn": "{arn:cognito-identity}:identitypool/{id}", "MaxResults": "60"},
		Attributes: mapped.Templates{"Id": "{id}", "Name": "{.IdentityPoolName}"},
		Tags:       mapped.Tagging{Property: "IdentityPoolTags", At: "IdentityPoolTags", Add: "TagResource", Remove: "UntagResource"},
		Unhandled:  mapped.Unhandled("CognitoEvents CognitoStreams PushSync", "a setting of Cognito Sync"),
	}
	// An update overwrites the whole pool, including its name and tags.
	r.Sending = func(ctx context.Context, c *mapped.Call, in mapped.Doc) error {
		if mapped.Creating(c) {
			return nil
		}
		live, err := r.Describe(ctx, c)
		// Reject a change to the developer provider name, because the service would accept the change and ignore it.
		const developer = "DeveloperProviderName"
		if has := mapped.Text(live, developer); has != "" && c.Has(developer) && c.Changed(developer) && has != c.Text(developer) {
			return sdk.Invalid(developer + " can't be changed once a pool has one: keep it, or give the pool another logical ID")
		}
		if err == nil {
			mapped.Default(in, r.Name, live[r.Name])
			in["IdentityPoolTags"], err = r.TagsOf(ctx, c, live)
		}
		return err
	}
	return r.Kind(r.Update("UpdateIdentityPool", "AllowClassicFlow AllowUnauthenticatedIdentities CognitoIdentityProviders DeveloperProviderName "+
		"IdentityPoolName OpenIdConnectProviderARNs SamlProviderARNs SupportedLoginProviders", mapped.Doc{
		"AllowClassicFlow": false, "CognitoIdentityProviders": []any{}, "OpenIdConnectProviderARNs": []any{}, "SamlProviderARNs": []any{},
		"SupportedLoginProviders": mapped.Doc{},
	}))
}

// roleAttachment returns the provider for an identity pool's roles. A pool has only one set of roles. In the API, the key of each role
// mapping is its identity provider. A template may instead set IdentityProvider inside the mapping, because keys can't use intrinsic
// functions.
func roleAttachment() mapped.Kind {
	r := &mapped.Resource{
		Type: "AWS::Cognito::IdentityPoolRoleAttachment", Fixed: "IdentityPoolId",
		Create: "SetIdentityPoolRoles", Get: "GetIdentityPoolRoles",
		ID: "{IdentityPoolId}", Key: mapped.Templates{"IdentityPoolId": "{id}"}, Attributes: mapped.Templates{"Id": "{id}"},
		Sending: func(_ context.Context, _ *mapped.Call, in mapped.Doc) error {
			mappings := mapped.Doc{}
			for key, m := range mapped.Object(in, "RoleMappings") {
				mappings[cmp.Or(mapped.Text(m, "IdentityProvider"), key)] = mapped.Object(m, "", "IdentityProvider")
			}
			in["Roles"] = mapped.Object(in, "Roles")
			in["RoleMappings"] = mappings
			return nil
		},
		Reading: func(_ context.Context, c *mapped.Call, live mapped.Doc) error {
			mappings := mapped.Object(live, "RoleMappings")
			known := mapped.Object(c.Known("RoleMappings"), "")
			for key, m := range known {
				name := mapped.Text(m, "IdentityProvider")
				if mapping, ok := mappings[name].(mapped.Doc); ok {
					mapping["IdentityProvider"] = name
					mapped.Move(mappings, name, key)
				}
			}
			live["RoleMappings"] = mappings
			if !attaches(live) && (len(c.Properties) > 0 && attaches(c.Properties) || len(c.Properties) == 0 && attaches(c.Previous)) {
				return sdk.NotFound("role of identity pool", c.PhysicalID)
			}
			return nil
		},
	}
	k := r.Kind(r.Update("SetIdentityPoolRoles", "RoleMappings Roles", nil))
	k.LookFirst = true
	k.Find = func(ctx context.Context, c *mapped.Call) (sdk.Found, error) {
		c.PhysicalID = c.Text("IdentityPoolId")
		live, err := r.Read(ctx, c)
		if !attaches(live.Properties) {
			return sdk.Found{}, err
		}
		return sdk.Found{ID: c.PhysicalID, Properties: live.Properties}, nil
	}
	k.Delete = func(ctx context.Context, c *mapped.Call) error {
		return r.Do(ctx, c, "SetIdentityPoolRoles", mapped.Doc{"Roles": mapped.Doc{}, "RoleMappings": mapped.Doc{}})
	}
	return k
}

func attaches(p mapped.Doc) bool {
	return len(mapped.Object(p, "Roles"))+len(mapped.Object(p, "RoleMappings")) > 0
}
