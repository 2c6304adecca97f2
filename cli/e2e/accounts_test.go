//go:build !localonly

package e2e

import (
	"bytes"
	"cmp"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/internal/testsupport/clitest"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeplane"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
)

const (
	staging     = "222222222222"
	production  = "333333333333"
	stagingRole = "arn:aws:iam::" + staging + ":role/deploy"
	// productionRole is a role in the production account. The tests also have a profile for that account.
	productionRole = "arn:aws:iam::" + production + ":role/deploy"
	tracker        = `{"Resources": {"Tracker": {"Type": "AWS::Location::Tracker", "Properties": {"TrackerName": "trucks"}}}}`
)

// organization runs the command in a separate process, against an in-memory AWS with several accounts. The environment has credentials for
// fakeaws.Account, and the profile "prod" has credentials for the production account.
type organization struct {
	*testing.T
	dir, endpoint string
	cloud         *fakeaws.Cloud
	sandbox       *sandbox.Sandbox
}

// newOrganization writes an app with a stack "web" for each account. An empty account ID produces an environment-agnostic stack.
func newOrganization(t *testing.T, accounts ...string) *organization {
	t.Parallel()
	o := &organization{T: t, dir: t.TempDir(), cloud: fakeaws.New(fakeplane.StateBucket, fakeplane.UploadsBucket)}
	var err error
	if o.sandbox, err = sandbox.Open(t.Context(), t.TempDir(), sandbox.Options{}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = o.sandbox.Close() })
	o.cloud.Handle("cloudcontrolapi", o.sandbox)
	server := httptest.NewServer(http.HandlerFunc(o.serve))
	t.Cleanup(server.Close)
	o.endpoint = server.URL

	var stacks []testfiles.Stack
	for _, account := range accounts {
		stacks = append(stacks, testfiles.Stack{ID: "web" + cmp.Or(account, "Anywhere"), Name: "web", Template: "web.json", Account: account})
	}
	o.write("app/manifest.json", testfiles.Manifest(stacks...))
	o.write("app/web.json", tracker)
	o.write(".aws/credentials", "[prod]\naws_access_key_id = "+production+"\naws_secret_access_key = test\n")
	o.configure(`{}`)
	return o
}

// serve passes requests to the fake AWS, but responds with ParameterNotFound to SSM requests outside fakeaws.Region. The SSM parameter
// that describes the control plane is therefore found only in that region.
func (o *organization) serve(w http.ResponseWriter, r *http.Request) {
	if scope := r.Header.Get("Authorization"); strings.Contains(scope, "/ssm/") && !strings.Contains(scope, "/"+fakeaws.Region+"/") {
		fakeaws.ServeJSON(w, r, func(string, struct{}) (any, *fakeaws.Error) { return nil, &fakeaws.Error{Code: "ParameterNotFound"} })
		return
	}
	o.cloud.ServeHTTP(w, r)
}

func (o *organization) write(name, text string) {
	o.Helper()
	testfiles.Write(o, o.dir, name, text)
}

// configure writes cdk.json. The argument is the JSON value of the "accounts" setting.
func (o *organization) configure(accounts string) {
	o.write("cdk.json", `{"app": "app", "context": {"slipway": {"stateBucket": "`+fakeplane.StateBucket+`", "accounts": `+accounts+`}}}`)
}

func (o *organization) command(line string) *exec.Cmd {
	exe, _ := os.Executable()
	cmd := exec.CommandContext(o.Context(), exe, strings.Fields(line)...)
	cmd.Dir, cmd.Env = o.dir, []string{
		clitest.ProcessVariable + "=1", "HOME=" + o.dir, "AWS_ENDPOINT_URL=" + o.endpoint, "AWS_EC2_METADATA_DISABLED=true",
		"AWS_REGION=" + fakeaws.Region, "AWS_ACCESS_KEY_ID=" + fakeaws.Account, "AWS_SECRET_ACCESS_KEY=test", "GOGC=" + os.Getenv("GOGC"),
	}
	return cmd
}

// run runs a command line, checks its exit code, and returns all that it has printed.
func (o *organization) run(code int, line string) clitest.Printed {
	o.Helper()
	cmd := o.command(line)
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != code {
		o.Fatalf("slipway %s: %v, want exit code %d:\n%s", line, err, code, out)
	}
	return clitest.Output(o.T, string(out))
}

// hasResourcesIn checks that exactly the given accounts have resources. The account IDs must be in ascending order.
func (o *organization) hasResourcesIn(want ...string) {
	o.Helper()
	resources, err := o.sandbox.List(o.Context(), sandbox.Filter{})
	var got []string
	for _, r := range resources {
		got = append(got, r.Account)
	}
	slices.Sort(got)
	if err != nil || !slices.Equal(got, want) {
		o.Fatalf("there are resources in %v, want %v: %v", got, want, err)
	}
}

