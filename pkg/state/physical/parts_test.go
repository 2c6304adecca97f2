package physical

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/state"
)

func TestAPartNamesAResourceOfOneType(t *testing.T) {
	entry := func(typeName, id, property string, value any) *state.Resource {
		return &state.Resource{ResourceType: typeName, PhysicalID: id, Properties: map[string]any{property: value}}
	}
	named := func(typeName, id string) *state.Resource { return entry("AWS::"+typeName, id, "Other", "") }
	const alias = "arn:aws:lambda:us-east-1:123456789012:function:x:live"
	policy := entry("AWS::S3::BucketPolicy", "x", "Bucket", "x")
	emptier := entry("Custom::S3AutoDeleteObjects", "1", "BucketName", "x")
	grant := entry("AWS::IAM::Policy", "1", "Roles", []any{"x"})
	subscription := entry("AWS::SNS::Subscription", "1", "TopicArn", "arn:aws:sns:us-east-1:123456789012:x")
	for _, c := range []struct {
		part, whole *state.Resource
		want        bool
	}{
		{emptier, named("S3::Bucket", "x"), true},
		{emptier, named("S3::Bucket", "y"), false},
		{emptier, policy, false},
		{emptier, named("Lambda::Function", "x"), false},
		{policy, named("S3::Bucket", "x"), true},
		{entry("AWS::S3::AccessPoint", "1", "Bucket", "x"), policy, false},
		{grant, named("IAM::Role", "x"), true},
		{grant, named("IAM::InstanceProfile", "x"), false},
		{grant, named("DynamoDB::Table", "x"), false},
		{subscription, named("SNS::Topic", "arn:aws:sns:us-east-1:123456789012:x"), true},
		{subscription, named("Lambda::Function", "x"), false},
		{entry("AWS::Lambda::Permission", "1", "FunctionName", alias), named("Lambda::Alias", alias), true},
		{entry("AWS::AppSync::DataSource", "1", "ApiId", "x"), named("AppSync::GraphQLApi", "x"), true},
	} {
		if got := IsPart(c.part, c.whole); got != c.want {
			t.Errorf("IsPart(%s, %s %s) = %t, want %t", c.part.ResourceType, c.whole.ResourceType, c.whole.PhysicalID, got, c.want)
		}
	}
}
