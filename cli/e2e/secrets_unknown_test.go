package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"sync"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/mode/local"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/localdb"
	"github.com/slipway-cdk/slipway/pkg/store/localdir"
)

// These tests plant the secrets that no template marks as such, or that the run does not have.

const handlerARN = "arn:aws:lambda:us-east-1:000000000000:function:f"

// wrapProviders makes later commands call their providers through wrap.
func (s *leakScanner) wrapProviders(wrap func(provider.Provider) provider.Provider) {
	s.open = func(ctx context.Context, g command.GlobalFlags) (plane.Plane, error) {
		p, err := local.Open(ctx, local.Options{Dir: g.LocalDir, WrapProvider: wrap})
		if err != nil {
			return nil, err
		}
		return p, p.Start()
	}
}

// quietly runs a command, and searches what it prints.
func (s *leakScanner) quietly(line string, code int, says ...string) {
	s.Helper()
	s.step = line
	s.search("what it prints", []byte(deployedProject{s.inProcess}.expectRun(line, code, says...)))
}

// stored searches all stored files.
func (s *leakScanner) stored() {
	s.Helper()
	db, err := localdb.Open(filepath.Join(s.dir, "local", localdir.Database))
	if err != nil {
		s.Fatal(err)
	}
	defer db.Close() //nolint:errcheck // the test only reads from the database, so a close error loses nothing
	s.files(db)
}

func (s *leakScanner) writeJSON(name string, v any) {
	s.Helper()
	body, err := json.Marshal(v)
	if err != nil {
		s.Fatal(err)
	}
	s.write(name, string(body))
}

func functionWithVariables(variables object) object {
	return object{"Type": "AWS::Lambda::Function", "Properties": object{
		"Code": object{"ZipFile": "//"}, "Handler": "index.handler", "Runtime": "nodejs22.x", "Role": "arn:aws:iam::000000000000:role/r",
		"Environment": object{"Variables": variables},
	}}
}

func TestASecretThatWasTypedInByHandIsOnlyShownOnRequest(t *testing.T) {
	s := newLeakScanner(t, "{}")
	s.writeJSON("App.json", object{"Resources": object{
		"Api":     functionWithVariables(object{"TOKEN": "set by hand"}),
		"Setting": object{"Type": "AWS::SSM::Parameter", "Properties": object{"Type": "String", "Value": "set by hand"}},
	}})
	k := deployedProject{s.inProcess}
	typeIn := func(text string) {
		k.changeOutOfBand("Api", func(live object) { live["Environment"] = object{"Variables": object{"TOKEN": text}} })
		k.changeOutOfBand("Setting", func(live object) { live["Value"] = text })
	}
	s.quietly("deploy --app @ --yes", command.ExitDone)

	typeIn(marker)
	s.quietly("drift", command.ExitFailed, "Environment.Variables.TOKEN", "--show-values")
	s.quietly("drift --json", command.ExitFailed, `"masked": true`)
	s.quietly("deploy --app @ --yes --on-drift warn", command.ExitDone, "2 modified")
	s.quietly("drift --accept --dry-run", command.ExitDone, "2 modified")
	k.expectRun("drift --show-values", command.ExitFailed, marker, "set by hand")
	k.expectRun("drift --revert --yes --show-values", command.ExitDone, marker, "2 reverted")
	s.quietly("drift", command.ExitDone, "2 in sync")

	typeIn(marker)
	s.quietly("deploy --app @ --yes --on-drift revert", command.ExitDone, "2 updated")
	s.stored()

	typeIn(marker)
	s.quietly("drift --accept --yes", command.ExitDone, "2 accepted")
	s.quietly("drift", command.ExitDone, "2 in sync")
	typeIn("something else")
	s.quietly("drift", command.ExitFailed, "2 modified")
}

// quotingHandler keeps the password of a custom resource's Create, and quotes it when it fails.
type quotingHandler struct {
	provider.Provider
	passwords *sync.Map
}

func (h quotingHandler) Create(ctx context.Context, req provider.Request) (provider.Progress, error) {
	h.passwords.Store(req.LogicalID, req.Properties["Password"])
	return h.Provider.Create(ctx, req)
}

