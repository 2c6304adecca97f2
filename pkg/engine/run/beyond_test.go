package run_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const readerRole = "arn:aws:iam::444455556666:role/reader"

// abroad has the stack Old in CloudFormation, and the state bucket of another account, which is denied where it is nil.
type abroad struct {
	bucket objectstore.Store
}

var _ resolver.ExternalStacks = abroad{}

func (abroad) CloudFormationExports(context.Context, string, string) (map[string]any, error) {
	return object{"the-id": "exported"}, nil
}

func (abroad) CloudFormationOutputs(_ context.Context, _, role, _, stack string) (map[string]any, error) {
	return map[string]object{"Old": {"Id": "read as " + role}}[stack], nil
}

func (a abroad) StateBucketOf(context.Context, string, string, string, string) (objectstore.Store, error) {
	if a.bucket == nil {
		return nil, errors.New("the bucket is denied")
	}
	return a.bucket, nil
}

func outputOf(stack string, more ...string) object {
	arg := object{"StackName": stack, "OutputName": "Id"}
	if len(more) > 0 {
		arg[more[0]] = more[1]
	}
	return object{"Fn::GetStackOutput": arg}
}

func passingOn(value any) object {
	return object{"Resources": object{"T": topic(object{})}, "Outputs": object{"Id": object{"Value": value}}}
}

func TestValuesOfOtherAccountsAndOfCloudFormation(t *testing.T) {
	theirs := newWorld(t)
	theirs.deployStack("Shared", passingOn("theirs"))
	theirs.deployStack("Vault", passingOn("{{resolve:secretsmanager:db}}"))
	for name, c := range map[string]struct {
		value          any
		denied, strict bool
		want, refusal  string
	}{
		"an export":                 {value: importOf("the-id"), want: "exported"},
		"an output":                 {value: outputOf("Old"), want: "read as "},
		"no fallback":               {value: importOf("the-id"), strict: true, refusal: "no stack exports the-id"},
		"nor for an output":         {value: outputOf("Old"), strict: true, refusal: "has no output Id"},
		"their stack of the name":   {value: outputOf("Shared", "RoleArn", readerRole), strict: true, want: "theirs"},
		"an account of this bucket": {value: outputOf("Shared", "RoleArn", "arn:aws:iam::"+account+":role/r"), want: "ours"},
		"a role for CloudFormation": {value: outputOf("Old", "RoleArn", readerRole), denied: true, want: "read as " + readerRole},
		"a role for nothing":        {value: outputOf("Shared", "RoleArn", readerRole), denied: true, refusal: "the bucket is denied"},
		"no role":                   {value: outputOf("Shared", "RoleArn", "reader"), refusal: "not the ARN of a role"},
		"their secret":              {value: outputOf("Vault", "RoleArn", readerRole), refusal: "derived from a secret"},
	} {
		w := newWorld(t, name)
		w.engine.Lookups.ExternalStacks = abroad{bucket: theirs.objects}
		if c.denied {
			w.engine.Lookups.ExternalStacks = abroad{}
		}
		w.deployStack("Shared", passingOn("ours"))
		h := w.deploy(passingOn(c.value), func(o *request.Options) { o.NoCloudFormation = c.strict })
		if c.refusal != "" {
			w.failed(h, says(c.refusal))
			continue
		}
		w.succeeded(h)
		if rec := w.record("App"); rec.Outputs["Id"] != c.want || len(rec.Imports)+len(rec.OutputReads) > 0 {
			w.Errorf("got outputs %v, imports %v and output reads %v, want the Id %v and no imports or reads", rec.Outputs, rec.Imports, rec.OutputReads, c.want)
		}
	}
}

func TestARoleReadsWhatTheSameDeploymentPublishes(t *testing.T) {
	w := newWorld(t)
	w.succeeded(w.finish(w.submitApp(app{command: runlog.CommandDeploy, stacks: []appStack{
		{name: "One", template: passingOn(ref("T"))}, {name: "Two", template: passingOn(outputOf("One", "RoleArn", "arn:aws:iam::"+account+":role/r"))},
	}})))
	if one, two := w.record("One").Outputs["Id"], w.record("Two").Outputs["Id"]; one != two {
		t.Errorf("%v is read as %v", one, two)
	}
}

