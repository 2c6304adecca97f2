package diff

import (
	"encoding/json"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/state"
)

func TestWhichDeployedResourcesGrantAccess(t *testing.T) {
	policy := func(effect string) string {
		return `{"PolicyDocument": {"Statement": [{"Effect": "` + effect + `", "Action": "sqs:*", "Resource": "*"}]}}`
	}
	for _, tt := range []struct {
		name, typ, properties string
		want                  bool
	}{
		{"a policy that allows", "AWS::IAM::Policy", policy("Allow"), true},
		{"a policy that only denies", "AWS::SQS::QueuePolicy", policy("Deny"), false},
		{"an ingress rule", "AWS::EC2::SecurityGroupIngress", `{"GroupId": "sg-1", "IpProtocol": "-1", "CidrIp": "0.0.0.0/0"}`, true},
		{"a group without rules", "AWS::EC2::SecurityGroup", `{"GroupDescription": "test"}`, false},
		{"a permission", "AWS::Lambda::Permission", `{"FunctionName": "f", "Action": "lambda:InvokeFunction", "Principal": "*"}`, true},
		{"an access key", "AWS::IAM::AccessKey", `{"UserName": "ci"}`, true},
		{"a scaling policy", "AWS::ApplicationAutoScaling::ScalingPolicy", `{"PolicyType": "TargetTrackingScaling"}`, false},
		{"a task definition", "AWS::ECS::TaskDefinition", `{"TaskRoleArn": "arn:aws:iam::111111111111:role/r"}`, false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			r := &state.Resource{ResourceType: tt.typ}
			if err := json.Unmarshal([]byte(tt.properties), &r.Properties); err != nil {
				t.Fatal(err)
			}

			if got := GrantsAccess(r); got != tt.want {
				t.Errorf("GrantsAccess = %v, want %v", got, tt.want)
			}
		})
	}
}
