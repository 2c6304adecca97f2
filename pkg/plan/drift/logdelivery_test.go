package drift

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/state"
)

func TestWhatLogDeliveryAddsToABucketsPolicyIsNoDrift(t *testing.T) {
	type fields = map[string]any
	own := fields{"Effect": "Deny", "Principal": "*", "Action": "s3:*", "Resource": "arn:aws:s3:::logs/*"}
	delivery := fields{
		"Sid": "AWSLogDeliveryWrite1", "Effect": "Allow", "Principal": fields{"Service": deliveryService},
		"Action": "s3:PutObject", "Resource": "arn:aws:s3:::logs/AWSLogs/1/*",
	}
	policy := func(statements ...any) fields {
		return fields{"Bucket": "logs", policyDocument: fields{"Statement": statements}}
	}
	s := Subject{Resource: &state.Resource{
		ResourceType: "AWS::S3::BucketPolicy", PhysicalID: "logs", Properties: policy(own), ObservedProperties: policy(own),
	}}

	for name, c := range map[string]struct {
		change  fields
		isDrift bool
	}{
		"as AWS writes it":  {nil, false},
		"another ID":        {fields{"Sid": "Mine"}, true},
		"another principal": {fields{"Principal": "*"}, true},
		"another action":    {fields{"Action": "s3:GetObject"}, true},
		"another bucket":    {fields{"Resource": "arn:aws:s3:::logs2/*"}, true},
	} {
		if found, _ := s.Compare(policy(own, collections.Merge(delivery, c.change))); (len(found) > 0) != c.isDrift {
			t.Errorf("%s: the drift is %v", name, found)
		}
	}

	reverted := statementsIn(s.Revert(policy(delivery), []string{policyDocument}).Desired)
	if len(reverted) != 2 {
		t.Errorf("a revert returns to %v", reverted)
	}
}

func TestAPIGatewayCompletesTheResourceOfAPolicy(t *testing.T) {
	const api = "arn:aws:execute-api:us-east-1:111122223333:abc123"
	for live, want := range map[string]bool{api + "/prod/*": true, api + "/*": false, "arn:aws:execute-api:*:*:*/prod/*": false} {
		if Alike("execute-api:/prod/*", live) != want {
			t.Errorf("whether %s is alike is not %t", live, want)
		}
	}
}
