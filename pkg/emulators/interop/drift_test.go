//go:build emulators

package interop

import (
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"
	"github.com/aws/aws-sdk-go-v2/service/iam"
)

func TestManualGrantsAreDriftButGrantsOfAnotherStackAreNot(t *testing.T) {
	w := newWorld(t)
	w.write("grants", 1, 1, nil)
	w.mustRun("deploy --all --yes", "drift --all")
	grant := func() {
		must(iam.NewFromConfig(w.cfg).PutRolePolicy(t.Context(), &iam.PutRolePolicyInput{
			RoleName: new("worker"), PolicyName: new("everything"),
			PolicyDocument: new(`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"*","Resource":"*"}]}`),
		}))
		must(ec2.NewFromConfig(w.cfg).AuthorizeSecurityGroupIngress(t.Context(), &ec2.AuthorizeSecurityGroupIngressInput{
			GroupId:       &w.loadState("Base").Resources["Group"].PhysicalID,
			IpPermissions: []types.IpPermission{{IpProtocol: new("tcp"), FromPort: new(int32(22)), ToPort: new(int32(22)), IpRanges: []types.IpRange{{CidrIp: new("0.0.0.0/0")}}}},
		}))
	}
	grant()
	said, _ := w.run(1, w.slipway("drift Base --json"))
	for text, drifted := range map[string]bool{"everything": true, "0.0.0.0/0": true, "jobs": false, "10.0.0.0/8": false} {
		if strings.Contains(said, text) != drifted {
			t.Errorf("%s has drifted: %t, but the report is\n%s", text, drifted, said)
		}
	}
	w.mustRun("drift Base --revert --yes", "drift --all")
	w.expect(w.policies("worker"), "jobs")
	grant()
	w.mustRun("drift Base --accept --yes", "drift --all", "diff --fail")
	w.expect(slices.Sorted(slices.Values(w.policies("worker"))), "everything", "jobs")
	w.checkNoSecretsStored()
}
