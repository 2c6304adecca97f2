package draft_test

import (
	"bytes"
	"context"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/internal/testsupport/scripted"
	"github.com/slipway-cdk/slipway/internal/testsupport/standins/cloudformation"
	"github.com/slipway-cdk/slipway/pkg/aws/cfn"
	"github.com/slipway-cdk/slipway/pkg/engine/commands/migration"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
	"github.com/slipway-cdk/slipway/pkg/template/signals"
)

func attribute(id, name string) object { return object{"Fn::GetAtt": []any{id, name}} }

// applied gives CloudFormation the stack App, and returns it with the app. Each physical ID is the logical ID in lower case. live has the
// properties that differ from those in the template.
func (w *world) applied(template object, live map[string]object) (*cloudformation.Stack, request.Stack) {
	w.engine.Providers = &provider.Registry{Fallback: w.cloud, Custom: w.cloud}
	w.engine.Vault = &secret.Vault{Objects: w.engine.Objects, Sealer: &secret.KeyFile{Path: filepath.Join(w.TempDir(), "key")}}
	return w.addStack("App", template, live), w.stack("App", template)
}

func (w *world) addStack(name string, template object, live map[string]object) *cloudformation.Stack {
	physicalIDs := ids{}
	for id, r := range cloudformation.Parse(w.encode(template)).Resources {
		if r.Type == resourcetype.Stack {
			physicalIDs[id] = w.cfn.Find(name + "-" + id).ID
			continue
		}
		physicalIDs[id] = strings.ToLower(id)
		if live[id] != nil {
			r.Properties = live[id]
		}
		w.cloud.Live[physicalIDs[id]] = scripted.Resource{Type: r.Type, Properties: r.Properties}
	}
	return w.cfn.Add(name, w.encode(template), physicalIDs)
}

func (w *world) checkMigration(stack request.Stack) tasks.CheckedStack {
	return migration.CheckStacks(w.Context(), w.engine, []request.Stack{stack}, func(string) {})[0]
}

// checked runs the check of App, and compares its verdict. Each of the texts must be in a finding.
func (w *world) checked(verdict string, texts ...string) {
	w.Helper()
	got := w.checkMigration(request.Stack{StackRef: addrs.StackRef{Account: account, Region: region, Name: "App"}})
	findings := string(w.encode(got.Findings))
	if got.Verdict != verdict || slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(findings, text) }) {
		w.Errorf("the verdict is %s with %s, want %s with %q", got.Verdict, findings, verdict, texts)
	}
}

func (w *world) migrated(app request.Stack) runlog.Header {
	w.Helper()
	h := w.task(tasks.Migrate, tasks.HandoverInput{}, app)
	w.succeeded(h)
	return h
}

func topic(name any) object { return declared("AWS::SNS::Topic", object{"DisplayName": name}) }

func generated(handler string) object {
	return resources(object{"Gen": custom(handler, object{}), "Use": topic(object{"Fn::Sub": "id-${Gen.Arn}"})})
}

func TestARecoveredAttributeCausesNoRequestAndStaysSecret(t *testing.T) {
	w := newWorld(t)
	_, app := w.applied(generated("Id"), map[string]object{"Use": {"DisplayName": "id-hunter2hunter2"}})
	w.checked(tasks.VerdictReady, "stores that as NoEcho")
	h := w.migrated(app)
	if stored := string(w.encode(w.state("App").Resources)) + w.messages(h); strings.Contains(stored, "hunter2") {
		t.Errorf("the migration has stored %s, want no recovered value", stored)
	}
	w.matches(app)

	edited := generated("Id")
	edited["Resources"].(object)["Use"] = topic(object{"Fn::Sub": "new-${Gen.Arn}"})
	w.succeeded(w.deploy(w.stack("App", edited)))
	w.changed("update Use")
	if got := w.cloud.Live["use"].Properties["DisplayName"]; got != "new-hunter2hunter2" {
		t.Errorf("the edit has sent %v, want the recovered value", got)
	}
}

