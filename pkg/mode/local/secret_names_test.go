package local

import (
	"encoding/json"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// secretsAndTheirNames returns a template with these secrets. Each has an output with the expression that the CDK emits for secretName.
func secretsAndTheirNames(ids ...string) object {
	resources, outputs := object{}, object{}
	for _, id := range ids {
		inARN := object{"Fn::Select": []any{6, object{"Fn::Split": []any{":", ref(id)}}}}
		part := func(i int) object { return object{"Fn::Select": []any{i, object{"Fn::Split": []any{"-", inARN}}}} }

		resources[id] = resource("AWS::SecretsManager::Secret", object{"GenerateSecretString": object{}})
		outputs[id] = object{"Value": object{"Fn::Join": []any{"-", []any{part(0), part(1)}}}}
	}
	return object{"Resources": resources, "Outputs": outputs}
}

// namedSecrets deploys versions of one stack with secrets.
type namedSecrets struct {
	*testing.T
	plane   *Plane
	stack   string
	options request.Options
}

func newNamedSecrets(t *testing.T, stack string) *namedSecrets {
	return &namedSecrets{T: t, plane: openPlane(t, Options{Dir: t.TempDir()}), stack: stack}
}

func (s *namedSecrets) app(template object) *assembly.Assembly {
	return writeApp(s.T, map[string]object{s.stack: template}, nil)
}

// deploy returns the logical IDs of the secrets whose names the deploy has warned of.
func (s *namedSecrets) deploy(app *assembly.Assembly) (warned []string) {
	s.Helper()
	h := deployWith(s.T, s.plane, app, s.options)
	if h.Result != runlog.ResultSucceeded {
		s.Fatal(describeRun(s.T, s.plane, h))
	}

	for _, r := range must(s.plane.Log().ListRuns(s.Context(), runlog.Filter{Root: h.RunID}))(s.T) {
		for _, d := range r.Diagnostics {
			if d.Code == "secret_name_split" && d.Severity == diag.Warning {
				warned = append(warned, d.LogicalID)
			}
		}
	}
	slices.Sort(warned)
	return slices.Compact(warned)
}

// mark sets or removes the key of the sidecar that release 0.9.0 did not write.
func (s *namedSecrets) mark(marked bool) {
	s.Helper()
	sidecar, etag, err := s.plane.States().LoadSidecar(s.Context(), s.stack, s.plane.region)
	must(sidecar, err)(s.T)

	sidecar.Extensions.TwoPartNames.SetOrClear(true, marked)
	must(s.plane.States().SaveSidecar(s.Context(), sidecar, etag))(s.T)
}

// wantName checks how a secret's name begins.
func (s *namedSecrets) wantName(stack, id, prefix string) {
	s.Helper()
	if arn := stateResources(s.T, s.plane, stack)[id].PhysicalID; !strings.Contains(arn, ":secret:"+prefix) {
		s.Errorf("the secret is %s, want a name that begins with %s", arn, prefix)
	}
}

func (s *namedSecrets) wantWarnings(got []string, want ...string) {
	s.Helper()
	if !slices.Equal(got, want) {
		s.Errorf("the deploy warns of %q, want %q", got, want)
	}
}

// withNestedSecret returns an app whose stack has the secret First, and a nested stack with the secret Key.
func (s *namedSecrets) withNestedSecret() *assembly.Assembly {
	outer := secretsAndTheirNames("First")
	outer["Resources"].(object)["Inner"] = nestedIn("inner", nil)

	dir := s.TempDir()
	write(s.T, filepath.Join(dir, "outer.template.json"), outer)
	write(s.T, filepath.Join(dir, "inner.template.json"), secretsAndTheirNames("Key"))
	testfiles.Write(s.T, dir, assembly.ManifestFile, testfiles.Manifest(testfiles.Stack{ID: s.stack, Template: "outer.template.json"}))
	return readAssembly(s.T, dir)
}

func TestTheCDKFindsTheNameOfANewStacksSecret(t *testing.T) {
	s := newNamedSecrets(t, "prod-eu")

	s.wantWarnings(s.deploy(s.app(secretsAndTheirNames("First"))))
	s.wantWarnings(s.deploy(s.app(secretsAndTheirNames("First", "Later"))))

	rec, _, err := s.plane.States().Load(t.Context(), s.stack, s.plane.region)
	for id, secret := range must(rec, err)(t).Resources {
		inARN := secret.PhysicalID[strings.LastIndexByte(secret.PhysicalID, ':')+1:]
		if name := inARN[:len(inARN)-len("-AbCdEf")]; rec.Outputs[id] != name {
			t.Errorf("the app was given the name %v, but the secret is called %s", rec.Outputs[id], name)
		}
	}
}

func TestAnEarlierStackKeepsItsFormOfASecretsNameAndWarns(t *testing.T) {
	s := newNamedSecrets(t, "prod-eu")
	s.deploy(s.app(secretsAndTheirNames("First")))
	s.mark(false)
	both := s.app(secretsAndTheirNames("First", "Later"))

	// First stands for a secret that CloudFormation has named.
	s.wantWarnings(s.deploy(both), "Later")
	s.wantName(s.stack, "Later", "prod-eu-Later-")

	// The warning follows the name of an existing secret, also in a stack to which it has been moved.
	s.mark(true)
	s.wantWarnings(s.deploy(both), "Later")
}

func TestNoWarningIsGivenUnlessAGeneratedNameIsSplit(t *testing.T) {
	s := newNamedSecrets(t, "prod-eu")
	s.deploy(s.app(secretsAndTheirNames("First")))
	s.mark(false)

	template := secretsAndTheirNames("First", "Named", "Unused")
	props(template["Resources"].(object), "Named")["Name"] = "my-own-key"
	delete(template["Outputs"].(object), "Unused")

	s.wantWarnings(s.deploy(s.app(template)))
}

func TestAStackWithoutAnInstanceIDWarnsOnlyIfItsNameHasAHyphen(t *testing.T) {
	for stack, want := range map[string][]string{"Shop": nil, "prod-eu": {"Key"}} {
		t.Run(stack, func(t *testing.T) {
			s := newNamedSecrets(t, stack)
			s.options.StateFormat = state.SchemaVersion

			s.wantWarnings(s.deploy(s.app(secretsAndTheirNames("Key"))), want...)
			s.wantName(stack, "Key", stack+"-Key")
		})
	}
}

func TestANestedStackNamesItsSecretsAsItsRootStackDoes(t *testing.T) {
	t.Run("created with it", func(t *testing.T) {
		s := newNamedSecrets(t, "Shop")

		s.wantWarnings(s.deploy(s.withNestedSecret()))
		s.wantName("Shop~Inner", "Key", "ShopInnerKey-")
	})

	for prefix, marked := range map[string]bool{"ShopInnerKey-": true, "Shop-Inner-Key-": false} {
		t.Run("added later as "+prefix, func(t *testing.T) {
			s := newNamedSecrets(t, "Shop")
			s.deploy(s.app(secretsAndTheirNames("First")))
			s.mark(marked)

			s.deploy(s.withNestedSecret())

			s.wantName("Shop~Inner", "Key", prefix)
		})
	}
}

func TestAStackThatAnImportCreatesIsANewStack(t *testing.T) {
	s := newNamedSecrets(t, "Shop")
	queue := resource("AWS::SQS::Queue", object{"QueueName": "orders"})
	app := s.app(object{"Resources": object{"Queue": queue}})
	task := func(command runlog.Command, input any) {
		t.Helper()
		options := request.Options{Task: &request.Task{Input: must(json.Marshal(input))(t), Templates: command == tasks.Import}}
		if h := submit(t, s.plane, app, run.Submission{Command: command, Options: options}); h.Result != runlog.ResultSucceeded {
			t.Fatal(describeRun(t, s.plane, h))
		}
	}
	s.deploy(app)
	task(tasks.StateRemove, tasks.RemoveInput{Stack: s.stack})
	task(tasks.Import, tasks.ImportInput{Resources: map[string]tasks.Selector{"Queue": {Name: "orders"}}})

	template := secretsAndTheirNames("Key")
	template["Resources"].(object)["Queue"] = queue
	s.deploy(s.app(template))

	s.wantName(s.stack, "Key", "ShopKey-")
}
