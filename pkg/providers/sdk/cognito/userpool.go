package cognito

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/aws/jsonapi"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/providers/internal/mapped"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

// factors lists the properties that configure MFA factors. Only SetUserPoolMfaConfig accepts them.
const factors = "EnabledMfas EmailAuthenticationMessage EmailAuthenticationSubject " + passkeySettings

const passkeySettings = "WebAuthnFactorConfiguration WebAuthnRelyingPartyID WebAuthnUserVerification"

type pool struct{ *mapped.Resource }

func userPool() mapped.Kind {
	r := pool{&mapped.Resource{
		Type: "AWS::Cognito::UserPool", Identity: sdk.ByMark, Fixed: "AliasAttributes UsernameAttributes UsernameConfiguration",
		Create: "CreateUserPool", Get: "DescribeUserPool", At: "UserPool", Delete: "DeleteUserPool", List: "ListUserPools", Items: "UserPools", Alike: "UserPoolName",
		ID: "{.Id}", Key: mapped.Templates{"UserPoolId": "{id}", "ResourceArn": "{arn:cognito-idp}:userpool/{id}", "MaxResults": page},
		Attributes: mapped.Templates{
			"UserPoolId": "{id}", "Arn": "{.Arn}", "ProviderName": "cognito-idp.{region}.{dns}/{id}", "ProviderURL": "https://cognito-idp.{region}.{dns}/{id}",
		},
		Renames: sdk.Renames{"UserPoolName": "Name"},
		Tags:    mapped.Tagging{Property: "UserPoolTags", At: "UserPoolTags", Add: "TagResource", Remove: "UntagResource"},
		Unhandled: sdk.Because(map[string]string{
			"for pools in several regions": "IssuerConfiguration KeyConfiguration",
			"newer than the provider":      "AcrConfiguration DcrConfiguration",
		}),
	}}
	r.Sending = r.sending
	r.Reading = r.reading
	return r.Kind(
		mapped.Facet{Properties: []string{"Schema"}, Created: true, Put: r.addAttributes},
		mapped.Facet{Properties: strings.Fields("EnabledMfas MfaConfiguration " + passkeySettings), Due: mayRelaxMFA, Put: r.relaxMFA},
		despiteSMSRole(r.Update("UpdateUserPool", "AccountRecoverySetting AdminCreateUserConfig AutoVerifiedAttributes DeletionProtection DeviceConfiguration "+
			"EmailConfiguration EmailVerificationMessage EmailVerificationSubject LambdaConfig Policies SmsAuthenticationMessage SmsConfiguration "+
			"SmsVerificationMessage UserAttributeUpdateSettings UserPoolAddOns UserPoolName UserPoolTier VerificationMessageTemplate",
			doc{
				"LambdaConfig": doc{}, "AutoVerifiedAttributes": []any{},
				"UserPoolAddOns": doc{"AdvancedSecurityMode": "OFF"}, "UserAttributeUpdateSettings": doc{"AttributesRequireVerificationBeforeUpdate": []any{}},
			})),
		mapped.After(factors+" MfaConfiguration", r.putFactors),
	)
}

// sending completes an UpdateUserPool request before it is sent. It adds the settings that the provider changes with other API calls.
// UpdateUserPool would reset those settings if they were omitted.
// https://docs.aws.amazon.com/cognito-user-identity-pools/latest/APIReference/API_UpdateUserPool.html
func (r pool) sending(ctx context.Context, c *call, in doc) error {
	mapped.Move(in, "Name", "PoolName")
	if mapped.Creating(c) {
		return nil
	}
	// Cognito returns both TemporaryPasswordValidityDays and UnusedAccountValidityDays, but rejects an update that contains both. An update
	// that reverts drift is built from values that Cognito returned, so drop UnusedAccountValidityDays.
	if mapped.Text(in, "Policies/PasswordPolicy/TemporaryPasswordValidityDays") != "" && in["AdminCreateUserConfig"] != nil {
		in["AdminCreateUserConfig"] = mapped.Object(in, "AdminCreateUserConfig", "UnusedAccountValidityDays")
	}
	live, err := r.Describe(ctx, c)
	if err == nil {
		in["MfaConfiguration"] = live["MfaConfiguration"]
		for name, standard := range map[string]string{"DeletionProtection": "INACTIVE", "UserPoolTier": "ESSENTIALS"} {
			if !c.Has(name) && live[name] != standard {
				in[name] = live[name]
			}
		}
		// An omitted customer managed key would be replaced with the key that AWS owns.
		// https://github.com/go-to-k/cdkd/blob/d91925fa/src/provisioning/providers/cognito/shared.ts
		if mapped.Text(live, "KeyConfiguration/KeyType") == "CUSTOMER_MANAGED_KEY" {
			in["KeyConfiguration"] = live["KeyConfiguration"]
		}
		in["UserPoolTags"], err = r.TagsOf(ctx, c, live)
	}
	return err
}

