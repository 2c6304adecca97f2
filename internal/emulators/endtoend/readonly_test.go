//go:build emulators

package endtoend

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/aws-sdk-go-v2/service/cloudcontrol"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatchlogs"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/kms"
	"github.com/aws/aws-sdk-go-v2/service/route53"
	sdk "github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/secretsmanager"
	"github.com/aws/aws-sdk-go-v2/service/ssm"
	ssmtypes "github.com/aws/aws-sdk-go-v2/service/ssm/types"
	"github.com/aws/aws-sdk-go-v2/service/sts"

	"github.com/slipway-cdk/slipway/internal/testsupport/releases"
	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// assuming returns the configuration of a session of a role, which cfg assumes. The bridge checks its requests.
func assuming(t *testing.T, cfg aws.Config, role string) aws.Config {
	cfg = cfg.Copy()
	cfg.BaseEndpoint = new(requireEnv(t, bridgeVariable))
	cfg.Credentials = aws.NewCredentialsCache(stscreds.NewAssumeRoleProvider(sts.NewFromConfig(cfg), role))
	return cfg
}

// errorOf drops the response of a call.
func errorOf[T any](_ T, err error) error { return err }

func TestTheReadOnlyRoleIsDeniedWhatItExcludes(t *testing.T) {
	w := newWorld(t)
	ctx := t.Context()
	const role = "arn:aws:iam::" + account + ":role/" + descriptor.ReadOnlyRole
	named := w.callerRole()
	admin := userOf(t, w.prefix)
	// The prefix covers the control plane's log groups too.
	admin.must(t, "onboard", "--reader", named, "--log-prefix", "/aws/", "--yes")
	defer admin.must(t, "onboard", "--reader", "none", "--yes")
	cdkRole := "cdk-hnb659fds-lookup-role-" + randomHex(4)
	lookupRole := createRole(t, w.cfg, account, cdkRole)
	defer w.deleteRole(cdkRole)

	caller := assuming(t, w.cfg, named)
	reader := assuming(t, caller, role)
	parameter := func(name string) error {
		return errorOf(ssm.NewFromConfig(reader).GetParameter(ctx, &ssm.GetParameterInput{Name: &name, WithDecryption: new(true)}))
	}
	stored := func(kind ssmtypes.ParameterType) string {
		name := "/web/" + randomHex(4)
		if _, err := ssm.NewFromConfig(w.cfg).PutParameter(ctx, &ssm.PutParameterInput{Name: &name, Type: kind, Value: new("value")}); err != nil {
			t.Fatal(err)
		}
		return name
	}
	logs := func(cfg aws.Config, group string) error {
		return errorOf(cloudwatchlogs.NewFromConfig(cfg).FilterLogEvents(ctx, &cloudwatchlogs.FilterLogEventsInput{LogGroupName: &group}))
	}
	assume := func(cfg aws.Config, role string) error {
		return errorOf(assuming(t, cfg, role).Credentials.Retrieve(ctx))
	}
	for name, c := range map[string]struct {
		err  error
		code string
	}{
		"the role describes VPCs":        {errorOf(ec2.NewFromConfig(reader).DescribeVpcs(ctx, nil)), ""},
		"it lists hosted zones":          {errorOf(route53.NewFromConfig(reader).ListHostedZonesByName(ctx, nil)), ""},
		"it lists key aliases":           {errorOf(kms.NewFromConfig(reader).ListAliases(ctx, nil)), ""},
		"it reads a String":              {parameter(stored(ssmtypes.ParameterTypeString)), ""},
		"it looks for a parameter":       {parameter("/web/absent"), "ParameterNotFound"},
		"it looks for a log with prefix": {logs(reader, "/aws/lambda/web-absent"), "ResourceNotFoundException"},

		"a log without the prefix":      {logs(reader, "/cdkd/billing"), "AccessDeniedException"},
		"this control plane's log":      {logs(reader, "/aws/lambda/"+w.name("planner")), "AccessDeniedException"},
		"another control plane's log":   {logs(reader, "/aws/vendedlogs/states/standby-run"), "AccessDeniedException"},
		"one of Slipway's parameters":   {parameter("/slipway/direct/" + w.descriptor.StateBucket), "AccessDeniedException"},
		"a SecureString":                {parameter(stored(ssmtypes.ParameterTypeSecureString)), "AccessDeniedException"},
		"a decryption":                  {errorOf(kms.NewFromConfig(reader).Decrypt(ctx, &kms.DecryptInput{KeyId: &w.descriptor.VaultKey, CiphertextBlob: []byte("x")})), "AccessDeniedException"},
		"a secret":                      {errorOf(secretsmanager.NewFromConfig(reader).GetSecretValue(ctx, &secretsmanager.GetSecretValueInput{SecretId: new("db")})), "AccessDeniedException"},
		"an object":                     {errorOf(s3store.NewClient(reader, "").GetObject(ctx, &sdk.GetObjectInput{Bucket: &w.descriptor.StateBucket, Key: new(layout.PolicyKey)})), "AccessDenied"},
		"a lookup of Cloud Control":     {errorOf(cloudcontrol.NewFromConfig(reader).ListResources(ctx, &cloudcontrol.ListResourcesInput{TypeName: new("AWS::SQS::Queue")})), "AccessDeniedException"},
		"a write":                       {errorOf(ec2.NewFromConfig(reader).CreateVpc(ctx, &ec2.CreateVpcInput{CidrBlock: new("10.0.0.0/16")})), "UnauthorizedOperation"},
		"a caller who is not named":     {assume(assuming(t, w.cfg, w.callerRole()), role), "AccessDenied"},
		"the account's administrator":   {assume(w.cfg, role), "AccessDenied"},
		"the CDK's role for a caller":   {assume(caller, lookupRole), "AccessDenied"},
		"logs with a caller's own role": {logs(caller, "/aws/lambda/web-absent"), "AccessDeniedException"},
	} {
		if (c.err == nil) != (c.code == "") || awscall.Code(c.err) != c.code {
			t.Errorf("%s: got %v, want the error code %q", name, c.err, c.code)
		}
	}
}

