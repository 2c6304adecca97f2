package resourcetype

var cognitoTypes = []Facts{
	{
		Type:     "AWS::Cognito::IdentityPool",
		SharesID: true,
		Removals: []Removal{{Source: removal, Resets: values{"AllowClassicFlow": false}}},
		ComparedWith: []Source{
			recorded("4df2823b", "cognito-identity/update_identity_pool_full_replacement_clears_fields").about("an update clears what it is not sent"),
		},
	},
	{
		Type:   "AWS::Cognito::IdentityPoolRoleAttachment",
		IDFrom: []string{"IdentityPoolId"},
		Slots:  []Slot{{On: "IdentityPoolId"}},
		Access: Access{Grants: "roles of an identity pool", Grantee: "IdentityPoolId"},
	},
	{
		Type:         "AWS::Cognito::UserPool",
		Name:         NameRule{Property: "UserPoolName", MaxLen: 128},
		SharesID:     true,
		IDAttributes: []string{"UserPoolId"},
		ARN:          ARN{"Arn", "cognito-idp", "userpool/{id}"},
		Safeguards:   []Safeguard{protection("DeletionProtection", "INACTIVE", "ACTIVE")},
		// UpdateUserPool has no parameter for the sign-in settings. A replacement would lose the users.
		Immutable: []string{"AliasAttributes", "UsernameAttributes", "UsernameConfiguration"},
		Removals: []Removal{
			{Source: replaces("UpdateUserPool", cognito), Resets: values{"UserPoolAddOns": values{"AdvancedSecurityMode": "OFF"}}},
			{
				Source: comparedAt("d91925fa", "src/provisioning/providers/cognito/mfa-apply.ts"),
				Kept: "AccountRecoverySetting DeletionProtection IssuerConfiguration Policies SmsConfiguration UserPoolTier " +
					under("Policies", "PasswordPolicy SignInPolicy"),
				Resets: values{"MfaConfiguration": "OFF"},
			},
		},
		NotReadBack: []Unverified{{
			"EmailVerificationMessage EmailVerificationSubject SmsVerificationMessage UnusedAccountValidityDays VerificationMessageTemplate", ignored,
		}},
		ComparedWith: []Source{
			recorded("4df2823b", "cognito-idp/add_custom_attributes_duplicate_name_rejected").about("the error for a duplicate attribute"),
		},
		Attribute: userPoolAttribute,
	},
	{
		Type:            "AWS::Cognito::UserPoolClient",
		SecretAttribute: "ClientSecret",
		Removals: []Removal{
			// CloudFormation's handler keeps all three settings, so only the SDK provider makes these resets.
			{Source: documentedDefault("cognito-userpoolclient"), Resets: values{
				"EnableTokenRevocation": true, "RefreshTokenValidity": Described("30 days"),
			}},
			{
				Source: Source{Peer, "a test of Cloud Control", github + "go-to-k/cdk-real-drift/blob/c00ed982/src/revert/plan.ts#L338", true},
				Kept:   "AuthSessionValidity",
			},
		},
		ComparedWith: []Source{
			recorded("4df2823b", "cognito-idp/update_user_pool_client_reflects_changes").about("the request of an update"),
		},
	},
	{
		Type: "AWS::Cognito::UserPoolDomain",
		// A pool can have one prefix and one custom domain.
		UniqueBy:     []string{"UserPoolId", "CustomDomainConfig"},
		OnePerParent: true,
		SharesID:     true,
		Removals:     []Removal{{Source: measuredRemovals, Kept: "ManagedLoginVersion"}},
		ComparedWith: []Source{
			recorded("4df2823b", "cognito-idp/user_pool_domain_lifecycle").about(notFoundError),
		},
	},
	{Type: "AWS::Cognito::UserPoolRiskConfigurationAttachment", Slots: []Slot{{On: "UserPoolId ClientId"}}},
	{Type: "AWS::Cognito::UserPoolUICustomizationAttachment", Slots: []Slot{{On: "UserPoolId ClientId"}}},
	{Type: "AWS::Cognito::UserPoolUserToGroupAttachment", Access: Access{Grants: "group membership", Grantee: "Username"}},
}

const cognito = "cognito-user-identity-pools/latest/APIReference"
