package local

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const (
	ownAccount, devAccount, prodAccount = sandbox.DefaultAccount, "111111111111", "222222222222"
	usRegion, euRegion                  = "us-east-1", "eu-west-1"
)

// stackInEnv is a test stack together with its account and region. Its template may use the nested template "inner".
type stackInEnv struct {
	name, account, region string
	template              object
}

func placedApp(t *testing.T, stacks ...stackInEnv) *assembly.Assembly {
	t.Helper()
	dir := t.TempDir()
	var listed []testfiles.Stack
	write(t, filepath.Join(dir, "inner.template.json"), object{
		"Parameters": object{"Value": object{"Type": "String"}}, "Resources": object{"Copy": ssmParameterWith(ref("Value"))},
	})
	for i, s := range stacks {
		id := fmt.Sprintf("s%02d", i)
		write(t, filepath.Join(dir, id+".json"), s.template)
		listed = append(listed, testfiles.Stack{ID: id, Name: s.name, Account: s.account, Region: s.region})
	}
	testfiles.Write(t, dir, assembly.ManifestFile, testfiles.Manifest(listed...))
	return readAssembly(t, dir)
}

func exporting(value string) object {
	return object{"Resources": object{"P": ssmParameterWith(value)}, "Outputs": object{"Host": object{"Value": value, "Export": object{"Name": "DbHost"}}}}
}

func parameterAndNestedStack(value any) object {
	return object{"Resources": object{"P": ssmParameterWith(value), "Inner": nestedIn("inner", object{"Value": value})}}
}

func importOf(name string) object { return object{"Fn::ImportValue": name} }

// accounts runs commands on a sandbox with several accounts.
type accounts struct {
	*testing.T
	plane *Plane
}

func newAccounts(t *testing.T) accounts {
	t.Parallel()
	return accounts{t, openPlane(t, Options{Dir: t.TempDir()})}
}

// do runs a command and checks that its result is the expected one. It returns the run's header and all diagnostics.
func (a accounts) do(sub run.Submission, want runlog.Result, stacks ...stackInEnv) (runlog.Header, string) {
	a.Helper()
	h := submit(a.T, a.plane, placedApp(a.T, stacks...), sub)
	reported := describeRun(a.T, a.plane, h)
	if h.Result != want {
		a.Fatalf("%s ended as %s, want %s", sub.Command, reported, want)
	}
	return h, reported
}

func (a accounts) succeed(command runlog.Command, stacks ...stackInEnv) runlog.Counts {
	a.Helper()
	h, _ := a.do(run.Submission{Command: command}, runlog.ResultSucceeded, stacks...)
	return h.Counts
}

// failWith runs a command that must fail with an error that contains want.
func (a accounts) failWith(want string, command runlog.Command, stacks ...stackInEnv) {
	a.Helper()
	if _, got := a.do(run.Submission{Command: command}, runlog.ResultFailed, stacks...); !strings.Contains(got, want) {
		a.Errorf("%s ended as %s\nwant the error %q", command, got, want)
	}
}

// deployAsRelease deploys stacks as release 0.2.0 did: their state keys have no account prefix, whichever account the stacks are in.
func (a accounts) deployAsRelease(stacks ...stackInEnv) {
	a.Helper()
	a.plane.States().Account = ""
	a.succeed(runlog.CommandDeploy, stacks...)
	a.plane.States().Account = ownAccount
}

// wantValues checks the values of all SSM parameters of an account and region.
func (a accounts) wantValues(account, region string, want ...string) {
	a.Helper()
	var got []string
	for _, r := range must(a.plane.Sandbox().List(a.Context(), sandbox.Filter{}))(a.T) {
		if r.Account == account && r.Region == region {
			got = append(got, fmt.Sprint(r.Properties["Value"]))
		}
	}
	slices.Sort(got)
	if !slices.Equal(got, want) {
		a.Errorf("account %s has %q in %s, want %q", account, got, region, want)
	}
}

// wantState checks the keys of all state files, without the prefix "cdkd/" and the file name.
func (a accounts) wantState(want ...string) {
	a.Helper()
	var got []string
	for _, info := range must(a.plane.Engine.Objects.List(a.Context(), "", objectstore.Bounds{}))(a.T) {
		if key, ok := strings.CutSuffix(info.Key, "/state.json"); ok {
			got = append(got, strings.TrimPrefix(key, "cdkd/"))
		} else if strings.HasSuffix(info.Key, "/lock.json") || strings.HasPrefix(info.Key, "_cdkd-registry/") {
			a.Errorf("%s is left", info.Key)
		}
	}
	if !slices.Equal(got, want) {
		a.Errorf("the state is at %q, want %q", got, want)
	}
}

