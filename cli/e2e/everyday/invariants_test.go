//go:build emulators

package everyday

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	ec2types "github.com/aws/aws-sdk-go-v2/service/ec2/types"
	"github.com/aws/aws-sdk-go-v2/service/iam"

	"github.com/slipway-cdk/slipway/internal/testsupport/slow"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
)

// These constants describe violations of the invariants that are checked after every mutating call.
const (
	invariantInUse   = "deletes what a live or draining revision uses"
	invariantAccess  = "interrupts access that both templates grant"
	invariantPolicy  = "switches code before its policy is in force"
	invariantForeign = "changes a resource that somebody else owns"
)

// invariants checks the rules that a deploy must never break, such as "don't delete a resource that is still in use". It reads the account
// with plain SDK calls, and not through Slipway's resource providers.
type invariants struct {
	*account
	foreignFacts []string
	// grants lists the access that each role and security group currently allows.
	grants map[string][]string
	// revoked maps each removed grant to the call that first removed it.
	revoked map[string]string
	early   earlyJudge
	// destroying is set when the whole app is deleted.
	destroying bool
	// violations lists the invariants that were violated since the last call to report.
	violations []string
}

func newInvariants(a *account) invariants {
	return invariants{
		account: a, foreignFacts: a.foreign(), grants: map[string][]string{}, revoked: map[string]string{}, early: earlyJudge{written: map[string]bool{}},
	}
}

func (l *invariants) addViolation(law, format string, values ...any) {
	l.logf("LAW: %s: %s", law, fmt.Sprintf(format, values...))
	l.violations = append(l.violations, law)
}

// report returns the invariants that were violated since the previous call.
func (l *invariants) report() []string {
	broken := slices.Compact(slices.Sorted(slices.Values(l.violations)))
	l.violations = nil
	return broken
}

func (l *invariants) check(c slow.Call, r *http.Request, succeeded bool) {
	if strings.Contains(r.URL.Path, "foreign") || bytes.Contains(c.Body, []byte("foreign")) {
		l.checkForeign(c.String())
	}
	if !succeeded {
		return
	}
	// Nothing that is still serving traffic may use the deleted resource. The exception is a bucket policy during a destroy: the policy
	// refers to the CloudFront distribution, so CloudFormation also deletes it before the distribution.
	if name := deletedBy(c); name != "" && !(l.destroying && r.URL.Query().Has("policy")) {
		used := regexp.MustCompile(`[^\w-]` + regexp.QuoteMeta(name) + `[^\w-]`)
		for _, revision := range l.slow.Serving() {
			if used.MatchString(revision.Text) {
				l.addViolation(invariantInUse, "%s deletes %s, which %s uses", c, name, revision.Of)
			}
		}
	}
	for law, deploying := range l.early.judge(c, l.slow.Deploying()) {
		l.addViolation(law, "%s is sent while the %s %s is deploying", c, deploying.Type, deploying.ID)
	}
	if method, function, part := c.Function(); method == "PUT" && part == "code" && l.slow.AwaitsPolicy(function) {
		l.addViolation(invariantPolicy, "%s", c)
	}
	switch {
	case c.Service == "iam" && c.Field("RoleName") != "":
		l.observe(c, c.Field("RoleName"), l.roleGrants(c.Field("RoleName")))
	case c.Service == "iam" && strings.Contains(c.Operation, "PolicyVersion"):
		for owner := range l.grants {
			if !strings.HasPrefix(owner, "sg-") {
				l.observe(c, owner, l.roleGrants(owner))
			}
		}
	case c.Service == "ec2" && strings.Contains(c.Operation, "SecurityGroup") && c.Field("GroupId") != "":
		l.observe(c, c.Field("GroupId"), l.groupGrants(c.Field("GroupId")))
	}
}

func (l *invariants) checkForeign(after string) {
	now := l.foreign()
	for _, fact := range l.foreignFacts {
		if !slices.Contains(now, fact) {
			l.addViolation(invariantForeign, "after %s it is no longer true that %s", after, fact)
		}
	}
}

// deletes lists the calls that delete a resource that an ECS task or a CloudFront distribution may be using. Each value is the request
// field that identifies the resource.
var deletes = map[string]string{
	"dynamodb DeleteTable": "TableName", "ec2 DeleteSecurityGroup": "GroupId", "ec2 DeleteSubnet": "SubnetId",
	"ecs DeregisterTaskDefinition": "taskDefinition", "elasticloadbalancing DeleteTargetGroup": "TargetGroupArn", "iam DeleteRole": "RoleName",
	"logs DeleteLogGroup": "logGroupName", "secretsmanager DeleteSecret": "SecretId", "sns DeleteTopic": "TopicArn",
	"sqs DeleteQueue": "QueueUrl", "ssm DeleteParameter": "Name",
}