// despiteSMSRole repeats an UpdateUserPool without the unchanged SmsConfiguration if Cognito rejects its role. A pool keeps that property
// when it is removed from the template, but the role is usually deleted with it. The request leaves an omitted SmsConfiguration as it is.
// https://github.com/go-to-k/cdkd/blob/d91925fa/src/provisioning/providers/cognito/shared.ts
func despiteSMSRole(f mapped.Facet) mapped.Facet {
	put := f.Put
	f.Put = func(ctx context.Context, c *call) error {
		err := put(ctx, c)
		if !strings.HasPrefix(awscall.Code(err), "InvalidSmsRole") || c.Changed("SmsConfiguration") {
			return err
		}

		without := *c
		without.Properties = collections.Omit(c.Properties, "SmsConfiguration")
		return put(ctx, &without)
	}
	return f
}

func firstFactors(p doc) []string {
	return sdk.Texts(jsonapi.At(p, "Policies/SignInPolicy/AllowedFirstAuthFactors"))
}

// excludes reports whether the MFA settings in p rule out one of the given first factors. Required MFA allows no one-time password, and a
// passkey only if that counts as two factors. UpdateUserPool and SetUserPoolMfaConfig both reject a change that leads to such a pool.
// https://github.com/go-to-k/cdkd/blob/9498cadb/src/provisioning/providers/cognito/mfa-preflight.ts
func excludes(p doc, first []string) bool {
	allowed := []string{"PASSWORD"}
	if mapped.Text(p, "WebAuthnFactorConfiguration") == "MULTI_FACTOR_WITH_USER_VERIFICATION" {
		allowed = append(allowed, "WEB_AUTHN")
	}
	return mapped.Text(p, "MfaConfiguration") == "ON" && len(sdk.Without(first, allowed)) > 0
}

// mayRelaxMFA reports whether an update may have to change the MFA settings before it calls UpdateUserPool. A factor must be disabled
// before its configuration is removed, and enabled after its configuration is added.
func mayRelaxMFA(c *call) bool {
	was := enabled(c.Previous)
	switch {
	case len(was) == 0:
		return false
	case excludes(c.Previous, firstFactors(c.Properties)):
		return true
	case !c.Changed("EnabledMfas") && !c.Changed("MfaConfiguration"):
		return false
	}

	addsFactor := len(sdk.Without(enabled(c.Properties), was)) > 0
	return !addsFactor || c.Removed("SmsConfiguration")
}

// relaxMFA changes the MFA settings before UpdateUserPool, unless that call first has to remove a first factor that they rule out.
func (r pool) relaxMFA(ctx context.Context, c *call) error {
	if c.Text("MfaConfiguration") == "ON" && c.Changed("Policies") {
		live, err := r.Describe(ctx, c)
		if err != nil || excludes(c.Properties, firstFactors(live)) {
			return err
		}
	}
	return r.putFactors(ctx, c)
}

// enabled returns the enabled MFA factors. If a template turns MFA on without naming a factor, the factor is SMS.
func enabled(p doc) []string {
	switch {
	case cmp.Or(mapped.Text(p, "MfaConfiguration"), "OFF") == "OFF":
		return nil
	case p["EnabledMfas"] == nil:
		return []string{"SMS_MFA"}
	}
	return sdk.Texts(p["EnabledMfas"])
}