func TestSameNamedStacksAreIsolatedAcrossAccountsAndRegions(t *testing.T) {
	a := newAccounts(t)
	all := []string{ownAccount, devAccount, prodAccount}
	regions := []string{usRegion, euRegion}
	app := func(version string, accounts ...string) (stacks []stackInEnv) {
		for _, account := range accounts {
			for _, region := range regions {
				stacks = append(stacks, stackInEnv{"db", account, region, exporting(account + region + version)}, stackInEnv{"web", account, region, parameterAndNestedStack(importOf("DbHost"))})
			}
		}
		return stacks
	}
	want := func(version string, accounts ...string) {
		t.Helper()
		for _, account := range accounts {
			for _, region := range regions {
				a.wantValues(account, region, slices.Repeat([]string{account + region + version}, min(len(version), 1)*3)...)
			}
		}
	}
	a.succeed(runlog.CommandDeploy, app("v1", all...)...)
	want("v1", all...)
	if counts := a.succeed(runlog.CommandDeploy, app("v1", all...)...); counts != (runlog.Counts{Unchanged: 18}) {
		t.Errorf("the second deploy has the counts %+v", counts)
	}

	a.succeed(runlog.CommandDeploy, app("v2", all...)...)
	want("v2", all...)

	failing := app("v2", all...)
	failing[4].template["Resources"].(object)["P"] = ssmParameterWith("broken")
	failing[4].template["Resources"].(object)["First"] = with(resource("AWS::SSM::Parameter", object{"Type": "String", "Value": "taken"}), "DependsOn", "P")
	failing[4].template["Resources"].(object)["Second"] = resource("AWS::SSM::Parameter", object{"Name": ref("First"), "Type": "String", "Value": "x"})
	a.do(run.Submission{Command: runlog.CommandDeploy, Options: request.Options{NoRollback: true}}, runlog.ResultFailed, failing...)
	a.wantValues(devAccount, usRegion, devAccount+usRegion+"v2", devAccount+usRegion+"v2", "broken", "taken")
	want("v2", ownAccount, prodAccount)
	a.succeed(runlog.CommandRollback, failing[4])
	want("v2", all...)

	for i, account := range all {
		a.succeed(runlog.CommandDestroy, app("v2", account)...)
		want("", all[:i+1]...)
		want("v2", all[i+1:]...)
	}
	a.wantState()
}

func TestTwoStacksWithOneIdentityAreRefused(t *testing.T) {
	a := newAccounts(t)
	app := placedApp(t, stackInEnv{"db", ownAccount, usRegion, exporting("a")}, stackInEnv{"db", "unknown-account", "unknown-region", exporting("b")})
	_, err := a.plane.Submit(t.Context(), app, app.Stacks, run.Submission{Command: runlog.CommandDeploy})
	if want := "two stacks are both db in account " + ownAccount; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("the error is %v, want %q", err, want)
	}
}

func TestANewReferenceDoesNotLeaveItsScope(t *testing.T) {
	a := newAccounts(t)
	a.deployAsRelease(stackInEnv{"old", devAccount, euRegion, exporting("old")})
	a.succeed(runlog.CommandDeploy, stackInEnv{"db", ownAccount, usRegion, exporting("own")}, stackInEnv{"db", prodAccount, usRegion, exporting("prod")})
	output := func(stack, region, role string) object {
		arguments := object{"StackName": stack, "OutputName": "Host", "Region": region}
		if role != "" {
			arguments["RoleArn"] = "arn:aws:iam::" + role + ":role/reader"
		}
		return object{"Fn::GetStackOutput": arguments}
	}
	for i, c := range []struct {
		account, region string
		reference       object
		want, wantError string
	}{
		{devAccount, usRegion, importOf("DbHost"), "", "no stack exports DbHost"},
		{ownAccount, euRegion, importOf("DbHost"), "", "no stack exports DbHost"},
		{prodAccount, euRegion, importOf("DbHost"), "", "no stack exports DbHost"},
		{devAccount, euRegion, importOf("DbHost"), "old", ""},
		{devAccount, usRegion, output("db", usRegion, ""), "", "stack db in " + usRegion + " has no output Host"},
		{ownAccount, usRegion, output("old", euRegion, ""), "", "stack old in " + euRegion + " has no output Host"},
		{prodAccount, euRegion, output("db", usRegion, ""), "prod", ""},
		{devAccount, usRegion, output("db", usRegion, prodAccount), "prod", ""},
		{prodAccount, usRegion, output("db", usRegion, ownAccount), "own", ""},
		{ownAccount, usRegion, output("old", euRegion, devAccount), "old", ""},
	} {
		reader := stackInEnv{fmt.Sprint("reader", i), c.account, c.region, object{"Resources": object{"P": ssmParameterWith(c.reference)}}}
		if c.wantError != "" {
			a.failWith(c.wantError, runlog.CommandDeploy, reader)
			continue
		}
		a.succeed(runlog.CommandDeploy, reader)
		if got := a.state(reader).Resources["P"].Properties["Value"]; got != c.want {
			t.Errorf("%v in %s and %s is %v, want %s", c.reference, c.account, c.region, got, c.want)
		}
	}
	// Within one account and region, an export name is unique, and an export can't be removed while it is imported. Both rules apply
	// regardless of where that account's state is stored.
	a.failWith("already exported by stack old", runlog.CommandDeploy, stackInEnv{"new", devAccount, euRegion, exporting("x")})
	a.failWith("still imports DbHost from old", runlog.CommandDestroy, stackInEnv{"old", devAccount, euRegion, exporting("old")})
	a.succeed(runlog.CommandDeploy, stackInEnv{"new", ownAccount, euRegion, exporting("x")})
}

