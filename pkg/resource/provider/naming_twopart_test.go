package provider

import (
	"strings"
	"testing"
)

// The CDK expects the form of CloudFormation's names, such as the recorded AppSecretFAB5164C-dJ2LiOENJfDC.
func TestOnlyTheSecretOfAMarkedStackGetsANameInTwoParts(t *testing.T) {
	const secret, end = "AWS::SecretsManager::Secret", "0123456789ab"
	long := strings.Repeat("s", 128)

	for name, test := range map[string]struct {
		req  Request
		want string
	}{
		"a marked stack":        {Request{Type: secret, Stack: "prod-eu", NameEnd: end, TwoPartName: true}, "prodeuApiKey-" + end},
		"a nested stack":        {Request{Type: secret, Stack: "prod-eu~Db", NameEnd: end, TwoPartName: true}, "prodeuDbApiKey-" + end},
		"a very long name":      {Request{Type: secret, Stack: long + long, NameEnd: end, TwoPartName: true}, long + "ApiKey-" + end},
		"an earlier stack":      {Request{Type: secret, Stack: "prod-eu", NameEnd: end, BalancedName: true}, "prod-eu-ApiKey-" + end},
		"no instance ID":        {Request{Type: secret, Stack: "prod-eu", TwoPartName: true}, "prod-eu-ApiKey"},
		"another resource type": {Request{Type: "AWS::Kinesis::Stream", Stack: "prod-eu", NameEnd: end, TwoPartName: true}, "prod-eu-ApiKey-" + end},
	} {
		t.Run(name, func(t *testing.T) {
			test.req.LogicalID = "ApiKey"

			if got := withName(test.req).Properties["Name"]; got != test.want {
				t.Errorf("the name is %s, want %s", got, test.want)
			}
		})
	}
}
