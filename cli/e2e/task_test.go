package e2e

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/mode/local"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

const deployedAppTemplate = `{"Resources":{
	"Jobs":{"Type":"AWS::SQS::Queue","Properties":{"QueueName":"jobs","DelaySeconds":1}},
	"Mail":{"Type":"AWS::SQS::Queue","Properties":{"QueueName":"mail"}},
	"Group":{"Type":"AWS::Athena::WorkGroup","Properties":{"Name":"group","Description":"first"}},
	"Hook":{"Type":"Custom::Hook","Properties":{"ServiceToken":"arn:aws:lambda:us-east-1:000000000000:function:f"}}},
	"Outputs":{"Jobs":{"Value":{"Ref":"Jobs"},"Export":{"Name":"jobs"}}}}`

// deployedProject is a test project in which the stack named App is already deployed.
type deployedProject struct{ inProcess }

func newDeployedProject(t *testing.T, source string) deployedProject {
	k := deployedProject{newInProcess(t, source)}
	k.expectRun("deploy --yes --app @", command.ExitDone)
	return k
}

// expectRun runs a command line, and checks its exit code and output. An @ in the command line stands for the assembly's directory.
func (k deployedProject) expectRun(command string, code int, says ...string) string {
	k.Helper()
	text, got := k.execute(strings.Fields(strings.ReplaceAll(command, "@", k.app))...)
	if got != code || slices.ContainsFunc(says, func(part string) bool { return !strings.Contains(text, part) }) {
		k.Errorf("%s: exit code %d, want %d and %q:\n%.2500s", command, got, code, says, text)
	}
	return text
}

// withDirectAccess calls the given function with direct access to the sandbox and the stack's state, bypassing the CLI.
func (k deployedProject) withDirectAccess(do func(p *local.Plane, rec *state.Record) error) {
	k.Helper()
	p, err := local.Open(k.Context(), local.Options{Dir: filepath.Join(k.dir, "local")})
	if err != nil {
		k.Fatal(err)
	}
	rec, _, _ := p.States().Load(k.Context(), "App", localRegion)
	if err := errors.Join(do(p, rec), p.Close()); err != nil {
		k.Fatal(err)
	}
}

// store puts an object into the state bucket.
func (k deployedProject) store(key, body string) {
	k.withDirectAccess(func(p *local.Plane, _ *state.Record) error {
		_, err := p.States().Objects.Put(k.Context(), key, []byte(body), objectstore.Condition{})
		return err
	})
}

// changeOutOfBand changes the live resources whose logical IDs have the given suffix, as a person might outside of a deploy. If the callback is nil,
// it deletes those resources.
func (k deployedProject) changeOutOfBand(suffix string, change func(live object)) {
	k.Helper()
	k.withDirectAccess(func(p *local.Plane, rec *state.Record) (err error) {
		for id, r := range rec.Resources {
			if strings.HasSuffix(id, suffix) {
				service, _, _ := p.Engine.Providers.For(r.ResourceType, provider.Route(r.ProvisionedBy), nil)
				err = errors.Join(err, changeLive(k.Context(), service, r, change))
			}
		}
		return err
	})
}

func changeLive(ctx context.Context, service provider.Provider, r *state.Resource, change func(object)) error {
	req := provider.Request{Account: sandbox.DefaultAccount, Region: localRegion, Type: r.ResourceType, PhysicalID: r.PhysicalID, Token: state.NewInstanceID()}
	found, err := service.Read(ctx, req)
	if err != nil {
		return err
	}
	call := service.Delete
	if change != nil {
		call, req.Previous, req.Properties = service.Update, found.Properties, format.Clone(found.Properties)
		// AWS never returns the Code property when a Lambda function is read, so take it from the stack's state.
		if code := r.Properties["Code"]; code != nil {
			req.Properties["Code"] = code
		}
		change(req.Properties)
	}
	progress, err := call(ctx, req)
	for err == nil && !progress.Done {
		progress, err = service.Poll(ctx, req, *progress.Handle)
	}
	return err
}