func (h quotingHandler) failure(req provider.Request) error {
	password, _ := h.passwords.Load(req.LogicalID)
	return &provider.Error{Kind: provider.KindFailed, Code: provider.CodeHandlerFailed, Message: fmt.Sprintf("no login with app:%v@db", password)}
}

func (h quotingHandler) Update(ctx context.Context, req provider.Request) (provider.Progress, error) {
	if req.Properties["Version"] == "bad" {
		return provider.Progress{}, h.failure(req)
	}
	return h.Provider.Update(ctx, req)
}

func (h quotingHandler) Delete(_ context.Context, req provider.Request) (provider.Progress, error) {
	return provider.Progress{}, h.failure(req)
}

func TestAHandlerDoesNotQuoteAnEarlierSecret(t *testing.T) {
	for name, password := range map[string]any{"a parameter": object{"Ref": "Password"}, "a reference": "{{resolve:secretsmanager:db}}"} {
		t.Run(name, func(t *testing.T) {
			s := newLeakScanner(t, "{}")
			s.writeJSON("App.json", object{
				"Parameters": object{"Password": object{"Type": "String", "NoEcho": true}, "Version": object{"Type": "String"}},
				"Resources": object{
					"Secret": object{"Type": "AWS::SecretsManager::Secret", "Properties": object{"Name": "db", "SecretString": object{"Ref": "Password"}}},
					"User": object{"Type": "Custom::User", "DependsOn": "Secret", "Properties": object{
						"ServiceToken": handlerARN, "Password": password, "Version": object{"Ref": "Version"},
					}},
				},
			})
			passwords := &sync.Map{}
			s.wrapProviders(func(p provider.Provider) provider.Provider { return quotingHandler{p, passwords} })
			const deploy = "deploy --app @ --yes --parameters Password=%s --parameters Version=%s"

			s.quietly(fmt.Sprintf(deploy, marker, "good"), command.ExitDone)
			s.quietly(fmt.Sprintf(deploy, marker, "bad"), command.ExitFailed, "no login with app:")
			s.quietly("events App --json", command.ExitDone, `"secretHandler"`)
			// The earlier value of a parameter is sealed, and that of a reference is unknown.
			says := map[string]string{"a parameter": "no login with app:***", "a reference": "message is withheld"}[name]
			s.quietly(fmt.Sprintf(deploy, "the-next-one", "bad"), command.ExitFailed, says)
			s.quietly("destroy App --app @ --yes", command.ExitPartial, says)
			s.stored()
		})
	}
}

// deployInClearText deploys a reader of a client's secret with its consumers in two stacks, and leaves the states as earlier releases did.
// It returns the template of App.
func deployInClearText(s *leakScanner) object {
	s.Helper()
	read := object{"Fn::GetAtt": []any{"Client", clientSecret}}
	client := object{"ServiceToken": handlerARN, "Round": "1"}
	resources := object{
		"Client": object{"Type": "Custom::Lookup", "Properties": client},
		"Login":  functionWithVariables(secretForms(read)),
		"Former": functionWithVariables(object{"SECRET": read}),
	}
	app := object{"Resources": resources, "Outputs": object{"Secret": object{"Value": read, "Export": object{"Name": "Shared"}}}}
	s.write("manifest.json", testfiles.Manifest(testfiles.Stack{ID: "App"}, testfiles.Stack{ID: "Other"}))
	s.writeJSON("App.json", app)
	s.writeJSON("Other.json", object{"Resources": object{"Login": functionWithVariables(object{"SECRET": object{"Fn::ImportValue": "Shared"}})}})
	s.wrapProviders(func(p provider.Provider) provider.Provider { return secretProvider{Provider: p} })
	k := deployedProject{s.inProcess}
	k.expectRun("deploy --all --app @ --yes", command.ExitDone)

	client["InstallLatestAwsSdk"] = "false"
	s.writeJSON("App.json", app)
	markAsAwsCustomResource(k, "App")
	k.expectRun("state pull App", command.ExitDone, marker)
	return app
}