func TestAnAttributeThatIsShownIsStoredInPlainText(t *testing.T) {
	for name, c := range map[string]struct{ output, live, want string }{
		"by an output":            {"https://v/", "id-v", "v"},
		"by a physical ID":        {"****", "id-use", "use"},
		"not by a hidden output":  {"https://****/", "id-other", secret.Mask},
		"not by a short ID's end": {"****", "id-ogs", secret.Mask},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			template := with(generated("Id"), "Outputs", object{"Url": object{"Value": object{"Fn::Sub": "https://${Gen.Arn}/"}}})
			template["Resources"].(object)["Logs"] = bucket("logs")
			old, app := w.applied(template, map[string]object{"Use": {"DisplayName": c.live}})
			old.Outputs["Url"] = c.output
			w.migrated(app)
			if got := w.state("App").Resources["Gen"].Attributes["Arn"]; got != c.want {
				t.Errorf("the attribute is %v, want %s", got, c.want)
			}
			w.matches(app)
		})
	}
}

func TestTheSameResponseToALaterUpdateReplacesNoReader(t *testing.T) {
	w := newWorld(t)
	version := func(n string) object {
		return resources(object{
			"Gen":    custom("Id", object{"Version": n}),
			"Subnet": declared("AWS::EC2::Subnet", object{"VpcId": attribute("Gen", "Arn"), "CidrBlock": "10.0.0.0/24"}),
		})
	}
	_, app := w.applied(version("1"), map[string]object{"Subnet": {"VpcId": "arn:gen", "CidrBlock": "10.0.0.0/24"}})
	w.migrated(app)
	w.succeeded(w.deploy(w.stack("App", version("2"))))
	w.changed("update Gen")
}

func TestAnUnknownAttributeBlocksUnlessItsUpdateIsAccepted(t *testing.T) {
	hidden := map[string]object{"Use": {"DisplayName": "id-****"}}
	w := newWorld(t)
	_, app := w.applied(generated("Id"), hidden)
	w.checked(tasks.VerdictBlocked, "--update-custom-resources")
	w.refused(w.task(tasks.Migrate, tasks.HandoverInput{}, app), "--update-custom-resources")
	if w.cfn.ChangeSets() > 0 || len(w.owned("App")) > 0 {
		t.Error("the refused migration has made a change")
	}
	w.succeeded(w.task(tasks.Migrate, tasks.HandoverInput{UpdateCustom: true}, app))
	w.succeeded(w.deploy(app))
	w.changed("update Gen", "update Use")

	w = newWorld(t)
	_, app = w.applied(generated("UserPoolCloudFrontDomainName"), hidden)
	w.checked(tasks.VerdictReady, "known to return the same data", "will write its DisplayName again")
	w.migrated(app)
	w.succeeded(w.deploy(app))
	w.changed("update Gen", "update Use")
}

func TestReadersThatDisagreeRecoverNothing(t *testing.T) {
	w := newWorld(t)
	template := generated("Id")
	template["Resources"].(object)["Other"] = topic(attribute("Gen", "Arn"))
	w.applied(template, map[string]object{"Use": {"DisplayName": "id-one"}, "Other": {"DisplayName": "two"}})
	w.checked(tasks.VerdictBlocked, "no output and no live resource shows its Arn")
}

func TestAnAttributeThatRepeatsAPropertyNeedsNoReader(t *testing.T) {
	w := newWorld(t)
	_, app := w.applied(resources(object{
		"Keep":  custom("LogRetention", object{"LogGroupName": "/jobs"}),
		"Other": custom("Other", object{"Name": attribute("Keep", "LogGroupName")}),
	}), nil)
	w.migrated(app)
	w.matches(app)
}