func (r pool) putFactors(ctx context.Context, c *call) error {
	p := c.Properties
	in := doc{"MfaConfiguration": cmp.Or(c.Text("MfaConfiguration"), "OFF")}
	if len(enabled(p)) > 0 && slices.Contains(enabled(c.Previous), "SOFTWARE_TOKEN_MFA") {
		in["SoftwareTokenMfaConfiguration"] = doc{"Enabled": false}
	}
	for _, factor := range enabled(p) {
		switch factor {
		case "SMS_MFA":
			in["SmsMfaConfiguration"] = r.Input(c, "SmsAuthenticationMessage", "SmsConfiguration")
		case "SOFTWARE_TOKEN_MFA":
			in["SoftwareTokenMfaConfiguration"] = doc{"Enabled": true}
		case "EMAIL_OTP":
			in["EmailMfaConfiguration"] = doc{}
		default:
			return sdk.Invalid("EnabledMfas can have SMS_MFA, SOFTWARE_TOKEN_MFA and EMAIL_OTP")
		}
	}
	// Cognito rejects OFF together with the settings of any factor.
	if in["MfaConfiguration"] != "OFF" && (c.Has("EmailAuthenticationMessage") || c.Has("EmailAuthenticationSubject")) {
		in["EmailMfaConfiguration"] = doc{"Message": p["EmailAuthenticationMessage"], "Subject": p["EmailAuthenticationSubject"]}
	}
	if passkeys := r.Renames.Apply(doc{
		"RelyingPartyId": p["WebAuthnRelyingPartyID"], "UserVerification": p["WebAuthnUserVerification"], "FactorConfiguration": p["WebAuthnFactorConfiguration"],
	}); len(passkeys) > 0 {
		in["WebAuthnConfiguration"] = passkeys
	}
	return r.Do(ctx, c, "SetUserPoolMfaConfig", in)
}

// byName indexes user attributes by name. As in templates, the names have no "dev:" or "custom:" prefix.
func byName(attributes []any) map[string]doc {
	out := map[string]doc{}
	for _, a := range attributes {
		name := strings.TrimPrefix(strings.TrimPrefix(mapped.Text(a, "Name"), "dev:"), "custom:")
		out[name] = mapped.Object(a, "")
		out[name]["Name"] = name
	}
	return out
}

// addAttributes adds new user attributes. Cognito can't change or remove an existing attribute. Removing an attribute from the template is
// ignored, because otherwise an update that added an attribute could not be rolled back.
func (r pool) addAttributes(ctx context.Context, c *call) error {
	described, err := r.Describe(ctx, c)
	if err != nil {
		return err
	}
	before := byName(mapped.List(c.Previous, "Schema"))
	live := byName(mapped.List(described, "SchemaAttributes"))
	var added []any
	for _, a := range mapped.List(c.Properties, "Schema") {
		switch name := mapped.Text(a, "Name"); {
		case live[name] == nil:
			added = append(added, a)
		case !sdk.Same(c.Type, "", before[name], a) && !sdk.Covers(c.Type, "", live[name], a):
			return sdk.Invalid("Schema: an attribute that the pool has can't be changed: add one with another name")
		}
	}
	for some := range slices.Chunk(added, 25) {
		if err := r.Do(ctx, c, "AddCustomAttributes", doc{"CustomAttributes": some}); err != nil {
			return err
		}
	}
	return nil
}

// reading adjusts the result of a read. It omits the user attributes that the template does not list, because every pool has twenty
// standard attributes.
func (r pool) reading(ctx context.Context, c *call, described doc) error {
	live := byName(mapped.List(described, "SchemaAttributes"))
	var attributes, on []any
	for _, a := range mapped.List(c.Known("Schema"), "") {
		if have := live[mapped.Text(a, "Name")]; have != nil {
			attributes = append(attributes, have)
		}
	}
	described["Schema"] = attributes
	if !mapped.Wanted(c, factors) {
		return nil
	}
	mfa, err := r.Ask(ctx, c, "GetUserPoolMfaConfig", nil)
	if jsonapi.At(mfa, "SmsMfaConfiguration/SmsConfiguration") != nil {
		on = append(on, "SMS_MFA")
	}
	if mapped.True(mfa, "SoftwareTokenMfaConfiguration/Enabled") {
		on = append(on, "SOFTWARE_TOKEN_MFA")
	}
	if mfa["EmailMfaConfiguration"] != nil {
		on = append(on, "EMAIL_OTP")
	}
	described["EnabledMfas"] = on
	for prefix, part := range map[string]string{"EmailAuthentication": "EmailMfaConfiguration", "WebAuthn": "WebAuthnConfiguration"} {
		for name, v := range mapped.Object(mfa, part) {
			described[prefix+name] = v
		}
	}
	return err
}
