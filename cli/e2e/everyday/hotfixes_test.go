//go:build emulators

package everyday

import (
	"maps"

	"github.com/aws/aws-sdk-go-v2/service/cloudwatchlogs"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	ec2types "github.com/aws/aws-sdk-go-v2/service/ec2/types"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	lambdatypes "github.com/aws/aws-sdk-go-v2/service/lambda/types"
)

// typedValue stands for a secret that somebody has typed into the console.
const typedValue = "typed-by-hand"

// hotfix is a change by hand, and an edit of the app that overwrites it.
type hotfix struct {
	// The change applies to the property of a resource of this type that declares the property needs.
	typeName, property, needs string
	apply                     func(a *account, physicalID string)
	edit                      func(properties object)
	// These are the levels that the edit reaches only because of the change.
	stateful, broadening bool
}

var hotfixes = []hotfix{
	{
		typeName: "AWS::IAM::Role", property: "AssumeRolePolicyDocument", needs: "AssumeRolePolicyDocument", broadening: true,
		apply: func(a *account, name string) {
			const revoked = `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"sts:AssumeRole","Principal":{"Service":"glue.amazonaws.com"}}]}`
			must(iam.NewFromConfig(a.plain).UpdateAssumeRolePolicy(a.t.Context(), &iam.UpdateAssumeRolePolicyInput{RoleName: &name, PolicyDocument: new(revoked)}))
		},
		edit: func(properties object) { properties["AssumeRolePolicyDocument"].(object)["Id"] = "Edited" },
	},
	{
		typeName: "AWS::Logs::LogGroup", property: "RetentionInDays", needs: "RetentionInDays", stateful: true,
		apply: func(a *account, name string) {
			in := &cloudwatchlogs.PutRetentionPolicyInput{LogGroupName: &name, RetentionInDays: new(int32(3653))}
			must(cloudwatchlogs.NewFromConfig(a.plain).PutRetentionPolicy(a.t.Context(), in))
		},
		edit: func(properties object) { properties["RetentionInDays"] = 1827 },
	},
	{
		typeName: "AWS::Lambda::Function", property: "Environment", needs: "Role",
		apply: func(a *account, name string) {
			client := lambda.NewFromConfig(a.plain)
			variables := map[string]string{"KEY": typedValue}
			if now := must(client.GetFunctionConfiguration(a.t.Context(), &lambda.GetFunctionConfigurationInput{FunctionName: &name})).Environment; now != nil {
				maps.Copy(variables, now.Variables)
			}
			in := &lambda.UpdateFunctionConfigurationInput{FunctionName: &name, Environment: &lambdatypes.Environment{Variables: variables}}
			must(client.UpdateFunctionConfiguration(a.t.Context(), in))
		},
		edit: func(properties object) {
			if properties["Environment"] == nil {
				properties["Environment"] = object{"Variables": object{}}
			}
			properties["Environment"].(object)["Variables"].(object)["EDITED"] = "yes"
		},
	},
	{
		typeName: "AWS::EC2::VPC", property: "Tags", needs: "Tags",
		apply: func(a *account, id string) {
			in := &ec2.CreateTagsInput{Resources: []string{id}, Tags: []ec2types.Tag{{Key: new("Name"), Value: new("renamed")}}}
			must(ec2.NewFromConfig(a.plain).CreateTags(a.t.Context(), in))
		},
		edit: func(properties object) { properties["Tags"] = []any{object{"Key": "Name", "Value": "edited"}} },
	},
}