func TestAnAccessKeysSecretCountsAsApplied(t *testing.T) {
	password := attribute("Key", "SecretAccessKey")
	stored := func(value any) object { return declared("AWS::SecretsManager::Secret", object{"SecretString": value}) }
	inner := object{
		"Parameters": object{"Password": object{"Type": "String"}},
		"Resources":  object{"Copy": stored(object{"Ref": "Password"}), "Own": declared("AWS::IAM::AccessKey", object{"UserName": "other"})},
		"Outputs":    object{"Password": object{"Value": attribute("Own", "SecretAccessKey")}},
	}
	outer := func(value any) object {
		return with(resources(object{
			"Key": declared("AWS::IAM::AccessKey", object{"UserName": "mail"}), "Secret": stored(value), "FromInner": stored(attribute("Inner", "Outputs.Password")),
			"Inner": declared(resourcetype.Stack, object{"TemplateURL": "https://s3.amazonaws.com/assets/inner.json", "Parameters": object{"Password": password}}),
		}), "Outputs", object{"Password": object{"Value": password}})
	}
	w := newWorld(t)
	w.addStack("App-Inner", inner, map[string]object{"Copy": {}})
	_, app := w.applied(outer(password), map[string]object{"Secret": {}, "FromInner": {}})
	app.Nested = map[string]request.Nested{"Inner": {TemplateKey: w.stack("Inner", inner).TemplateKey}}
	w.checked(tasks.VerdictReady)
	w.migrated(app)
	w.matches(app)

	app.TemplateKey = w.stack("App", outer(object{"Fn::Sub": "key=${Key.SecretAccessKey}"})).TemplateKey
	w.refused(w.deploy(app), "Raise the Serial")
}

func TestAValuePassedToANestedStackIsRecoveredFromItsParameters(t *testing.T) {
	inner := object{"Parameters": object{"Id": object{"Type": "String"}}, "Resources": object{"Use": topic(object{"Ref": "Id"})}}
	w := newWorld(t)
	w.addStack("App-Inner", inner, map[string]object{"Use": {"DisplayName": "hunter2hunter2"}}).Parameters = ids{"Id": "hunter2hunter2"}
	_, app := w.applied(resources(object{
		"Gen":   custom("Id", object{}),
		"Inner": declared(resourcetype.Stack, object{"TemplateURL": "https://s3.amazonaws.com/assets/inner.json", "Parameters": object{"Id": attribute("Gen", "Arn")}}),
	}), nil)
	app.Nested = map[string]request.Nested{"Inner": {TemplateKey: w.stack("Inner", inner).TemplateKey}}
	w.migrated(app)
	if stored := string(w.encode(w.state("App~Inner").Resources)); strings.Contains(stored, "hunter2") {
		t.Errorf("the nested stack has %s, want no recovered value", stored)
	}
	w.matches(app)
}

func TestAWaitConditionIsMigratedWithoutARead(t *testing.T) {
	w := newWorld(t)
	_, app := w.applied(resources(object{
		"Handle": declared(resourcetype.WaitConditionHandle, object{}),
		"Wait":   declared("AWS::CloudFormation::WaitCondition", object{"Handle": object{"Ref": "Handle"}, "Timeout": "60"}),
		"Use":    declared("AWS::SecretsManager::Secret", object{"SecretString": attribute("Wait", "Data")}),
	}), map[string]object{"Use": {}})
	delete(w.cloud.Live, "handle")
	delete(w.cloud.Live, "wait")
	w.checked(tasks.VerdictReady)
	w.migrated(app)
	w.matches(app)
}