func TestASecretThatAnExistingStateHasInClearTextIsConcealed(t *testing.T) {
	for _, convert := range []string{"deploy", "scrub"} {
		t.Run(convert, func(t *testing.T) {
			s := newLeakScanner(t, "{}")
			deployInClearText(s)

			s.quietly("diff --all --app @ --fail --verbose", command.ExitDone, "in clear text")
			s.quietly(convert+" --all --app @ --yes", command.ExitDone)
			s.quietly("state pull App", command.ExitDone, "public-id")
			s.quietly("state pull Other", command.ExitDone, "***")
			s.quietly("diff --all --app @ --fail", command.ExitDone)
			s.quietly("drift --all", command.ExitDone)
		})
	}
}

func TestTheFirstPlanAfterAnUpgradeShowsNoSecretOfAnExistingState(t *testing.T) {
	s := newLeakScanner(t, "{}")
	app := deployInClearText(s)
	resources := app["Resources"].(object)
	resources["New"] = resources["Former"]
	resources["Former"] = functionWithVariables(object{"SECRET": "none"})
	s.writeJSON("App.json", app)

	s.quietly("diff --all --app @ --verbose", command.ExitDone, "***")
	s.quietly("diff --all --app @ --json", command.ExitDone)
	s.quietly("deploy --all --app @ --yes", command.ExitDone, "1 created", "1 updated")
	s.quietly("state pull App", command.ExitDone)

	var got any
	deployedProject{s.inProcess}.changeOutOfBand("New", func(live object) { got = live["Environment"].(object)["Variables"].(object)["SECRET"] })
	if want := secretOf("Read", 1); got != want {
		t.Errorf("the new function has %q, want %q", got, want)
	}
}

func TestASecretThatCrossesNestedStacksIsConcealedInExistingStates(t *testing.T) {
	s := newLeakScanner(t, "{}")
	nested := func(file string, parameters object) object {
		return object{
			"Type": "AWS::CloudFormation::Stack", "Metadata": object{"aws:asset:path": file, "aws:asset:property": "TemplateURL"},
			"Properties": object{"TemplateURL": "https://s3.amazonaws.com/assets/" + file, "Parameters": parameters},
		}
	}
	read := object{"Fn::GetAtt": []any{"Client", clientSecret}}
	client := object{"Type": "Custom::Lookup", "Properties": object{"ServiceToken": handlerARN, "Round": "1"}}
	write := func() {
		s.writeJSON("in.json", object{
			"Parameters": object{"Given": object{"Type": "String"}},
			"Resources":  object{"Login": functionWithVariables(object{"SECRET": object{"Ref": "Given"}})},
		})
		s.writeJSON("out.json", object{"Resources": object{"Client": client}, "Outputs": object{"Secret": object{"Value": read}}})
		s.writeJSON("App.json", object{"Resources": object{
			"Client": client, "In": nested("in.json", object{"Given": read}), "Out": nested("out.json", object{}),
			"Login": functionWithVariables(object{"SECRET": object{"Fn::GetAtt": []any{"Out", "Outputs.Secret"}}}),
		}})
	}
	write()
	s.wrapProviders(func(p provider.Provider) provider.Provider { return secretProvider{Provider: p} })
	k := deployedProject{s.inProcess}
	k.expectRun("deploy --app @ --yes", command.ExitDone)
	client["Properties"].(object)["InstallLatestAwsSdk"] = "false"
	write()
	markAsAwsCustomResource(k, "App")
	markAsAwsCustomResource(k, "App~Out")

	s.quietly("deploy --app @ --yes", command.ExitDone)
	for _, stack := range []string{"App", "App~In", "App~Out"} {
		s.quietly("state pull "+stack, command.ExitDone, "***")
	}
	s.quietly("diff --app @ --fail", command.ExitDone)
}

// markAsAwsCustomResource gives the resource Client of a stack's state the only property that shows it to be an AwsCustomResource.
func markAsAwsCustomResource(k deployedProject, stack string) {
	k.Helper()
	k.withDirectAccess(func(p *local.Plane, _ *state.Record) error {
		rec, etag, err := p.States().Load(k.Context(), stack, localRegion)
		if err != nil {
			return err
		}
		rec.Resources["Client"].Properties["InstallLatestAwsSdk"] = "false"
		_, err = p.States().Save(k.Context(), rec, etag)
		return err
	})
}