// deletedBy returns the name or ID of the resource that a call deletes. For an ARN or URL, it returns the part after the last "/". It
// returns "" if the call is not a delete. Deleting a bucket's policy counts as deleting the bucket.
func deletedBy(c slow.Call) string {
	if field, ok := deletes[c.String()]; ok {
		return path.Base(c.Field(field))
	}
	if uri, ok := strings.CutPrefix(c.Operation, "DELETE "); ok && (c.Service == "s3" || c.Service == "cloudfront") {
		return path.Base(uri)
	}
	return ""
}

func (l *invariants) observe(c slow.Call, owner string, now []string) {
	for _, grant := range l.grants[owner] {
		key := owner + " " + grant
		if !slices.Contains(now, grant) {
			l.revoked[key] = cmp.Or(l.revoked[key], c.String())
		}
	}
	l.grants[owner] = now
}

// access returns the set of IAM permissions and security group rules that currently apply. Each starts with its role or security group.
func (l *invariants) access() map[string]bool {
	all := map[string]bool{}
	for owner, grants := range l.grants {
		for _, grant := range grants {
			all[owner+" "+grant] = true
		}
	}
	return all
}

// watchAccess starts a check that no IAM permission or security group rule is temporarily removed. Call the returned function to end the
// check. That function records a violation for each permission or rule that exists at the start and at the end, but was missing in between.
func (l *invariants) watchAccess() (judge func()) {
	before := l.access()
	clear(l.revoked)
	return func() {
		after := l.access()
		for _, grant := range slices.Sorted(maps.Keys(l.revoked)) {
			if before[grant] && after[grant] {
				l.addViolation(invariantAccess, "%s removes %s", l.revoked[grant], grant)
			}
		}
	}
}

// roleGrants lists a role's permissions: each pair of action and resource that its own policies allow, and the ARNs of its AWS managed
// policies.
func (l *invariants) roleGrants(role string) []string {
	ctx, client := l.t.Context(), iam.NewFromConfig(l.plain)
	inline, err := client.ListRolePolicies(ctx, &iam.ListRolePoliciesInput{RoleName: &role})
	if err != nil {
		return nil // the role has been deleted
	}
	var grants, documents []string
	for _, name := range inline.PolicyNames {
		documents = append(documents, *must(client.GetRolePolicy(ctx, &iam.GetRolePolicyInput{RoleName: &role, PolicyName: &name})).PolicyDocument)
	}
	for _, p := range must(client.ListAttachedRolePolicies(ctx, &iam.ListAttachedRolePoliciesInput{RoleName: &role})).AttachedPolicies {
		if strings.Contains(*p.PolicyArn, ":aws:policy/") {
			grants = append(grants, *p.PolicyArn)
			continue
		}
		version := must(client.GetPolicy(ctx, &iam.GetPolicyInput{PolicyArn: p.PolicyArn})).Policy.DefaultVersionId
		documents = append(documents, *must(client.GetPolicyVersion(ctx, &iam.GetPolicyVersionInput{PolicyArn: p.PolicyArn, VersionId: version})).PolicyVersion.Document)
	}
	for _, document := range documents {
		for _, s := range must(iampolicy.Parse([]byte(must(url.PathUnescape(document))))).Statement {
			for _, action := range s.Action {
				for _, resource := range s.Resource {
					grants = append(grants, s.Effect+" "+action+" "+resource)
				}
			}
		}
	}
	return grants
}

// groupGrants returns the rules of a security group, with one string for each source or destination of a rule. The format is "direction
// protocol ports peer", as in "egress -1 0-0 0.0.0.0/0".
func (l *invariants) groupGrants(id string) []string {
	out, err := ec2.NewFromConfig(l.plain).DescribeSecurityGroups(l.t.Context(), &ec2.DescribeSecurityGroupsInput{GroupIds: []string{id}})
	if err != nil || len(out.SecurityGroups) == 0 {
		return nil // the security group has been deleted
	}
	var grants []string
	group := out.SecurityGroups[0]
	for direction, rules := range map[string][]ec2types.IpPermission{"ingress": group.IpPermissions, "egress": group.IpPermissionsEgress} {
		for _, rule := range rules {
			add := func(peer *string) {
				grants = append(grants, fmt.Sprintf("%s %s %d-%d %s", direction, *rule.IpProtocol, aws.ToInt32(rule.FromPort), aws.ToInt32(rule.ToPort), aws.ToString(peer)))
			}
			for _, peer := range rule.IpRanges {
				add(peer.CidrIp)
			}
			for _, peer := range rule.Ipv6Ranges {
				add(peer.CidrIpv6)
			}
			for _, peer := range rule.UserIdGroupPairs {
				add(peer.GroupId)
			}
		}
	}
	return grants
}

// openGroups counts the security groups that allow all outbound IPv4 traffic. It considers only groups that Slipway's calls have changed.
func (l *invariants) openGroups() int {
	n := 0
	for grant := range l.access() {
		if strings.Contains(grant, " egress -1 ") && strings.HasSuffix(grant, " 0.0.0.0/0") {
			n++
		}
	}
	return n
}