func TestBadInputChangesNoState(t *testing.T) {
	k := newDeployedProject(t, deployedAppTemplate)
	k.store("cdkd/Other/us-east-1/state.json", `{"version":8,"stackName":"Other","region":"us-east-1","outputs":{},"lastModified":1,
		"imports":[{"sourceStack":"App","sourceRegion":"us-east-1","exportName":"jobs"}],
		"resources":{"Theirs":{"physicalId":"theirs","resourceType":"AWS::Athena::WorkGroup","properties":{}}}}`)
	before := k.expectRun("state pull App", command.ExitDone)
	for line, says := range map[string]string{
		"drift --accept -y":                      "2 stacks have been deployed",
		"drift Nope":                             `stack "Nope" has no state`,
		"drift App --all":                        "exclude each other",
		"drift App --accept --revert":            "exclude each other",
		"drift App~Kid":                          "Name App.",
		"drift App --account 111111111111":       "is deployed in account",
		"drift App --accept --wait-for-lock 3h":  "between 0 and 2h",
		"deploy --app @ --json --on-drift keep":  "warn, fail or revert",
		"state pull":                             "needs the name of a STACK",
		"state pull Nope":                        "has no state",
		"state browse":                           "takes STACK",
		"state browse App resources Nope":        `no key "resources Nope"`,
		"state mv App Jobs":                      "takes STACK FROM TO",
		"state mv App Nope New -y":               `no resource "Nope"`,
		"state mv App Jobs Mail -y":              "has Mail already",
		"state mv App Jobs a:b -y":               "not a valid logical ID",
		"state rm App Jobs Nope -y":              "App/Nope",
		"state rm App Jobs":                      "approval is needed",
		"state rm App -y":                        "Other still imports jobs",
		"state push App @/nope.json":             "can't be read",
		"state push App @":                       "can't be read",
		"scrub Nope --app @":                     "Nope",
		"events prune Nope -y":                   "has no runs",
		"events prune a:b -y":                    "is not a valid stack",
		"events prune App --keep -1":             "negative",
		"events prune App --all --keep 1":        "excludes",
		"events prune App --json --older-than x": "must be a duration",
		"gc --runs --older-than 1":               "at least 2 days",
	} {
		k.expectRun(line+" --json", command.ExitFailed, says, `"error": {`)
	}
	for _, c := range []struct{ from, to, says string }{
		{`"version"`, `version`, "line 2"},
		{`"version": 16`, `"version": 99`, "99"},
		{`"stackName": "App"`, `"stackName": "Other"`, "App stackName"},
		{`"region": "us-east-1"`, `"region": "eu-west-1"`, "App region"},
		{`"physicalId": "group"`, `"physicalId": 5`, "App/Group"},
		{`"physicalId": "group"`, `"physicalId": "theirs"`, "belongs to Other/Theirs"},
		{`/mail"`, `/jobs"`, "belongs to App/Jobs"},
		{`"provisionedBy": "cc-api"`, `"provisionedBy": "hand"`, "App/Group"},
		{`"physicalId": "group"`, `"physicalId": "group", "deletionPolcy": "Retain"`, "App/Group deletionPolcy"},
		{`"lastModified": 1`, `"terminationProtection": true, "lastModified": 2`, "changed since"},
		{`"jobs": `, `"gone": `, "still imports"},
	} {
		k.write("record.json", strings.ReplaceAll(before, c.from, c.to))
		k.expectRun("state push App @/record.json --yes --region us-east-1", command.ExitFailed, c.says)
	}
	k.expectRun("state pull App", command.ExitDone, before)
}

func TestTheLockOfAllStacksCanBeForced(t *testing.T) {
	k := newDeployedProject(t, deployedAppTemplate)
	k.store("cdkd/_owners/global/lock.json", `{"owner":"another plane","timestamp":1,"expiresAt":2}`)
	k.expectRun("force-unlock _owners", command.ExitDone, "another plane")
}