func TestTheImplicitDependencyOfAHandlerIsNotARef(t *testing.T) {
	w := newWorld(t)
	w.applied(resources(object{
		"Role":    declared("AWS::IAM::Role", object{"AssumeRolePolicyDocument": object{}}),
		"Grant":   declared("AWS::IAM::Policy", object{"PolicyName": "p", "Roles": []any{object{"Ref": "Role"}}, "PolicyDocument": object{}}),
		"Handler": declared("AWS::Lambda::Function", object{"Role": attribute("Role", "Arn"), "Code": object{"ZipFile": "pass"}}),
		"Seed":    declared("Custom::Seed", object{"ServiceToken": attribute("Handler", "Arn")}),
	}), map[string]object{"Handler": {"Role": "arn:role"}})
	w.cloud.Live["p"] = scripted.Resource{Type: "AWS::IAM::Policy", Properties: object{"PolicyName": "p", "Roles": []any{"role"}, "PolicyDocument": object{}}}
	w.checked(tasks.VerdictReady)
}

// otherAccount changes what CloudFormation returns.
type otherAccount struct {
	*cloudformation.StandIn
	hooks []string
	err   error
}

func (a otherAccount) CloudFormation(context.Context, func(context.Context, []byte) (string, error)) cfn.Service {
	return a
}

func (a otherAccount) Hooks(context.Context) ([]string, error) { return a.hooks, a.err }

func (a otherAccount) Template(ctx context.Context, stack string) ([]byte, error) {
	body, err := a.StandIn.Template(ctx, stack)
	return bytes.ReplaceAll(body, []byte("ü"), []byte("?")), err
}

func TestHooksAreListedAndADeniedListingIsANote(t *testing.T) {
	for want, c := range map[string]otherAccount{
		"will no longer check the stack: A::B::C": {hooks: []string{"A::B::C"}},
		"Allow cloudformation:ListTypes":          {err: diag.Errorf("AWS refuses cloudformation:ListTypes", "AccessDenied")},
	} {
		w := newWorld(t)
		w.inCloudFormation()
		c.StandIn = w.cfn
		w.engine.CloudFormation = c
		w.checked(tasks.VerdictReady, want)
		if got := w.messages(w.migrated(w.app())); !strings.Contains(got, want) {
			t.Errorf("the migration reports %s, want %q", got, want)
		}
	}
}

func TestTextOutsideASCIIComesFromTheApp(t *testing.T) {
	w := newWorld(t)
	old, app := w.applied(resources(object{"News": topic("für")}), nil)
	w.engine.CloudFormation = otherAccount{StandIn: w.cfn}
	w.checked(tasks.VerdictReady, "outside ASCII")
	w.migrated(app)
	if !bytes.Contains(old.Body, []byte("für")) {
		t.Errorf("the update has sent %s, want the app's text", old.Body)
	}
	w.matches(app)
}

func TestADeletedResourceHasAdviceThatHidesAnAPIKey(t *testing.T) {
	w := newWorld(t)
	old, app := w.applied(resources(object{"Key": declared("AWS::AppSync::ApiKey", object{"ApiId": "api"})}), nil)
	old.IDs["Key"] = "arn:aws:appsync:" + region + ":" + account + ":apis/api/apikeys/da2-hunter2"
	h := w.task(tasks.Migrate, tasks.HandoverInput{}, app)
	w.refused(h, "remove it from the app and run `cdk deploy`")
	if got := w.messages(h); strings.Contains(got, "hunter2") {
		t.Errorf("the migration reports %s, want no key", got)
	}
}

func TestAMigrationWarnsOfTheStacksOwnARN(t *testing.T) {
	w := newWorld(t)
	const arn = "arn:aws:cloudformation:" + region + ":" + account + ":stack/App/*"
	_, app := w.applied(resources(object{"News": topic(arn)}), nil)
	w.checked(tasks.VerdictReady, "names the ARN of its own stack")
	w.migrated(app)
	if h := w.deploy(app); len(h.Diagnostics) > 0 {
		t.Errorf("the next deploy reports %+v, want no second warning", h.Diagnostics)
	}
}

