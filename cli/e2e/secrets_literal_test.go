package e2e

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/internal/testsupport/clitest"
	"github.com/slipway-cdk/slipway/pkg/report/stackview"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// freeText is in the places whose text only a person who reviews a plan sees.
const freeText = "FreeText"

// literalSecretsApp has a literal secret in each kind of field. All values depend on the round.
func literalSecretsApp(round int) string {
	return strings.NewReplacer("SECRET", marker+strconv.Itoa(round), "TEXT", freeText+strconv.Itoa(round)).Replace(`{
		"Parameters": {"PartnerToken": {"Type": "String", "Default": "SECRET"}},
		"Resources": {
			"Whole": {"Type": "AWS::SecretsManager::Secret", "Properties": {"SecretString": "SECRET"}},
			"Keys": {"Type": "AWS::SecretsManager::Secret", "Properties": {"SecretString": "{\"login\": \"SECRET\"}"}},
			"Db": {"Type": "AWS::RDS::DBInstance", "Properties": {"Engine": "postgres", "DBInstanceClass": "db.t3.micro", "AllocatedStorage": "20",
				"MasterUsername": "app", "MasterUserPassword": "SECRET"}},
			"Person": {"Type": "AWS::IAM::User", "Properties": {"LoginProfile": {"Password": "SECRET"}}},
			"Partner": {"Type": "AWS::Events::Connection", "Properties": {"AuthorizationType": "API_KEY",
				"AuthParameters": {"ApiKeyAuthParameters": {"ApiKeyName": "x-key", "ApiKeyValue": {"Ref": "PartnerToken"}}}}},
			"Worker": {"Type": "AWS::Lambda::Function", "Properties": {"Role": "arn:aws:iam::123456789012:role/worker", "Runtime": "nodejs22.x",
				"Handler": "index.handler", "Code": {"ZipFile": "x"},
				"Environment": {"Variables": {"client_secret": "SECRET", "DATABASE": "postgres://app:SECRET@db/shop", "LEVEL": "TEXT"}}}},
			"Task": {"Type": "AWS::ECS::TaskDefinition", "Properties": {"ContainerDefinitions": [{"Name": "web", "Image": "web", "Memory": 128,
				"Environment": [{"Name": "DB_PASSWORD", "Value": "SECRET"}, {"Name": "LEVEL", "Value": "TEXT"}]}]}},
			"Call": {"Type": "Custom::AWS", "Properties": {"ServiceToken": {"Fn::GetAtt": ["Worker", "Arn"]},
				"Update": "{\"action\":\"adminSetUserPassword\",\"parameters\":{\"Password\":\"SECRET\"}}"}}
		}}`)
}

func TestALiteralSecretIsShownNowhere(t *testing.T) {
	t.Parallel()
	s := newLeakScanner(t, literalSecretsApp(1))
	run := func(line string, says ...string) {
		t.Helper()
		s.step = line
		out, code := s.execute(strings.Fields(strings.NewReplacer("APP", "--app "+s.app, "DIR", s.dir).Replace(line))...)
		if code != command.ExitDone {
			t.Fatalf("%s: exit code %d:\n%s", line, code, out)
		}
		s.search("what it prints", []byte(out))
		clitest.Output(t, strings.Join(strings.Fields(out), " ")).Has(says...)
	}
	run("diff APP --verbose", freeText)
	run("deploy APP --yes --verbose")

	s.write("App.json", literalSecretsApp(2))
	run("diff APP", "MasterUserPassword", "SecretString.login", "a secret changes", "replaces the secret's whole value", freeText+"2")
	run("diff APP --json", `"stateful": true`)
	run("plan APP --out DIR/plan.json")
	run("show DIR/plan.json --json")
	run("deploy --plan DIR/plan.json --json-into DIR/events.json --verbose")
	for _, line := range []string{"runs show App", "runs show App --json", "runs list --json", "events App --json", "drift App --show-values --json"} {
		run(line)
	}

	for _, name := range []string{"plan.json", "events.json"} {
		body, err := os.ReadFile(filepath.Join(s.dir, name))
		if err != nil {
			t.Fatal(err)
		}
		s.search(name, body)
	}
	s.asConsole(func(r stackview.Reader, app addrs.StackRef) {
		for _, subject := range []stackview.Subject{stackview.Template, stackview.Details} {
			response, err := r.Read(t.Context(), stackview.Query{Subject: subject, Stacks: []addrs.StackRef{app}})
			if err != nil {
				t.Fatal(err)
			}
			page, err := json.Marshal(response)
			if err != nil {
				t.Fatal(err)
			}
			s.search("a page of the console", page)
		}
	})
}

func TestFreeTextIsShownOnlyToAPersonWhoReviewsIt(t *testing.T) {
	level := func(value string) string { return resourcesOf(valueUser(strconv.Quote(value))) }
	w := newGroupWorld(t)
	w.synth("Shop", level(freeText+"1"))
	w.expect(0, deployAll)
	w.synth("Shop", level(freeText+"2"))

	w.expect(0, "diff --all", freeText+"2")
	w.expect(0, "deploy --all --dry-run", freeText+"2")
	w.answer("no", "").Has(freeText + "2")

	w.expect(1, "deploy --all", "!"+freeText)
	w.expect(1, "deploy --all --json", "!"+freeText)
	w.answer("", "--require-approval broadening").Has("1 updated").Lacks(freeText)
}

func TestTheFileOfOutputsLeavesOutASecret(t *testing.T) {
	w := newGroupWorld(t)
	w.synth("Shop", `{"Parameters": {"Given": {"Type": "String", "NoEcho": true}}, "Resources": {`+plainTopic+`},
		"Outputs": {"Hidden": {"Value": {"Fn::Sub": "user:${Given}"}}, "Open": {"Value": "text"}}}`)
	file := filepath.Join(w.dir, "outputs.json")

	w.expect(0, deployAll+" --parameters Given=hunter2 --outputs-file "+file, "output Hidden is left out")

	body, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	clitest.Output(t, string(body)).Has(`"Open"`).Lacks("Hidden", "***")
}
