package diff

import "testing"

// CloudFormation keeps the address (https://github.com/go-to-k/cdkd/blob/35bc8295/src/provisioning/providers/ec2/igw-eip.ts).
func TestAnotherDomainDoesNotReplaceAnElasticIPAddress(t *testing.T) {
	address := func(domain string) string {
		return `{"Address":{"Type":"AWS::EC2::EIP","Properties":{"Domain":"` + domain + `"}}}`
	}

	result, _ := change(t, address("standard"), address("vpc"))

	if len(result.Changes) != 1 || result.Changes[0].Action != ActionUpdate {
		t.Errorf("the plan is %q, want an update", brief(result.Changes))
	}
}