func TestDirectDeploysWithARoleForEachAccount(t *testing.T) {
	o := newOrganization(t, fakeaws.Account, staging, production)
	o.run(command.ExitFailed, "deploy --all --yes --direct").Has("no credentials for account "+staging, "no credentials for account "+production, "web (account")
	o.run(command.ExitFailed, "deploy --all --yes --direct -r "+stagingRole).Has("is not of account " + fakeaws.Account)
	o.run(command.ExitFailed, "deploy --all --yes --direct -r "+stagingRole+" -r "+stagingRole+"2").Has("two roles in account " + staging)
	o.hasResourcesIn()

	roles := " --direct -r " + stagingRole + " -r " + productionRole
	o.run(command.ExitDone, "deploy --all --yes"+roles)
	o.hasResourcesIn(fakeaws.Account, staging, production)
	o.run(command.ExitDone, "drift --all"+roles).Has("web (" + production + ", us-east-1): 1 in sync")
	o.run(command.ExitPartial, "drift --all --direct -r "+stagingRole).
		Has("web ("+staging+", us-east-1): 1 in sync", "stack web was not checked: no credentials for account "+production)
	o.run(command.ExitDone, "destroy web --yes --account "+staging+roles)
	o.hasResourcesIn(fakeaws.Account, production)
}

func TestDirectTakesRolesAndProfilesFromCdkJSON(t *testing.T) {
	o := newOrganization(t, staging, production)
	for accounts, says := range map[string]string{
		`{"` + staging + `": {"role": "` + stagingRole + `"}}`: "role",
		`{"` + staging + `": {"profile": "prod"}}`:             "profile prod has credentials of account " + production,
		`{"` + staging + `": {"profile": "typo"}}`:             "profile typo can't be used",
	} {
		o.configure(accounts)
		o.run(command.ExitFailed, "deploy --all --yes --direct").Has(says)
	}
	o.hasResourcesIn()

	// cdk.json names a misspelled profile for the staging account, and the role given with -r must override it. For the production account,
	// the background process that --detach starts must use the profile from cdk.json.
	o.configure(`{"` + staging + `": {"profile": "typo"}, "` + production + `": {"profile": "prod"}}`)
	started := o.run(command.ExitDone, "deploy --all --yes --direct --detach -r "+stagingRole)
	o.run(command.ExitDone, "runs watch --direct "+regexp.MustCompile(`Started run (\S+)\.`).FindStringSubmatch(started.Text)[1]).Has(production + "/web/Tracker")
	o.hasResourcesIn(staging, production)

	o.configure(`{"` + staging + `": {"roleArn": "` + stagingRole + `"}, "` + production + `": {"profile": "prod"}}`)
	o.run(command.ExitDone, "destroy --all --yes --direct")
	o.hasResourcesIn()
}

func TestADirectRolloutKeepsTheRolesThatItWasStartedWith(t *testing.T) {
	o := newOrganization(t, "")
	o.configure(`{"` + production + `": {"profile": "prod"}}`)
	o.write("environments.json", `{"staging": {"account": "`+staging+`"}, "prod": {"account": "`+production+`"}}`)
	o.write("flow.json", `{"environments": {"staging": {"services": {"web": {}}}, "prod": {"services": {"web": {}}}}, "steps": [
		{"type": "com.gitlab.cd.steps.approval"},
		{"type": "com.slipway.steps.deploy", "environment": "staging"}, {"type": "com.slipway.steps.deploy", "environment": "prod"}]}`)
	o.run(command.ExitDone, "rollout run flow.json --environments environments.json --until-approval --direct -r "+stagingRole)
	o.run(command.ExitDone, "runs approve latest --direct")
	o.run(command.ExitDone, "runs watch latest --direct")
	o.hasResourcesIn(staging, production)
}

// killFirstDeploy kills a deploy that has created a stream and saved no state. It returns a function that counts the streams.
func (o *organization) killFirstDeploy(t *testing.T) func() int {
	o.write("app/web.json", `{"Resources": {"Stream": {"Type": "AWS::Kinesis::Stream"}}}`)
	o.cloud.With(func(c *fakeaws.Contents) { c.Stalled = true })
	streams := func() (n int) {
		o.cloud.With(func(c *fakeaws.Contents) { n = len(c.Streams) })
		return n
	}
	deploy := o.command("deploy --yes --direct")
	if err := deploy.Start(); err != nil {
		t.Fatal(err)
	}
	// Poll with real sleeps. The deploy runs in another process, where the test can't replace the clock.
	for began := time.Now(); streams() == 0; time.Sleep(10 * time.Millisecond) {
		if time.Since(began) > time.Minute {
			t.Fatal("the deploy has not created the stream")
		}
	}
	_, _ = deploy.Process.Kill(), deploy.Wait()
	o.cloud.With(func(c *fakeaws.Contents) { c.Stalled = false })
	return streams
}

