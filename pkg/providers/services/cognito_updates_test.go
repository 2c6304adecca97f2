package services

import (
	"maps"
	"net/http"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/sdktest"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

const cognitoPoolType = "AWS::Cognito::UserPool"

// cognitoPool plays a user pool with the rules that were measured on AWS.
// https://github.com/go-to-k/cdkd/blob/9498cadb/src/provisioning/providers/cognito/mfa-preflight.ts
type cognitoPool struct {
	// settings has the fields of DescribeUserPool, and mfa those of GetUserPoolMfaConfig.
	settings, mfa map[string]any
}

func newCognitoPool(properties string) *cognitoPool {
	p := sdktest.Object(properties)
	mfa := map[string]any{"MfaConfiguration": p["MfaConfiguration"], "SoftwareTokenMfaConfiguration": map[string]any{"Enabled": true}}
	if factor := p["WebAuthnFactorConfiguration"]; factor != nil {
		mfa["WebAuthnConfiguration"] = map[string]any{"FactorConfiguration": factor}
	}
	return &cognitoPool{settings: map[string]any{"Id": "p", "Policies": p["Policies"]}, mfa: mfa}
}

func (p *cognitoPool) rejection() string {
	first := sdk.Text(sdk.Dig(p.settings, "Policies/SignInPolicy/AllowedFirstAuthFactors"))
	singleFactor := sdk.Dig(p.mfa, "WebAuthnConfiguration/FactorConfiguration") != "MULTI_FACTOR_WITH_USER_VERIFICATION"
	switch mode := p.mfa["MfaConfiguration"]; {
	case mode == "OFF" && p.mfa["EmailMfaConfiguration"] != nil:
		return "Invalid MFA configuration given, can't turn off MFA and configure an MFA together"
	case mode == "ON" && strings.Contains(first, "_OTP"):
		return "Only PASSWORD and WEB_AUTHN (if configured) can be enabled as an auth factor if MFA is enabled"
	case mode == "ON" && strings.Contains(first, "WEB_AUTHN") && singleFactor:
		return "WEB_AUTHN cannot be used as an auth factor when MFA is enabled if not configured for MFA"
	}
	return ""
}

func (p *cognitoPool) respond(call, sent string) (int, string) {
	next := *p
	switch call {
	case "DescribeUserPool":
		described := maps.Clone(p.settings)
		described["MfaConfiguration"] = p.mfa["MfaConfiguration"]
		return http.StatusOK, sdk.Text(map[string]any{"UserPool": described})
	case "GetUserPoolMfaConfig":
		return http.StatusOK, sdk.Text(p.mfa)
	case "UpdateUserPool":
		next.settings = sdk.Filled(sdktest.Object(sent), p.settings)
	case "SetUserPoolMfaConfig":
		next.mfa = sdktest.Object(sent)
	}

	if message := next.rejection(); message != "" {
		return http.StatusBadRequest, jsonError("InvalidParameterException " + message)
	}
	*p = next
	return http.StatusOK, "{}"
}

func (p *cognitoPool) update(t *testing.T, from, to string) {
	t.Helper()
	operation := sdktest.Operation{Types: setOf(cognitoPoolType), Request: updating(cognitoPoolType, "p", from, to), Answer: p.respond}
	if _, err := operation.Follow(t); err != nil {
		t.Fatalf("the update to %s fails: %v", to, err)
	}

	if got, want := p.mfa["MfaConfiguration"], sdktest.Object(to)["MfaConfiguration"]; got != want {
		t.Errorf("MFA is %v, want %v", got, want)
	}
}

func TestAUserPoolChangesItsMFAAndItsFirstFactorsTogether(t *testing.T) {
	const (
		tokens     = `"EnabledMfas":["SOFTWARE_TOKEN_MFA"]`
		twoFactors = tokens + `,"WebAuthnFactorConfiguration":"MULTI_FACTOR_WITH_USER_VERIFICATION"`
	)
	pool := func(mode, mfa, first string) string {
		return `{"MfaConfiguration":"` + mode + `",` + mfa + `,"Policies":{"SignInPolicy":{"AllowedFirstAuthFactors":[` + first + `]}}}`
	}
	required := pool("ON", tokens, `"PASSWORD"`)

	for name, other := range map[string]string{
		"one-time passwords":                      pool("OPTIONAL", tokens, `"PASSWORD","EMAIL_OTP"`),
		"one-time passwords and a further factor": pool("OPTIONAL", `"EnabledMfas":["SMS_MFA","SOFTWARE_TOKEN_MFA"]`, `"PASSWORD","SMS_OTP"`),
		"passkeys as one factor":                  pool("OPTIONAL", tokens, `"PASSWORD","WEB_AUTHN"`),
		"passkeys as two factors":                 pool("ON", twoFactors, `"PASSWORD","WEB_AUTHN"`),
	} {
		t.Run("it drops "+name, func(t *testing.T) { newCognitoPool(other).update(t, other, required) })
		t.Run("it adds "+name, func(t *testing.T) { newCognitoPool(required).update(t, required, other) })
	}

	t.Run("it drops one-time passwords that an earlier removal has kept", func(t *testing.T) {
		live := newCognitoPool(pool("OPTIONAL", tokens, `"PASSWORD","EMAIL_OTP"`))
		live.update(t, `{"MfaConfiguration":"OPTIONAL",`+tokens+`}`, required)
	})
}

func TestAUserPoolTurnsMFAOffAlthoughItHasAnEmailMessage(t *testing.T) {
	const (
		on  = `{"MfaConfiguration":"OPTIONAL","EnabledMfas":["EMAIL_OTP"],"EmailAuthenticationMessage":"{####}"}`
		off = `{"MfaConfiguration":"OFF","EmailAuthenticationMessage":"{####}"}`
	)
	newCognitoPool(on).update(t, on, off)
}

func TestAnUpdateOfAUserPoolRepeatsItsCustomerManagedKey(t *testing.T) {
	const key = `"KeyConfiguration":{"KeyType":"CUSTOMER_MANAGED_KEY","KmsKeyArn":"k"}`
	pool := exchange{"DescribeUserPool", "", `{"UserPool":{"Id":"p",` + key + `}}`}
	req := updating(cognitoPoolType, "p", `{"UserPoolName":"a"}`, `{"UserPoolName":"b"}`)

	runScript(t, req, "", pool, pool, exchange{"UpdateUserPool", key, "{}"}, pool)
}

func TestAUserPoolIsUpdatedAfterItsSMSRoleWasDeleted(t *testing.T) {
	const role = `"SmsConfiguration":{"SnsCallerArn":"arn:aws:iam::123456789012:role/sms"}`
	pool := exchange{"DescribeUserPool", "", `{"UserPool":{"Id":"p",` + role + `}}`}

	runScript(t, updating(cognitoPoolType, "p", `{"UserPoolName":"a"}`, `{"UserPoolName":"b"}`), "",
		pool, pool, exchange{"UpdateUserPool", role, jsonError("InvalidSmsRoleTrustRelationshipException")},
		pool, exchange{"UpdateUserPool", "!SmsConfiguration", "{}"}, pool)
}

func TestThePlanSaysWhichRemovedSettingsCognitoKeeps(t *testing.T) {
	const policies = `{"Policies":{"PasswordPolicy":{"MinimumLength":12},"SignInPolicy":{"AllowedFirstAuthFactors":["PASSWORD"]}}}`
	for _, c := range []struct{ typeName, from, to, kept string }{
		{cognitoPoolType, policies, `{}`, "Policies"},
		{cognitoPoolType, policies, `{"Policies":{"PasswordPolicy":{"MinimumLength":12}}}`, "Policies.SignInPolicy"},
		{cognitoPoolType, `{"AccountRecoverySetting":{"RecoveryMechanisms":[]}}`, `{}`, "AccountRecoverySetting"},
		{cognitoPoolType, `{"SmsConfiguration":{"ExternalId":"e"}}`, `{}`, "SmsConfiguration"},
		{"AWS::Cognito::UserPoolClient", `{"AuthSessionValidity":10}`, `{}`, "AuthSessionValidity"},
	} {
		t.Run(c.kept, func(t *testing.T) {
			got := provider.RemovedSettings(c.typeName, provider.RouteSDK, sdktest.Object(c.from), sdktest.Object(c.to))

			if len(got) != 1 || got[0].Path != c.kept || got[0].Value != nil {
				t.Errorf("the removed settings are %v, want that %s is kept", got, c.kept)
			}
		})
	}
}

func TestARollbackRestoresTheSettingsThatCognitoWouldKeep(t *testing.T) {
	t.Run("the sign-in policy of a pool", func(t *testing.T) {
		pool := exchange{"DescribeUserPool", "", `{"UserPool":{"Id":"p"}}`}
		req := rollingBack(cognitoPoolType, "p", `{"Policies":{"SignInPolicy":{"AllowedFirstAuthFactors":["PASSWORD","EMAIL_OTP"]}}}`, `{}`)
		req.Former = sdktest.Object(`{"Policies":{"SignInPolicy":{"AllowedFirstAuthFactors":["PASSWORD"]}}}`)

		runScript(t, req, "", pool, pool, exchange{"UpdateUserPool", `"AllowedFirstAuthFactors":["PASSWORD"]`, "{}"}, pool)
	})

	t.Run("the session validity of a client", func(t *testing.T) {
		client := exchange{"DescribeUserPoolClient", "", `{"UserPoolClient":{"ClientId":"c","AuthSessionValidity":10}}`}
		req := rollingBack("AWS::Cognito::UserPoolClient", "p|c", `{"AuthSessionValidity":10}`, `{}`)
		req.Former = map[string]any{"AuthSessionValidity": 3}
		restored := exchange{"DescribeUserPoolClient", "", `{"UserPoolClient":{"ClientId":"c","AuthSessionValidity":3}}`}

		runScript(t, req, "", client, exchange{"UpdateUserPoolClient", `"AuthSessionValidity":3`, "{}"}, restored)
	})
}
