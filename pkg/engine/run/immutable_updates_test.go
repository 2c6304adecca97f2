package run_test

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// The provider of VPCs refuses in the middle of its update, so its error does not say that nothing was changed.
func TestAnSDKProvidersOwnRefusalLeadsToAReplacement(t *testing.T) {
	vpc := func(tenancy string) object {
		return one("Vpc", object{"Type": "AWS::EC2::VPC", "Properties": object{"CidrBlock": "10.0.0.0/16", "InstanceTenancy": tenancy}})
	}
	w := newWorld(t)
	w.succeeded(w.deploy(vpc("default")))
	w.cloud.script("update Vpc", script{fails: func(int) *provider.Error {
		return &provider.Error{Kind: provider.KindImmutable, Code: "NotUpdatable", Message: "the tenancy can only be changed to default"}
	}})

	w.succeeded(w.deploy(vpc("dedicated"), unforced), did(counts{Replaced: 1}), lives(1))
	w.hasProperty("Vpc", "InstanceTenancy", "dedicated")
}

func TestThePlanRefusesAnUpdateThatCanNeverSucceed(t *testing.T) {
	for _, c := range []struct {
		typeName      string
		before, after object
		refused       bool
	}{
		{"KMS::Key", object{}, object{"MultiRegion": true}, true},
		{"KMS::Key", object{}, object{"MultiRegion": false, "KeySpec": "SYMMETRIC_DEFAULT"}, false},
		{"EC2::Volume", object{"AvailabilityZone": "us-east-1a"}, object{"AvailabilityZone": "us-east-1b"}, true},
		{"EC2::Volume", object{"AvailabilityZone": "us-east-1a"}, object{"AvailabilityZone": "us-east-1a", "Encrypted": false}, false},
		{"AppSync::GraphQLApi", object{"Name": "a", "AuthenticationType": "AWS_IAM"},
			object{"Name": "a", "AuthenticationType": "AWS_IAM", "Visibility": "PRIVATE"}, true},
	} {
		w := newWorld(t, c.typeName)
		w.succeeded(w.deploy(one("R", typed(c.typeName, c.before))))
		w.cloud.forget()

		h := w.deploy(one("R", typed(c.typeName, c.after)))
		if c.refused {
			w.failed(h, says("can't be updated"), calls())
		} else {
			w.succeeded(h)
		}
	}
}
