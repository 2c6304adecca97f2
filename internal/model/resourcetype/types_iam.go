package resourcetype

var iamTypes = []Facts{
	{
		Type:               "AWS::IAM::AccessKey",
		SecretAttribute:    "SecretAccessKey",
		SecretOnlyAtCreate: true,
		Removals:           []Removal{{Source: unknown, Kept: "Status"}},
		ComparedWith: []Source{
			recorded("4df2823b", "iam/access_key_limit_concurrency").about("the error for too many keys"),
		},
	},
	{
		Type:        "AWS::IAM::Group",
		Name:        NameRule{Property: "GroupName", MaxLen: 128},
		IAMResource: "group",
		Removals:    []Removal{{Source: unknown, Kept: "Path"}},
		ComparedWith: []Source{
			recorded("4df2823b", "iam/delete_group_with_inline_policy_rejected").about(inUseError),
		},
		Quota:            300,
		InlineSlots:      []InlineSlot{{"Policies", "AWS::IAM::GroupPolicy", "GroupName"}},
		InitiallyUnset:   []string{"ManagedPolicyArns", "Policies"},
		AllSettersListed: true,
	},
	{
		Type:       "AWS::IAM::GroupPolicy",
		Slots:      []Slot{{Kind: groupPolicy, On: "GroupName PolicyName", Global: true}},
		AttachesTo: []string{"GroupName"},
	},
	{
		Type:        "AWS::IAM::InstanceProfile",
		Name:        NameRule{Property: "InstanceProfileName", MaxLen: 128},
		IAMResource: "instance-profile",
		Quota:       1000,
	},
	{
		Type:          "AWS::IAM::ManagedPolicy",
		Name:          NameRule{Property: "ManagedPolicyName", MaxLen: 128},
		IDAttributes:  []string{"PolicyArn"},
		AttachesTo:    []string{"Groups", "Roles", "Users"},
		SetIndirectly: []string{"Groups", "Roles", "Users"},
	},
	{
		Type:   "AWS::IAM::Policy",
		IDFrom: []string{"PolicyName"},
		Slots: []Slot{
			{Kind: rolePolicy, On: "Roles PolicyName", Global: true},
			{Kind: userPolicy, On: "Users PolicyName", Global: true},
			{Kind: groupPolicy, On: "Groups PolicyName", Global: true},
		},
		RecreatedOnExport: true,
		AttachesTo:        []string{"Groups", "Roles", "Users"},
	},
	{
		Type:             "AWS::IAM::Role",
		Name:             NameRule{Property: "RoleName", MaxLen: 64},
		IAMResource:      "role",
		Removals:         []Removal{{Source: documentedDefault("iam-role"), Resets: values{"MaxSessionDuration": 3600}}},
		Quota:            1000,
		InlineSlots:      []InlineSlot{{"Policies", "AWS::IAM::RolePolicy", "RoleName"}},
		InitiallyUnset:   []string{"ManagedPolicyArns", "Policies"},
		AccessLists:      []string{"ManagedPolicyArns", "Policies"},
		AllSettersListed: true,
	},
	{
		Type:       "AWS::IAM::RolePolicy",
		Slots:      []Slot{{Kind: rolePolicy, On: "RoleName PolicyName", Global: true}},
		AttachesTo: []string{"RoleName"},
	},
	{
		Type:        "AWS::IAM::User",
		Name:        NameRule{Property: "UserName", MaxLen: 64},
		IAMResource: "user",
		Removals:    []Removal{{Source: unknown, Kept: "LoginProfile.PasswordResetRequired Path"}},
		ComparedWith: []Source{
			recorded("4df2823b", "iam/access_key_limit_concurrency").about(notFoundError),
		},
		InlineSlots:      []InlineSlot{{"Policies", "AWS::IAM::UserPolicy", "UserName"}},
		InitiallyUnset:   []string{"Groups", "ManagedPolicyArns", "Policies"},
		AllSettersListed: true,
	},
	{
		Type:       "AWS::IAM::UserPolicy",
		Slots:      []Slot{{Kind: userPolicy, On: "UserName PolicyName", Global: true}},
		AttachesTo: []string{"UserName"},
	},
	{Type: "AWS::IAM::UserToGroupAddition", AttachesTo: []string{"Users"}},
}