// noRoles is an STS that denies every role.
type noRoles struct{}

func (noRoles) AssumeRole(context.Context, string, string, string) (string, error) {
	return "access is denied", nil
}

func TestAStackCountsAsTheExecutionRoleOfItsAccountAndRegion(t *testing.T) {
	for name, c := range map[string]struct {
		account, region, roleOf string
		want                    bool
	}{
		"its own":                    {account, region, "Data", true},
		"that of another account":    {"333333333333", region, "Data", false},
		"that of another region":     {account, "ap-south-1", "Data", false},
		"in a role of another stack": {account, region, "Other", false},
	} {
		w := newWorld(t, name)
		w.engine.Lookups.Roles = noRoles{}
		withRole := func(roleName string) object {
			trusted := "arn:${AWS::Partition}:iam::" + c.account + ":role/cdk-hnb659fds-cfn-exec-role-" + c.account + "-" + c.region
			statement := object{"Effect": "Allow", "Action": []any{"sts:AssumeRole"}, "Principal": object{"AWS": object{"Fn::Sub": trusted}}}
			role := object{"Type": "AWS::IAM::Role", "Properties": object{"RoleName": roleName, "AssumeRolePolicyDocument": object{"Statement": []any{statement}}}}
			return object{"Resources": object{"Role": role}, "Outputs": object{"Id": object{"Value": "shared"}}}
		}
		w.succeeded(w.deployStack("Data", withRole("reader")))
		w.succeeded(w.deployStack("Other", withRole("other")))
		h := w.deploy(passingOn(outputOf("Data", "RoleArn", "arn:aws:iam::"+account+":role/"+w.record(c.roleOf).Resources["Role"].PhysicalID)))
		if !c.want {
			w.failed(h, says("can't be read"))
			continue
		}
		w.succeeded(h)
		if got := w.record("App").Outputs["Id"]; got != "shared" {
			w.Errorf("the output is read as %v", got)
		}
	}
}

// lateRoles is an STS that denies its first requests, as it does for a new role.
type lateRoles struct{ denials atomic.Int32 }

func (r *lateRoles) AssumeRole(context.Context, string, string, string) (string, error) {
	if r.denials.Add(-1) >= 0 {
		return "access is denied", nil
	}
	return "", nil
}

func TestOnlyANewRoleOfAReferenceIsAssumedAgain(t *testing.T) {
	for _, age := range []time.Duration{0, time.Hour} {
		w := newWorld(t, age)
		roles := &lateRoles{}
		roles.denials.Store(3)
		w.engine.Lookups.Roles = roles
		role := object{"Type": "AWS::IAM::Role", "Properties": object{"RoleName": "reader", "AssumeRolePolicyDocument": object{"Statement": []any{}}}}
		w.succeeded(w.deployStack("Data", object{"Resources": object{"Role": role}, "Outputs": object{"Id": object{"Value": "shared"}}}))
		w.clk.Advance(age)
		h := w.deploy(passingOn(outputOf("Data", "RoleArn", "arn:aws:iam::"+account+":role/"+w.record("Data").Resources["Role"].PhysicalID)))
		if age == 0 {
			w.succeeded(h)
		} else {
			w.failed(h, says("can't be read"))
		}
	}
}

func TestAReferenceOfAnotherRegionIsResolvedThere(t *testing.T) {
	w := newWorld(t)
	record := `{"version": 8, "stackName": "Far", "region": "us-east-1", "resources": {}, "lastModified": 1,
		"outputs": {"Id": "{{resolve:secretsmanager:db:SecretString:db}} {{resolve:ssm:/a/b:2}}"}}`
	must(w.objects.Put(t.Context(), "cdkd/Far/us-east-1/state.json", []byte(record), objectstore.Condition{}))(w)
	w.succeeded(w.deploy(passingOn(outputOf("Far", "Region", "us-east-1"))))
	want := "{{resolve:secretsmanager:arn:aws:secretsmanager:us-east-1:" + account + ":secret:db:SecretString:db}} {{resolve:ssm:arn:aws:ssm:us-east-1:" + account + ":parameter/a/b:2}}"
	if got := w.record("App").Outputs["Id"]; got != want {
		t.Errorf("%v, want %s", got, want)
	}
}
