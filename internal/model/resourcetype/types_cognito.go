package resourcetype

var cognitoTypes = []Facts{
	{
		Type:         "AWS::Cognito::IdentityPool",
		SharesID:     true,
		Removals:     []Removal{{Source: removal, Resets: values{"AllowClassicFlow": false}}},
		ComparedWith: []Source{recordings},
	},
	{Type: "AWS::Cognito::IdentityPoolRoleAttachment", IDFrom: []string{"IdentityPoolId"}, Slots: []Slot{{On: "IdentityPoolId"}}},
	{
		Type:         "AWS::Cognito::UserPool",
		Name:         NameRule{Property: "UserPoolName", MaxLen: 128},
		SharesID:     true,
		IDAttributes: []string{"UserPoolId"},
		ARN:          ARN{"Arn", "cognito-idp", "userpool/{id}"},
		Stateful:     true,
		Safeguards:   []Safeguard{protection("DeletionProtection", "INACTIVE", "ACTIVE")},
		Removals: []Removal{
			{Source: replaces("UpdateUserPool", cognito), Resets: values{"UserPoolAddOns": values{"AdvancedSecurityMode": "OFF"}}},
			{Source: followed("cognito"), Resets: values{"MfaConfiguration": "OFF"}},
			{Source: unknown, Kept: "DeletionProtection UserPoolTier"},
		},
		NotReadBack: []Unverified{{
			"EmailVerificationMessage EmailVerificationSubject SmsVerificationMessage UnusedAccountValidityDays VerificationMessageTemplate", ignored,
		}},
		ComparedWith: []Source{recordings},
	},
	{
		Type:            "AWS::Cognito::UserPoolClient",
		SecretAttribute: "ClientSecret",
		Removals: []Removal{{
			Source: replaces("UpdateUserPoolClient", cognito), Resets: values{"EnableTokenRevocation": true, "RefreshTokenValidity": Described("30 days")},
		}},
		ComparedWith: []Source{recordings},
	},
	{
		Type:         "AWS::Cognito::UserPoolDomain",
		SharesID:     true,
		Removals:     []Removal{{Source: unknown, Kept: "ManagedLoginVersion"}},
		ComparedWith: []Source{recordings},
	},
	{Type: "AWS::Cognito::UserPoolRiskConfigurationAttachment", Slots: []Slot{{On: "UserPoolId ClientId"}}},
	{Type: "AWS::Cognito::UserPoolUICustomizationAttachment", Slots: []Slot{{On: "UserPoolId ClientId"}}},
}

const cognito = "cognito-user-identity-pools/latest/APIReference"