func TestADestroyWithoutTheAppFindsAKilledFirstDeploy(t *testing.T) {
	o := newOrganization(t, "")
	streams := o.killFirstDeploy(t)
	o.run(command.ExitDone, "destroy web --from-state --yes --direct")
	if streams() != 0 {
		t.Errorf("there are %d streams after the destroy, want none", streams())
	}
}

func TestARunUnderAProfileIsRecoveredOnlyWithCredentialsForItsAccount(t *testing.T) {
	o := newOrganization(t, production)
	o.configure(`{"` + production + `": {"profile": "prod"}}`)
	streams := o.killFirstDeploy(t)

	o.configure(`{}`)
	o.run(command.ExitFailed, "cancel web --direct").Has("can't be recovered here: no credentials for account " + production)
	o.run(command.ExitDone, "deploy --yes --direct -r "+productionRole)
	if streams() != 1 {
		t.Errorf("there are %d streams after the recovery", streams())
	}
}

// installPlane starts a control plane that deploys to its own account, and under a role to the staging account. Its functions send their
// requests through transport.
func (o *organization) installPlane(transport http.RoundTripper) {
	plane, err := fakeplane.New(o.cloud, fakeplane.Config(transport), o.TempDir())
	if err != nil {
		o.Fatal(err)
	}
	o.Cleanup(func() { _ = plane.Close() })
	described, _ := json.Marshal(descriptor.Descriptor{
		Version: descriptor.Version, Protocol: descriptor.Protocol, Release: "test", Account: fakeaws.Account, Region: fakeaws.Region,
		StateMachine: fakeplane.RunMachine, Table: fakeplane.Table, StateBucket: fakeplane.StateBucket, StateBucketRegion: fakeaws.Region,
		UploadsBucket: fakeplane.UploadsBucket, Janitor: "arn:aws:lambda:us-east-1:123456789012:function:slipway-janitor",
	})
	o.cloud.With(func(c *fakeaws.Contents) {
		name := descriptor.Parameter(descriptor.DefaultName)
		c.Parameters[name] = fakeaws.Parameter{Name: name, Type: "String", Value: string(described)}
		c.Buckets[fakeplane.StateBucket][layout.PolicyKey] = fakeaws.NewObject([]byte(`{"version": 1, "rules": [
			{"principals": ["*"], "stacks": ["*"]},
			{"principals": ["*"], "stacks": ["*"], "commands": ["deploy", "destroy", "drift", "refactor", "state-rm"],
			 "accounts": ["` + staging + `"], "roles": [{"arn": "` + stagingRole + `"}]}]}`))
	})
}

func TestDirectRemovesTheStateOfAClosedAccount(t *testing.T) {
	o := newOrganization(t, staging)
	o.run(command.ExitDone, "deploy --yes --direct -r "+stagingRole)

	const there = " --yes --direct --account " + staging
	o.run(command.ExitFailed, "state mv web Tracker Trucks"+there).Has("no credentials for account " + staging)
	o.run(command.ExitDone, "state rm web Tracker"+there)
	o.configure(`{"` + staging + `": {"profile": "deleted"}}`)
	o.run(command.ExitDone, "state rm web"+there)
	o.hasNoState()
	o.hasResourcesIn(staging)
}

// deletableRoles passes requests to the fake AWS. Once deleted is set, it denies those to STS.
type deletableRoles struct {
	cloud   *fakeaws.Cloud
	deleted atomic.Bool
}

func (d *deletableRoles) RoundTrip(r *http.Request) (*http.Response, error) {
	if !d.deleted.Load() || !strings.Contains(r.Header.Get("Authorization"), "/sts/") {
		return d.cloud.RoundTrip(r)
	}
	w := httptest.NewRecorder()
	http.Error(w, "<ErrorResponse><Error><Code>AccessDenied</Code></Error></ErrorResponse>", http.StatusForbidden)
	return w.Result(), nil
}

func TestAControlPlaneRemovesTheStateOfAClosedAccount(t *testing.T) {
	o := newOrganization(t, staging)
	roles := &deletableRoles{cloud: o.cloud}
	o.installPlane(roles)
	o.run(command.ExitDone, "deploy --yes")

	roles.deleted.Store(true)
	o.run(command.ExitDone, "state rm web --yes --account "+staging)
	o.hasNoState()
	o.hasResourcesIn(staging)
}

// hasNoState checks that the state bucket has no stack "web".
func (o *organization) hasNoState() {
	o.Helper()
	if listed := o.run(command.ExitDone, "state list --direct").Text; strings.Contains(listed, "web") {
		o.Errorf("the stack is still listed:\n%s", listed)
	}
}

