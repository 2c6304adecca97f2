package e2e

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
)

const (
	oneTopic = `{"Resources": {"Topic": {"Type": "AWS::SNS::Topic"}}}`
	// As in the CDK's DatabaseInstance, the description of the secret has the stack's name.
	databaseStack = `{"Resources": {
		"Secret": {"Type": "AWS::SecretsManager::Secret", "Properties": {"Description": {"Fn::Sub": "Generated for ${AWS::StackName}"},
			"GenerateSecretString": {"GenerateStringKey": "password", "SecretStringTemplate": "{}", "ExcludePunctuation": true}}},
		"Pg": {"Type": "AWS::RDS::DBInstance", "Properties": {"Engine": "postgres", "DBInstanceClass": "db.t3.micro", "AllocatedStorage": "20",
			"MasterUsername": "postgres", "MasterUserPassword": {"Fn::Sub": "{{resolve:secretsmanager:${Secret}:SecretString:password::}}"}}},
		"Alerts": {"Type": "AWS::SNS::Topic", "Properties": {"DisplayName": "alerts"}}}}`
)

// advised runs a command on the app, and returns the first command in its output that contains text.
func (w groupWorld) advised(code int, command, text string) string {
	w.Helper()
	out, got := w.execute(append(strings.Fields(command), "--app", w.app)...)
	if got != code {
		w.Fatalf("slipway %s: exit code %d, want %d:\n%s", command, got, code, out)
	}
	for _, found := range regexp.MustCompile("`slipway ([^`]*)`").FindAllStringSubmatch(out, -1) {
		if line := strings.Join(strings.Fields(found[1]), " "); strings.Contains(line, text) {
			return strings.ReplaceAll(line, "'", "")
		}
	}
	w.Fatalf("slipway %s advises no command with %q:\n%s", command, text, out)
	return ""
}

func TestTheAdviceOfARefactorKeepsTheDatabaseOfARenamedStack(t *testing.T) {
	for name, c := range map[string]struct{ before, after []string }{
		"one of two stacks": {[]string{"Web", oneTopic, "Db", databaseStack}, []string{"Web", oneTopic, "Database", databaseStack}},
		"the only stack":    {[]string{"Db", databaseStack}, []string{"Database", databaseStack}},
		"a new Stage":       {[]string{"Web", keptBucket, "Db", databaseStack}, []string{"Prod-Web", keptBucket, "Prod-Db", databaseStack}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newGroupWorld(t)
			w.synth(c.before...)
			w.expect(0, "deploy --all --yes -c commit=a")
			before := w.live()
			w.synth(c.after...)
			named := w.advised(1, "refactor --yes -c commit=b", "--additional-stack-name Db")
			w.expect(0, named+" --dry-run", "drop Db.Pg AWS::RDS::DBInstance", "Db.Secret=")
			w.expect(0, w.advised(0, named+" --yes", "--move")+" --yes", "move Db/Pg", "!would still")
			w.expect(0, "deploy --all --require-approval stateful -c commit=b")
			w.expect(0, "destroy Db --yes")
			w.wantLive(before...)
		})
	}
}

func TestARefactorTakesNothingFromAnotherVariant(t *testing.T) {
	const carts = `{"Resources": {"Queue": {"Type": "AWS::SQS::Queue"}, "Carts": {"Type": "AWS::S3::Bucket"}}}`
	for name, deploys := range map[string][]string{
		"without groups":                      {"deploy --all --yes", "deploy --all --yes"},
		"the shared stack is in production's": {"deploy --all --yes --group dev", "deploy --all --yes --group prod --change-group"},
		"only production has a group":         {"deploy --all --yes", "deploy --all --yes --group prod"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newGroupWorld(t)
			w.synth("Shared", oneTopic, "dev-Data", oneQueue)
			w.expect(0, deploys[0])
			w.synth("Shared", oneTopic, "prod-Data", carts)
			w.expect(0, deploys[1]+anyLoss) // The variant looks like the successor of the other one.
			w.synth("Shared", oneTopic, "dev-Data", strings.Replace(carts, `"Queue":`, `"Jobs":`, 1))
			ignoring := w.advised(1, "refactor --yes --move dev-Data.Queue=dev-Data.Jobs", "--ignore-stack prod-Data")
			w.expect(0, ignoring+" --yes", "to dev-Data.Jobs", "create dev-Data.Carts", "!prod-Data")
			w.synth("Shared", oneTopic, "prod-Data", carts)
			w.expect(0, "diff --fail")
		})
	}
}

func TestAnUnrelatedStackDoesNotStopARefactor(t *testing.T) {
	w := newGroupWorld(t)
	w.synth("Other", `{"Resources": {"Queue": {"Type": "AWS::SQS::Queue"}, "A": {"Type": "AWS::SNS::Topic"}, "B": {"Type": "AWS::SNS::Topic"}}}`)
	w.expect(0, "deploy --yes")
	w.synth("Mine", oneQueue)
	w.expect(0, "refactor --yes", "create Mine.Queue", "!Other")
	w.expect(1, "refactor --ignore-stack Other --additional-stack-name Other", "both name Other")
}