func TestACallerUnderTheReleasedPolicyWorksAsBefore(t *testing.T) {
	w := newWorld(t)
	released, err := releases.CallerPolicy(w.descriptor.Scope(w.prefix))
	if err != nil {
		t.Fatal(err)
	}

	policy, err := json.Marshal(released)
	if err != nil {
		t.Fatal(err)
	}
	name := "released-" + randomHex(4)
	role := createRole(t, w.cfg, account, name)
	defer w.deleteRole(name)
	if _, err := iam.NewFromConfig(w.cfg).PutRolePolicy(t.Context(), &iam.PutRolePolicyInput{RoleName: &name, PolicyName: new("caller"), PolicyDocument: new(string(policy))}); err != nil {
		t.Fatal(err)
	}
	session, err := assuming(t, w.cfg, role).Credentials.Retrieve(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	caller := userOf(t, w.prefix).with("AWS_ACCESS_KEY_ID="+session.AccessKeyID, "AWS_SECRET_ACCESS_KEY="+session.SecretAccessKey, "AWS_SESSION_TOKEN="+session.SessionToken)
	stack := "Released" + randomHex(3)
	app := assemblyDir(t, stack, `{"Resources":{"Queue":{"Type":"AWS::SQS::Queue"}}}`)
	if _, err := caller.changes(t, runlog.ResultSucceeded, "deploy", "--all", "--app", app); err != nil {
		t.Fatal(err)
	}
	caller.must(t, "doctor")
	if listed := caller.must(t, "runs", "list", "--limit", "1"); !strings.Contains(string(listed), stack) {
		t.Errorf("the list of runs lacks the deploy:\n%s", listed)
	}

	// The admission rule lacks state-pull, so the watch has no logs.
	watch := caller.start(t, "watch", "--all", "--app", app)
	if output := watch.await("Waiting for a change"); !strings.Contains(output, "the stack's logs are not shown") || strings.Contains(output, "Error:") {
		t.Errorf("the watch must only warn:\n%s", output)
	}
	watch.kill()
	if _, err := caller.changes(t, runlog.ResultSucceeded, "destroy", "--all", "--app", app); err != nil {
		t.Fatal(err)
	}
}