func (a accounts) files(s stackInEnv) stackstate.Files {
	return must(stackstate.New(a.plane.States(), a.plane.Log()).Find(a.Context(), addrs.StackRef{Account: s.account, Region: s.region, Name: s.name}))(a.T)
}

func (a accounts) state(s stackInEnv) *state.Record {
	a.Helper()
	return must(a.files(s).Look(a.Context()))(a.T)
}

func TestADeployedReferenceOutOfScopeKeepsItsValue(t *testing.T) {
	const value = "a:1,b:2"
	part := func(i int, delimiter string, of any) object {
		return object{"Fn::Select": []any{i, object{"Fn::Split": []any{delimiter, of}}}}
	}
	for name, c := range map[string]struct {
		reference object
		use       func(reference any) any
		want      string
	}{
		"import": {importOf("DbHost"), func(r any) any { return r }, value},
		"output": {object{"Fn::GetStackOutput": object{"StackName": "db", "OutputName": "Host"}}, func(r any) any { return r }, value},
		"joined": {importOf("DbHost"), func(r any) any { return object{"Fn::Join": []any{"", []any{"https://", r, "/", ref("AWS::Region")}}} }, "https://" + value + "/" + usRegion},
		"list":   {importOf("DbHost"), func(r any) any { return part(1, ",", r) }, "b:2"},
		"ARN":    {importOf("DbHost"), func(r any) any { return part(2, ":", r) }, "2"},
		"base64": {importOf("DbHost"), func(r any) any { return object{"Fn::Base64": r} }, base64.StdEncoding.EncodeToString([]byte(value))},
	} {
		t.Run(name, func(t *testing.T) {
			a := newAccounts(t)
			db := stackInEnv{"db", prodAccount, usRegion, exporting(value)}
			web := stackInEnv{"web", prodAccount, usRegion, object{"Resources": object{"P": ssmParameterWith(c.use(c.reference))}}}
			a.succeed(runlog.CommandDeploy, db)
			a.succeed(runlog.CommandDeploy, web)
			// Delete the state of "db" in prod, and deploy "db" in dev. This simulates release 0.2.0, which could resolve the reference of "web"
			// to the stack in the other account.
			if err := a.plane.Engine.Objects.Delete(t.Context(), a.files(db).StateKey(), objectstore.Condition{}); err != nil {
				t.Fatal(err)
			}
			a.succeed(runlog.CommandDeploy, stackInEnv{"db", devAccount, usRegion, exporting("dev")})

			h, reported := a.do(run.Submission{Command: runlog.CommandDeploy}, runlog.ResultSucceeded, web)
			if h.Counts != (runlog.Counts{Unchanged: 1}) || !strings.Contains(reported, "keeps the value") {
				t.Errorf("the deploy has the counts %+v and says %s", h.Counts, reported)
			}
			for _, description := range []string{"one", "two"} {
				web.template["Resources"].(object)["P"].(object)["Properties"].(object)["Description"] = description
				a.succeed(runlog.CommandDeploy, web)
			}
			if got := a.state(web).Resources["P"].Properties; got["Value"] != c.want || got["Description"] != "two" {
				t.Errorf("after two updates the properties are %v, want the value %s", got, c.want)
			}
		})
	}
}