func TestAControlPlaneWorksInOtherAccountsAndRegions(t *testing.T) {
	o := newOrganization(t, "")
	o.installPlane(o.cloud)

	// A control plane of release 0.2.0 rejects requests that contain unknown JSON keys. So a request for the control plane's own account
	// must not have an account key.
	o.run(command.ExitDone, "diff --account "+fakeaws.Account)
	o.cloud.With(func(c *fakeaws.Contents) {
		for key, object := range c.Buckets[fakeplane.UploadsBucket] {
			if strings.Contains(key, "/submissions/") && bytes.Contains(bytes.ToLower(object.Body()), []byte("account")) {
				t.Errorf("the submission for the control plane's own account is %s", object.Body())
			}
		}
	})

	const europe = " --region eu-west-1 --plane-region " + fakeaws.Region
	o.run(command.ExitFailed, "diff --region eu-west-1").Has("no control plane", "--plane-region")
	o.run(command.ExitFailed, "deploy --yes --account "+production+europe).Has(production)
	o.run(command.ExitDone, "deploy --yes --account "+staging+europe).Has("Stack web (" + staging + ", eu-west-1)")
	o.hasResourcesIn(staging)

	o.run(command.ExitFailed, "state rm web --yes"+europe).Has(`stack "web" was deployed in account ` + staging)
	o.run(command.ExitDone, "drift web --account "+staging+europe).Has("1 in sync")
	o.run(command.ExitDone, "events web"+europe).Has("deploy of web (" + staging + ", eu-west-1)")
	o.write("app/web.json", strings.Replace(tracker, `"Tracker":`, `"Trucks":`, 1))
	o.run(command.ExitDone, "refactor --yes --account "+staging+europe).Has("to web.Trucks")
	o.run(command.ExitDone, "destroy --yes --account "+staging+europe)
	o.hasResourcesIn()
	o.cloud.With(func(c *fakeaws.Contents) {
		for key, object := range c.Buckets[fakeplane.UploadsBucket] {
			var s admission.Submission
			if strings.Contains(key, "/submissions/") && json.Unmarshal(object.Body(), &s) == nil && s.Command == "destroy" && s.Account != staging {
				t.Errorf("a control plane of release 0.2.0 would accept %s", object.Body())
			}
		}
	})
}

func TestInstallingRefusesTheCredentialsOfAnotherAccount(t *testing.T) {
	o := newOrganization(t, "")
	o.run(command.ExitFailed, "bootstrap --bucket-only --yes --account "+staging).Has("bootstrap can't work in account "+staging, fakeaws.Account)
	o.run(command.ExitFailed, "doctor --region eu-west-1 --plane-region us-east-1").Has("--region and --plane-region differ")
	o.run(command.ExitFailed, "state list --plane-region Ireland").Has("not a valid region")
}

func TestSynthAndListNeedNoCredentials(t *testing.T) {
	o := newOrganization(t, "")
	o.write("cdk.json", `{"app": "echo account=$CDK_DEFAULT_ACCOUNT; cp -R app/. $CDK_OUTDIR", "context": {"slipway": {"mode": "direct"}}}`)

	for _, line := range []string{"synth", "list"} {
		o.run(command.ExitDone, line).Has("account=" + fakeaws.Account)

		cmd := o.command(line)
		cmd.Env = append(cmd.Env, "AWS_ACCESS_KEY_ID=", "AWS_SECRET_ACCESS_KEY=", "AWS_REGION=")
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Errorf("%s has failed: %v", line, err)
		}
		clitest.Output(t, string(out)).Has("no AWS credentials work")
	}
}

func TestACallerFindsAStackOnlyToReadIt(t *testing.T) {
	o := newOrganization(t, "")
	o.installPlane(o.cloud)
	deployTo := func(account, region string) {
		o.run(command.ExitDone, "deploy --yes --account "+account+" --region "+region+" --plane-region "+fakeaws.Region)
	}
	inEurope := staging + "/eu-west-1/web"

	deployTo(staging, "eu-west-1")
	o.run(command.ExitDone, "drift web").Has("Found stack web in account "+staging+" in eu-west-1", "1 in sync")
	o.run(command.ExitDone, "drift w*").Has("Found stack web", "1 in sync")
	o.run(command.ExitFailed, "state rm web --yes").Has("Name it by its address: "+inEurope, "Your rules allow it in these accounts: "+staging)

	deployTo(staging, fakeaws.Region)
	o.run(command.ExitFailed, "drift web").Has("is in several regions", inEurope)
	o.run(command.ExitDone, "drift web --account "+staging).Has(fakeaws.Region + "): 1 in sync")
}
