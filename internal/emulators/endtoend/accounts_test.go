//go:build emulators

package endtoend

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const devAccount, prodAccount = "111111111111", "222222222222"

var (
	threeAccounts = []string{account, devAccount, prodAccount}
	twoRegions    = []string{region, "eu-west-1"}
)

// multiAccountApp is one app whose stacks, nested stacks and exports have the same names in three accounts and two regions.
type multiAccountApp struct {
	*world
	user user
	// name is the prefix of the names of the stacks, the export and the SSM parameters.
	name    string
	roles   []string
	failing bool
}

func newMultiAccountApp(t *testing.T) *multiAccountApp {
	w := newWorld(t)
	e := &multiAccountApp{world: w, user: userOf(t, w.prefix), name: "e" + randomHex(4)}
	for _, id := range threeAccounts {
		client, name := iam.NewFromConfig(e.in(id, region)), aws.String("slipway-execution-"+e.name)
		role, err := client.CreateRole(t.Context(), &iam.CreateRoleInput{RoleName: name, AssumeRolePolicyDocument: aws.String(`{"Version": "2012-10-17",
			"Statement": [{"Effect": "Allow", "Action": ["sts:AssumeRole", "sts:TagSession"], "Principal": {"AWS": "arn:aws:iam::` + account + `:root"}}]}`)})
		e.check(err)
		_, err = client.PutRolePolicy(t.Context(), &iam.PutRolePolicyInput{RoleName: name, PolicyName: name,
			PolicyDocument: aws.String(`{"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "*", "Resource": "*"}]}`)})
		e.check(err)
		e.roles = append(e.roles, *role.Role.Arn)
	}
	rule := map[string]any{
		"principals": []string{"*"}, "stacks": []string{"*"}, "accounts": threeAccounts, "roles": e.roles, "options": []string{"*"},
		"commands": []string{"deploy", "destroy", "rollback", "drift", "approve"},
	}
	_, err := w.plane.Engine.Objects.Put(t.Context(), layout.PolicyKey, []byte(e.text(map[string]any{"version": 1, "rules": []any{rule}})), objectstore.Condition{})
	e.check(err)
	return e
}

func (e *multiAccountApp) check(err error) {
	e.Helper()
	if err != nil {
		e.Fatal(err)
	}
}

func (e *multiAccountApp) text(v any) string {
	body, err := json.Marshal(v)
	e.check(err)
	return string(body)
}

// in returns the configuration for an account. The emulator accepts an account ID as the access key.
func (e *multiAccountApp) in(id, region string) aws.Config {
	cfg := e.cfg.Copy()
	cfg.Region, cfg.Credentials = region, credentials.NewStaticCredentialsProvider(id, "test", "")
	return cfg
}

func (e *multiAccountApp) write(name, text string) string {
	e.check(os.WriteFile(filepath.Join(e.user.dir, name), []byte(strings.ReplaceAll(text, "NAME", e.name)), 0o600))
	return name
}

// synthesize writes a version of the app for the given environments. If e.failing is set, one stack is written to fail after it has changed
// an SSM parameter. That stack is "db" in the dev account's first region.
func (e *multiAccountApp) synthesize(version string, environments ...string) {
	parameter := func(name, value string) string {
		return `{"Type": "AWS::SSM::Parameter", "Properties": {"Name": "/NAME/` + name + `", "Type": "String", "Value": ` + value + `}}`
	}
	e.write("db.json", `{"Conditions": {"Fails": {"Fn::Equals": [{"Fn::Sub": "${AWS::AccountId}${AWS::Region}`+fmt.Sprint(e.failing)+`"}, "`+devAccount+region+`true"]}},
		"Resources": {"Db": `+parameter("db", `{"Fn::If": ["Fails", "broken", {"Fn::Sub": "${AWS::AccountId} ${AWS::Region} `+version+`"}]}`)+`,
			"First": {"Type": "AWS::SSM::Parameter", "Condition": "Fails", "DependsOn": "Db", "Properties": {"Type": "String", "Value": "x"}},
			"Taken": {"Type": "AWS::SSM::Parameter", "Condition": "Fails", "Properties": {"Name": {"Ref": "First"}, "Type": "String", "Value": "x"}}},
		"Outputs": {"Host": {"Value": {"Fn::Sub": "${AWS::AccountId} ${AWS::Region}"}, "Export": {"Name": "NAME-host"}}}}`)
	host := `{"Fn::Join": [" ", [{"Fn::ImportValue": "NAME-host"}, "` + version + `"]]}`
	e.write("web.json", `{"Resources": {"Web": `+parameter("web", host)+`, "Inner": {"Type": "AWS::CloudFormation::Stack",
		"Metadata": {"aws:asset:path": "inner.json"}, "Properties": {"TemplateURL": "https://s3.amazonaws.com/assets/inner.json", "Parameters": {"Host": `+host+`}}}}}`)
	e.write("inner.json", `{"Parameters": {"Host": {"Type": "String"}}, "Resources": {"Inner": `+parameter("inner", `{"Ref": "Host"}`)+`}}`)
	var stacks []testfiles.Stack
	for _, name := range []string{"db", "web"} {
		for i, environment := range environments {
			stack := testfiles.Stack{ID: fmt.Sprint(name, i), Name: "NAME-" + name, Template: name + ".json"}
			stack.Account, stack.Region, _ = strings.Cut(environment, "/")
			if name == "web" {
				stack.DependsOn = []string{fmt.Sprint("db", i)}
			}
			stacks = append(stacks, stack)
		}
	}
	e.write("manifest.json", testfiles.Manifest(stacks...))
}