func TestAStackOfAnEarlierReleaseStaysUntilTheOwnAccountNeedsItsKey(t *testing.T) {
	a := newAccounts(t)
	in := func(account, value string) stackInEnv {
		return stackInEnv{"web", account, usRegion, parameterAndNestedStack(value)}
	}
	a.deployAsRelease(in(devAccount, "dev"))
	if counts := a.succeed(runlog.CommandDeploy, in(devAccount, "dev")); counts != (runlog.Counts{Unchanged: 2}) {
		t.Errorf("the deploy after the upgrade has the counts %+v", counts)
	}
	a.succeed(runlog.CommandDeploy, in(devAccount, "dev2"), in(prodAccount, "prod"))
	prod := []string{"_accounts/" + prodAccount + "/web/us-east-1", "_accounts/" + prodAccount + "/web~Inner/us-east-1"}
	shared := []string{"web/us-east-1", "web~Inner/us-east-1"}

	// The dev stack's state is still under a key without an account prefix, which is where a stack in the caller's own account would be
	// stored. The following commands target the caller's own account, and create nothing. They must ignore the dev stack, and must not move
	// its state.
	h, _ := a.do(run.Submission{Command: runlog.CommandPlan, Of: runlog.CommandDeploy}, runlog.ResultSucceeded, in(ownAccount, "own"))
	if got := brief(must(a.plane.PlanViews(t.Context(), h.RunID))(t)); strings.Count(got, "create") != 3 {
		t.Errorf("the plan for the own account is\n%s", got)
	}
	if counts := a.succeed(runlog.CommandDestroy, in(ownAccount, "own")); counts != (runlog.Counts{}) {
		t.Errorf("the destroy in the own account has the counts %+v", counts)
	}
	for _, command := range []runlog.Command{tasks.StatePull, tasks.StateRemove} {
		task := &request.Task{Input: json.RawMessage(`{"stack":"web"}`)}
		a.do(run.Submission{Command: command, Options: request.Options{Task: task}}, runlog.ResultFailed, in(ownAccount, "own"))
	}
	a.wantState(slices.Concat(prod, shared)...)

	a.do(run.Submission{Command: runlog.CommandDeploy, PlanRun: h.RunID}, runlog.ResultSucceeded, in(ownAccount, "own"))
	a.wantState(slices.Concat([]string{"_accounts/" + devAccount + "/web/us-east-1", "_accounts/" + devAccount + "/web~Inner/us-east-1"}, prod, shared)...)
	a.wantValues(ownAccount, usRegion, "own", "own")
	if counts := a.succeed(runlog.CommandDeploy, in(devAccount, "dev2")); counts != (runlog.Counts{Unchanged: 2}) {
		t.Errorf("the deploy after the move has the counts %+v", counts)
	}
	a.succeed(runlog.CommandDestroy, in(devAccount, "dev2"))
	a.wantValues(devAccount, usRegion)
	a.wantState(slices.Concat(prod, shared)...)
}

func TestTheOrphansOfANestedStackFollowTheirAccount(t *testing.T) {
	a := newAccounts(t)
	deploy := func(account string, fails bool) runlog.Header {
		resources := object{"Inner": nestedIn("inner", object{"Value": account})}
		if fails {
			resources["First"] = with(ssmParameterWith("taken"), "DependsOn", "Inner")
			resources["Second"] = resource("AWS::SSM::Parameter", object{"Name": ref("First"), "Type": "String", "Value": "x"})
		}
		app := placedApp(t, stackInEnv{"web", account, usRegion, object{"Resources": resources}})
		kept := ssmParameterWith(ref("Value"))
		kept["DeletionPolicy"] = "Retain"
		write(t, filepath.Join(app.Dir, "inner.template.json"), object{"Parameters": object{"Value": object{"Type": "String"}}, "Resources": object{"Copy": kept}})
		return submit(t, a.plane, readAssembly(t, app.Dir), run.Submission{Command: runlog.CommandDeploy})
	}
	a.plane.States().Account = "" // Store the state without an account prefix in its key, as release 0.2.0 did.
	deploy(devAccount, true)
	a.plane.States().Account = ownAccount
	a.wantState("web~Inner/us-east-1")

	for _, account := range []string{ownAccount, devAccount} {
		if h := deploy(account, false); h.Result != runlog.ResultSucceeded {
			t.Fatalf("got %s, want SUCCEEDED: %v", h.Result, describeRun(t, a.plane, h))
		}
		// Each account has exactly one SSM parameter. In dev, the deploy must have reused the one that was retained.
		a.wantValues(account, usRegion, account)
	}
}

