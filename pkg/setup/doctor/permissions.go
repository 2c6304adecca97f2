package doctor

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/arn"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/accounts/statebucket"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/setup/doctor/finding"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	store "github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
)

// permissions checks the caller's IAM permissions with the policy simulator. If a control plane is installed, it checks the permissions to
// deploy through it. Otherwise it checks the permissions on the state bucket that --direct needs. If the simulator call fails, it tries to
// list the bucket instead.
func (x *checkRun) permissions(ctx context.Context, bucket statebucket.Found, found bool, plane descriptor.Descriptor, has bool) {
	const name = "permissions"
	var needed []iampolicy.Statement
	switch {
	case has:
		needed = descriptor.CallerPolicy(plane.Scope(x.Plane)).Statement
		// Don't require s3:GetEncryptionConfiguration. It is needed only if a policy requires uploads to have the server-side encryption
		// header. If it is missing then, the failed upload's error message tells the user.
		needed = slices.DeleteFunc(needed, func(s iampolicy.Statement) bool { return slices.Contains(s.Action, "s3:GetEncryptionConfiguration") })
		// A deploy does not need the read-only role, and a copy of an earlier caller policy lacks it.
		needed = slices.DeleteFunc(needed, func(s iampolicy.Statement) bool { return s.Sid == descriptor.ReadOnlyRoleStatement })
	case found:
		arn := "arn:" + partition(x.arn) + ":s3:::" + bucket.Name
		needed = []iampolicy.Statement{
			iampolicy.Allow("Objects", []string{"s3:GetObject", "s3:PutObject", "s3:DeleteObject"},
				arn+"/"+cmp.Or(x.Bucket.Prefix, layout.DefaultPrefix)+"/*", arn+"/"+layout.SlipwayPrefix+"*"),
			iampolicy.Allow("List", []string{"s3:ListBucket"}, arn),
		}
	default:
		return
	}
	if source, ok := principal(x.arn); ok {
		answer, err := x.simulate(ctx, source, needed)
		switch {
		case err == nil && len(answer.denied) > 0:
			x.addCheck(name, finding.Failed, source+" may not "+strings.Join(answer.denied, ", "), x.permissionsAdvice(has))
			return
		case err == nil && len(answer.depends) > 0:
			x.addCheck(name, finding.Unknown, "what "+source+" may do depends on "+strings.Join(answer.depends, ", ")+", which the simulation does not know", x.permissionsAdvice(has))
			return
		case err == nil:
			x.addCheck(name, finding.OK, source+" has the permissions for a deploy, according to IAM", "")
			return
		}
	}
	if !found {
		x.addCheck(name, finding.Unknown, "the permissions could not be simulated (iam:SimulatePrincipalPolicy)", "")
		return
	}
	_, err := store.NewClient(x.Config, bucket.Region).ListObjectsV2(ctx, &s3.ListObjectsV2Input{
		Bucket: &bucket.Name, ExpectedBucketOwner: &bucket.Owner, Prefix: aws.String(layout.DefaultPrefix + "/"), MaxKeys: aws.Int32(1),
	})
	switch {
	case has && err != nil:
		x.addCheck(name, finding.Unknown, "the permissions could not be simulated (iam:SimulatePrincipalPolicy); the state bucket can't be read, which is expected for callers of a control plane", "")
	case err != nil:
		x.addCheck(name, finding.Failed, "the state bucket can't be listed: "+err.Error(), "Ask for s3:ListBucket, GetObject, PutObject and DeleteObject on it.")
	default:
		x.addCheck(name, finding.OK, "the state bucket can be listed; the other permissions could not be simulated (iam:SimulatePrincipalPolicy)", "")
	}
}

// permissionsAdvice tells the user where to find the required permissions.
func (x *checkRun) permissionsAdvice(has bool) diag.Text {
	if has {
		return diag.Say(diag.Slipway("doctor").Flags("--print-caller-policy"), " prints what is needed.")
	}
	return diag.Say("docs/reference/permissions.md lists the bucket permissions that --direct needs.")
}

// principal converts a caller's ARN to the ARN of the IAM user or role. The ARN of an assumed-role session omits the role's path, so the
// result is wrong for a role that has a path. IAM's policy simulator then fails, and the permissions check lists the state bucket instead.
func principal(caller string) (string, bool) {
	parsed, err := arn.Parse(caller)
	if err != nil {
		return "", false
	}
	kind, rest, _ := strings.Cut(parsed.Resource, "/")
	switch kind {
	case "user":
		return caller, true
	case "assumed-role":
		role, _, _ := strings.Cut(rest, "/")
		return "arn:" + parsed.Partition + ":iam::" + parsed.AccountID + ":role/" + role, true
	}
	return "", false
}

func partition(text string) string {
	parsed, _ := arn.Parse(text)
	return cmp.Or(parsed.Partition, "aws")
}