// fleet has an instance whose user data calls cfn-init with the given arguments, and a grant for that call.
func fleet(arguments string) object {
	server := declared("AWS::EC2::Instance", object{"ImageId": "ami-12345678", "UserData": "cfn-init --stack App " + arguments})
	config := object{signals.InitKey: object{"config": object{"commands": object{"a": object{"command": "true"}}}}}
	return resources(object{
		"Server": with(server, "Metadata", config),
		"Launch": with(declared("AWS::EC2::LaunchTemplate", object{"LaunchTemplateData": object{}}), "Metadata", config),
		"Grant": declared("AWS::IAM::ManagedPolicy", object{"PolicyDocument": object{
			"Statement": []any{object{"Effect": "Allow", "Action": "cloudformation:DescribeStackResource", "Resource": object{"Ref": "AWS::StackId"}}},
		}}),
	})
}

func TestACfnInitThatWouldFailBlocksTheMigration(t *testing.T) {
	for arguments, why := range map[string]string{"--resource Server": "without credentials", "--resource Launch --role r": "Auto Scaling groups only"} {
		w := newWorld(t)
		_, app := w.applied(fleet(arguments), nil)
		w.checked(tasks.VerdictBlocked, why)
		w.refused(w.task(tasks.Migrate, tasks.HandoverInput{}, app), why)
	}
	w := newWorld(t)
	old, app := w.applied(fleet("--resource Server --role r"), nil)
	old.Name = "Theirs"
	w.refused(w.task(tasks.Migrate, tasks.HandoverInput{Name: "Theirs"}, app), "asks for the stack Theirs")
}

func TestAStackBecomesTheSignalReceiverThoughTheMigrationIsKilled(t *testing.T) {
	template := fleet("--resource Server --role r")
	for how, abort := range map[string]bool{"finished": false, "aborted": true} {
		t.Run(how, func(t *testing.T) {
			atEveryWrite(t, func(w *world) runlog.Header {
				_, app := w.applied(template, nil)
				return w.submit(tasks.Migrate, w.input(tasks.HandoverInput{}), app)
			}, func(w *world, _ runlog.Header) {
				app := w.stack("App", template)
				w.recoverDead()
				if abort && w.state("App").Handover() != nil {
					kept := w.cloudFormationOwner("server") != ""
					h := w.task(tasks.Migrate, tasks.HandoverInput{Abort: true}, app)
					if kept {
						w.succeeded(h)
						w.owns("App", nil)
					} else {
						w.refused(h, "without --abort")
					}
				}
				w.migrated(app)
				w.migrated(app)
				receiver := w.cfn.Find("App")
				if receiver == nil || receiver.ID != w.state("App").SignalReceiver || !bytes.Contains(receiver.Body, []byte(signals.InitKey)) {
					w.Fatalf("CloudFormation has %+v, want the same stack with the metadata", receiver)
				}
				if _, exists := w.cloud.Live["server"]; !exists || w.cloudFormationOwner("server") != "" {
					w.Error("the instance is deleted, or still belongs to CloudFormation")
				}
				w.matches(app)
			})
		})
	}
}

func TestAMigratedStackWithCfnInitGoesBack(t *testing.T) {
	w := newWorld(t)
	template := fleet("--resource Server --role r")
	_, app := w.applied(template, nil)
	w.migrated(app)
	w.succeeded(w.task(tasks.Export, tasks.HandoverInput{}, app))
	if w.cloudFormationOwner("server") != "App" {
		t.Error("CloudFormation does not have the instance")
	}

	w.migrated(app)
	w.cfn.Intercept = func(c intercept.Call, do func() error) error {
		if c.Name == "DeleteStack" && w.cfn.Find(c.Of).Tags[signals.ReceiverTag] != "" {
			defer func() { w.cfn.Refuses = "the import fails" }()
		}
		return do()
	}
	w.refused(w.task(tasks.Export, tasks.HandoverInput{}, app), "another ID than the stack's policies name")
	w.succeeded(w.deploy(app))
	w.changed("update Grant")
}