func TestAMoveByPathNamesAStackOutsideTheApp(t *testing.T) {
	w := newGroupWorld(t)
	w.synth("Api", oneTopic, "Old", oneQueue)
	w.expect(0, "deploy --all --yes")
	w.synth("Api", oneTopic, "New", strings.Replace(oneQueue, `"Queue":`, `"Jobs":`, 1))
	w.expect(0, "refactor --yes", "create New.Jobs", "Stack Old has stateful resources")
	w.expect(0, "refactor --yes --move Old/Queue=New/Jobs", "to New.Jobs")
}

func TestTheAdviceOfARefactorNamesTheRegionOfANamesake(t *testing.T) {
	w := newGroupWorld(t)
	w.write("manifest.json", testfiles.Manifest(
		testfiles.Stack{ID: "a", Name: "Data", Template: "t.json", Region: "us-east-1"},
		testfiles.Stack{ID: "b", Name: "Data", Template: "t.json", Region: "eu-west-1"},
	))
	w.write("t.json", oneQueue)
	w.expect(0, "deploy --all --yes")
	w.write("t.json", strings.Replace(oneQueue, `"Queue":`, `"Jobs":`, 1))
	w.expect(0, w.advised(0, "refactor --yes", "eu-west-1/Data/Queue=")+" --yes", "!would still")
	w.expect(0, "diff --fail")
}

func TestTheDocumentOfARefactorHasWhatRemains(t *testing.T) {
	w := newGroupWorld(t)
	w.synth("Web", oneQueue)
	w.expect(0, "deploy --yes")
	w.synth("Web", `{"Resources": {"Jobs": {"Type": "AWS::SQS::Queue"}, "Files": {"Type": "AWS::S3::Bucket"}, "Role": {"Type": "AWS::IAM::User"}}}`)
	out, _ := w.execute("refactor", "--json", "--dry-run", "--app", w.app)
	var doc views.TaskDocument[tasks.EditReport]
	if err := json.NewDecoder(strings.NewReader(out[strings.Index(out, "{"):])).Decode(&doc); err != nil {
		t.Fatal(err, out)
	}
	var got []string
	for _, r := range doc.Report.Remaining {
		got = append(got, r.Action+" "+r.Address+" "+r.Move)
	}
	if want := []string{"drop Web.Queue Web.Queue=Web.Jobs", "create Web.Files ", "create Web.Jobs Web.Queue=Web.Jobs"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAdviceToDestroyAStackNamesItsData(t *testing.T) {
	w := newGroupWorld(t)
	w.synth("Api", oneTopic, "Old", keptBucket)
	w.expect(0, deployShop)
	w.synth("Other", oneTopic)
	w.expect(1, pruneShop, "It has no stateful resource")
	w.synth("Api", oneTopic, "New", keptBucket)
	w.expect(1, pruneShop+" -c env=dev", "It has data in Files (AWS::S3::Bucket)")
	w.expect(0, "diff", "It has data in Files (AWS::S3::Bucket)")
	w.expect(0, w.advised(0, "diff --group shop", "--additional-stack-name")+" --dry-run", "move Old", "to New")
	w.moves("Old.Files", "New.Files")
	w.expect(0, "deploy --all --yes", "1 moved")
	w.expect(0, "diff", "It has no stateful resource", "!--additional-stack-name")
}

func TestAMovedCustomResourceNeedsNoFlagAfterARollback(t *testing.T) {
	const (
		handler = `"Role": {"Type": "AWS::IAM::Role", "Properties": {"AssumeRolePolicyDocument": {"Version": "2012-10-17",
			"Statement": [{"Effect": "Allow", "Principal": {"Service": "lambda.amazonaws.com"}, "Action": "sts:AssumeRole"}]}}},
			"F": {"Type": "AWS::Lambda::Function", "Properties": {"Runtime": "python3.12", "Handler": "index.handler",
			"Role": {"Fn::GetAtt": ["Role", "Arn"]}, "Code": {"ZipFile": "x"}}}`
		bucket = `, "Files": {"Type": "AWS::S3::Bucket", "Properties": {"BucketName": "files"}},
			"Auto": {"Type": "Custom::S3AutoDeleteObjects", "Properties": {"ServiceToken": {"Fn::GetAtt": ["F", "Arn"]}, "BucketName": {"Ref": "Files"}}}`
		failing = `, "Failing": {"Type": "AWS::SQS::Queue", "DependsOn": "Auto"}`
	)
	with := func(more string) string { return `{"Resources": {` + handler + more + `}}` }
	w := newGroupWorld(t)
	w.synth("Old", with(bucket), "New", with(""))
	w.expect(0, "deploy --all --yes")
	w.synth("Old", with(""), "New", with(bucket+failing))
	w.expect(0, "refactor --yes", "to New.Auto")
	w.expect(1, "deploy --all --yes", "the create is refused")
	w.expect(1, "deploy --all --yes --no-rollback", "the create is refused")
	w.expect(0, "rollback New --yes")
	w.synth("Old", with(""), "New", with(bucket))
	w.expect(0, "deploy --all --yes")
	w.expect(0, "diff --fail")
}