func TestBothStacksOfAKeyAreDeployedTogether(t *testing.T) {
	for name, dependent := range map[string]int{"independent": -1, "own after dev": 0, "dev after own": 1} {
		t.Run(name, func(t *testing.T) {
			a := newAccounts(t)
			in := func(account, value string) stackInEnv {
				return stackInEnv{"web", account, usRegion, parameterAndNestedStack(value)}
			}
			a.deployAsRelease(in(devAccount, "dev"))
			app := placedApp(t, in(ownAccount, "own"), in(devAccount, "dev2"))
			if dependent >= 0 {
				app.Stacks[dependent].DependsOn = []string{"web"}
			}
			shown := submit(t, a.plane, app, run.Submission{Command: runlog.CommandPlan, Of: runlog.CommandDeploy})
			if h := submit(t, a.plane, app, run.Submission{Command: runlog.CommandDeploy, PlanRun: shown.RunID}); h.Result != runlog.ResultSucceeded {
				t.Fatalf("got %s, want SUCCEEDED: %v", h.Result, describeRun(t, a.plane, h))
			}
			a.wantValues(ownAccount, usRegion, "own", "own")
			a.wantValues(devAccount, usRegion, "dev2", "dev2")
		})
	}
}

func TestADeferredCleanupFindsAStackThatItsDeploymentHasMoved(t *testing.T) {
	a := newAccounts(t)
	dev := func(name string) []stackInEnv {
		db := object{"Resources": object{name: ssmParameterWith(name)}, "Outputs": object{name: object{"Value": name, "Export": object{"Name": name}}}}
		return []stackInEnv{{"db", devAccount, usRegion, db}, {"web", devAccount, usRegion, parameterAndNestedStack(importOf(name))}}
	}
	a.deployAsRelease(dev("Old")...)
	a.succeed(runlog.CommandDeploy, append(dev("New"), stackInEnv{"db", ownAccount, usRegion, exporting("own")})...)
	a.wantValues(devAccount, usRegion, "New", "New", "New")
	a.wantValues(ownAccount, usRegion, "own")
}

func TestATaskThatCreatesStateMovesTheOccupant(t *testing.T) {
	a := newAccounts(t)
	dev := stackInEnv{"db", devAccount, usRegion, exporting("dev")}
	a.deployAsRelease(dev)
	input := must(json.Marshal(tasks.PushInput{Stack: "db", Record: []byte(`{"version":8,"stackName":"db","region":"us-east-1","resources":{},"outputs":{}}`)}))(t)
	a.do(run.Submission{Command: tasks.StatePush, Options: request.Options{Task: &request.Task{Input: input}}}, runlog.ResultSucceeded, stackInEnv{"db", ownAccount, usRegion, exporting("own")})
	a.wantState("_accounts/"+devAccount+"/db/us-east-1", "db/us-east-1")
	a.succeed(runlog.CommandDeploy, dev, stackInEnv{"web", devAccount, usRegion, parameterAndNestedStack(importOf("DbHost"))})
	a.wantValues(devAccount, usRegion, "dev", "dev", "dev")
}

func TestStateWithoutAnAccountIsAssignedByTheUser(t *testing.T) {
	for _, owner := range []string{ownAccount, devAccount} {
		t.Run(owner, func(t *testing.T) {
			a := newAccounts(t)
			in := func(account string) stackInEnv { return stackInEnv{"db", account, usRegion, exporting(account)} }
			a.deployAsRelease(in(owner))
			// Remove all evidence of which account the stack is in, as in a state written by cdkd. Delete the SSM parameter's attributes, which
			// include its ARN, and the sidecar file, in which Slipway records the account.
			states := a.plane.States()
			rec, etag, err := states.Load(t.Context(), "db", usRegion)
			if err != nil {
				t.Fatal(err)
			}
			rec.Resources["P"].Attributes = nil
			must(states.Save(t.Context(), rec, etag))(t)
			if err := states.Objects.Delete(t.Context(), states.SidecarKey("db", usRegion), objectstore.Condition{}); err != nil {
				t.Fatal(err)
			}
			if _, reported := a.do(run.Submission{Command: runlog.CommandDeploy}, runlog.ResultFailed, in(devAccount)); !strings.Contains(reported, "does not say which account") {
				t.Errorf("the deploy was refused with %s", reported)
			}
			a.do(run.Submission{Command: runlog.CommandDeploy, Options: request.Options{StateAccount: owner}}, runlog.ResultSucceeded, in(devAccount))
			// Later deploys no longer need the StateAccount option.
			a.succeed(runlog.CommandDeploy, in(devAccount))
			a.succeed(runlog.CommandDeploy, in(ownAccount))
			a.wantValues(devAccount, usRegion, devAccount)
			a.wantValues(ownAccount, usRegion, ownAccount)
		})
	}
}