func environmentsOf(accounts ...string) (all []string) {
	for _, id := range accounts {
		for _, region := range twoRegions {
			all = append(all, id+"/"+region)
		}
	}
	return all
}

// want checks that the given version of all three stacks is deployed in each environment. An empty version means that the stacks must not
// exist.
func (e *multiAccountApp) want(version string, environments ...string) {
	e.Helper()
	for _, environment := range environments {
		id, region, _ := strings.Cut(environment, "/")
		found, err := ssm.NewFromConfig(e.in(id, region)).GetParametersByPath(e.Context(), &ssm.GetParametersByPathInput{Path: aws.String("/" + e.name)})
		e.check(err)
		var got []string
		for _, p := range found.Parameters {
			got = append(got, *p.Value)
		}
		if want := slices.Repeat([]string{id + " " + region + " " + version}, 3*min(len(version), 1)); !slices.Equal(got, want) {
			e.Errorf("%s has %q, want %q", environment, got, want)
		}
	}
}

func (e *multiAccountApp) wantNoState() {
	e.Helper()
	infos, err := e.plane.Engine.Objects.List(e.Context(), "", objectstore.Bounds{})
	e.check(err)
	for _, info := range infos {
		if strings.Contains(info.Key, e.name) && slices.Contains([]string{"state.json", "sidecar.json", "lock.json"}, filepath.Base(info.Key)) {
			e.Errorf("%s is left", info.Key)
		}
	}
}

func inBothModes(t *testing.T, test func(e *multiAccountApp, mode []string)) {
	t.Run("control plane", func(t *testing.T) { test(newMultiAccountApp(t), nil) })
	t.Run("direct", func(t *testing.T) {
		e := newMultiAccountApp(t)
		test(e, []string{"--direct", "--state-bucket", e.descriptor.StateBucket, "--role-arn", e.roles[0], "--role-arn", e.roles[1], "--role-arn", e.roles[2]})
	})
}

func TestOneAppIsDeployedToThreeAccountsAndTwoRegions(t *testing.T) {
	inBothModes(t, func(e *multiAccountApp, mode []string) {
		all := environmentsOf(threeAccounts...)
		change := func(want runlog.Result, args ...string) {
			e.Helper()
			_, err := e.user.changes(e.T, want, slices.Concat(args, mode)...)
			e.check(err)
		}
		e.synthesize("v1", all...)
		change(runlog.ResultSucceeded, "deploy", "--all", "--app", ".")
		e.want("v1", all...)

		e.synthesize("v2", all...)
		change(runlog.ResultSucceeded, "deploy", "--all", "--app", ".")
		e.want("v2", all...)

		e.failing = true
		e.synthesize("v2", all...)
		change(runlog.ResultFailed, "deploy", "--all", "--app", ".", "--no-rollback")
		e.want("v2", slices.Concat(all[:2], all[3:])...)
		change(runlog.ResultSucceeded, "rollback", e.name+"-db", "--account", devAccount, "--region", region)
		e.want("v2", all...)
		if mode == nil {
			e.user.must(e.T, "drift", e.name+"-web", "--account", prodAccount, "--region", twoRegions[1], "--plane-region", region)
		}
		for i, id := range threeAccounts {
			e.synthesize("v2", environmentsOf(id)...)
			change(runlog.ResultSucceeded, "destroy", "--all", "--app", ".")
			e.want("", environmentsOf(threeAccounts[:i+1]...)...)
			e.want("v2", environmentsOf(threeAccounts[i+1:]...)...)
		}
		e.wantNoState()
	})
}

func TestARolloutTakesOneAppThroughThreeAccountsAndTwoRegions(t *testing.T) {
	inBothModes(t, func(e *multiAccountApp, mode []string) {
		all := environmentsOf(threeAccounts...)
		roll := func(version, step, want string, environments ...string) {
			e.Helper()
			e.synthesize(version, "unknown-account/unknown-region")
			places, services, steps := map[string]any{}, map[string]any{}, []any{}
			for _, environment := range environments {
				id, region, _ := strings.Cut(environment, "/")
				name := "in-" + id + "-" + region
				places[name] = map[string]string{"account": id, "region": region}
				services[name] = map[string]any{"services": map[string]any{"db0": struct{}{}, "web0": struct{}{}}}
				steps = append(steps, map[string]string{"type": "com.slipway.steps." + step, "environment": name})
			}
			flow := e.write("flow.json", e.text(map[string]any{"environments": services, "steps": steps}))
			out, stderr, _ := e.user.run(e.T, slices.Concat([]string{"rollout", "run", flow, "--environments", e.write("places.json", e.text(places)), "--app", ".", "--json"}, mode)...)
			var summary struct{ Status string }
			if err := json.Unmarshal(out, &summary); err != nil || summary.Status != want {
				e.Fatalf("the rollout of %s is %s, want %s: %v\n%s", version, summary.Status, want, err, stderr)
			}
		}
		roll("v1", "deploy", "SUCCEEDED", all...)
		e.want("v1", all...)
		// Make a stack in the dev account fail. That stack rolls back, and the rollout stops there.
		e.failing = true
		roll("v2", "deploy", "FAILED", all...)
		e.want("v2", all[:2]...)
		e.want("v1", all[2:]...)
		for i, id := range threeAccounts {
			roll("v1", "destroy", "SUCCEEDED", environmentsOf(id)...)
			e.want("", environmentsOf(threeAccounts[:i+1]...)...)
			e.want("v1", environmentsOf(threeAccounts[i+1:]...)...)
		}
		e.wantNoState()
	})
}
