package e2e

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v4"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/cli/views/pipeline"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
)

const (
	deployPreview  = "deploy --all --yes --preview pr-1"
	destroyPreview = "destroy --group pr-1 --yes --delete-retained=false"

	loggingFunction = `"Worker": {"Type": "AWS::Lambda::Function", "Properties": {"FunctionName": "worker", "Runtime": "nodejs22.x",
		"Handler": "index.handler", "Role": "arn:aws:iam::123456789012:role/worker", "Code": {"ZipFile": "//"}}}`
	retainedNested = `"Inner": {"Type": "AWS::CloudFormation::Stack", "DeletionPolicy": "Retain", "Metadata": {"aws:asset:path": "inner.json"},
		"Properties": {"TemplateURL": "https://s3.amazonaws.com/assets/inner.json"}}`
)

// guardedTable returns a DynamoDB table that has deletion protection and Retain policies.
func guardedTable(name string) string {
	return `"Table": {"Type": "AWS::DynamoDB::Table", "DeletionPolicy": "Retain", "UpdateReplacePolicy": "Retain", "Properties": {
		"TableName": "` + name + `", "DeletionProtectionEnabled": true, "BillingMode": "PAY_PER_REQUEST",
		"KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}], "AttributeDefinitions": [{"AttributeName": "id", "AttributeType": "S"}]}}`
}

func templateWith(resources ...string) string {
	return `{"Resources": {` + strings.Join(resources, ",") + `}}`
}

// logTo creates a log group that belongs to no stack, as Lambda does when a function first writes logs.
func (w groupWorld) logTo(name string) {
	w.Helper()
	p, _, err := w.plane.Engine.Providers.For(resourcetype.LogGroup, "", nil)
	if err == nil {
		_, err = p.Create(w.Context(), provider.Request{
			Account: "123456789012", Region: localRegion, Type: resourcetype.LogGroup, Token: name, Properties: map[string]any{"LogGroupName": name},
		})
	}
	if err != nil {
		w.Fatal(err)
	}
}

func TestAPreviewLeavesNothingThatItHasEverCreated(t *testing.T) {
	const queue = `"Queue": {"Type": "AWS::SQS::Queue"}`
	const volume = `"Volume": {"Type": "AWS::EC2::Volume", "DeletionPolicy": "Snapshot", "Properties": {"AvailabilityZone": "us-east-1a", "Size": 1}}`
	failingAfter := func(id string) string { return `"Failing": {"Type": "AWS::SQS::Queue", "DependsOn": "` + id + `"}` }
	for name, versions := range map[string][]string{
		"protected resources":                {templateWith(guardedTable("one"), loggingFunction, retainedNested, volume)},
		"replaced resources":                 {templateWith(guardedTable("one")), templateWith(guardedTable("two")), templateWith(guardedTable("three"))},
		"removed resources":                  {templateWith(guardedTable("one"), loggingFunction, retainedNested), templateWith(queue)},
		"an orphan of a rollback":            {templateWith(guardedTable("one"), failingAfter("Table"))},
		"a function that is rolled back":     {templateWith(loggingFunction, failingAfter("Worker"))},
		"a nested stack that is rolled back": {templateWith(strings.Replace(retainedNested, "Retain", "Delete", 1), failingAfter("Inner"))},
	} {
		t.Run(name, func(t *testing.T) {
			w := newGroupWorld(t)
			w.write("inner.json", templateWith(guardedTable("inner")))
			for _, version := range versions {
				w.synth("Protected", version)
				w.expect(strings.Count(version, "Failing"), deployPreview, "Preview pr-1 expires")
				if strings.Contains(version, "Worker") {
					w.logTo("/aws/lambda/worker")
				}
			}
			w.expect(0, destroyPreview, "!stays in AWS", "!snapshot")
			w.wantLive()
			w.wantStacks()
			w.expect(0, "gc --previews", "There are no previews")
		})
	}
}

func TestAPreviewKeepsWhatItHasNotCreated(t *testing.T) {
	w := newGroupWorld(t)
	w.synth("Old", templateWith(guardedTable("precious")))
	w.expect(0, "deploy --all --yes")
	w.expect(0, "destroy Old --yes --delete-retained=false")
	w.logTo("/aws/lambda/worker")
	w.synth("App", templateWith(guardedTable("own"), loggingFunction))
	w.expect(0, deployPreview)

	// Edit the stack's state so that it looks as if another tool had imported the table.
	rec, etag, err := w.plane.States().Load(t.Context(), "App", localRegion)
	if err != nil {
		t.Fatal(err)
	}
	imported := *rec.Resources["Table"]
	imported.PhysicalID = "precious"
	rec.Resources["Imported"] = &imported
	if _, err := w.plane.States().Save(t.Context(), rec, etag); err != nil {
		t.Fatal(err)
	}
	w.expect(0, "destroy --group pr-1 --yes")
	w.wantLive("/aws/lambda/worker", "precious")
}

func TestAPreviewKeepsWhatAnotherStackHasTakenOver(t *testing.T) {
	w := newGroupWorld(t)
	w.synth("App", strings.ReplaceAll(templateWith(guardedTable("kept")), "true", "false"))
	w.expect(0, deployPreview)
	p, _, err := w.plane.Engine.Providers.For("AWS::DynamoDB::Table", "", nil)
	byHand := provider.Request{Account: sandbox.DefaultAccount, Region: localRegion, Type: "AWS::DynamoDB::Table", PhysicalID: "kept", Token: "by-hand"}
	if err == nil {
		_, err = p.Delete(t.Context(), byHand)
	}
	if err != nil {
		t.Fatal(err)
	}
	w.synth("Permanent", templateWith(guardedTable("kept")))
	w.expect(0, "deploy --yes")
	w.synth("App", oneQueue)
	w.expect(1, deployPreview, "no longer the resource that the preview has created")
	w.expect(0, destroyPreview)
	w.wantLive("kept")
}

func TestAPreviewAndAPermanentStackNeverMix(t *testing.T) {
	w := newGroupWorld(t)
	w.synth("Permanent", templateWith(guardedTable("precious")))
	w.expect(0, deployShop)
	w.expect(1, deployPreview, "exists outside preview pr-1")
	w.synth("Data", exportsQueue)
	w.expect(1, "deploy --yes --preview shop", "taken by group shop")
	w.expect(0, deployPreview)
	before := w.live()
	for _, flags := range []string{"", "--preview pr-2", "--group pr-1", "--group shop --change-group", "--change-group"} {
		w.expect(1, "deploy --yes "+flags, "belongs to preview pr-1")
	}
	for _, reader := range []string{importsQueue, readsOutput} {
		w.synth("Api", reader)
		w.expect(1, "deploy --yes", "which belongs to preview pr-1")
		w.expect(1, "deploy --yes --preview pr-2", "which belongs to preview pr-1")
		w.expect(0, "diff --preview pr-1")
	}
	w.synth("Data", templateWith(guardedTable("precious")), "Permanent", oneQueue)
	w.expect(1, "import Data --resource Table=precious --yes", "nothing can be imported or moved")
	w.expect(1, "refactor --yes", "nothing can be imported or moved")
	w.wantLive(before...)
}

func TestOnlyAnExpiredPreviewIsCollected(t *testing.T) {
	w := newGroupWorld(t)
	for _, name := range []string{"old", "renewed", "reused"} {
		w.synth(name, oneQueue)
		w.expect(0, "deploy --yes --expires 2d --preview "+name)
	}
	// Remove the state of the stack "reused", and then deploy a permanent stack with the same name. The preview (a group of temporary
	// stacks) that owned the old stack still lists that name.
	w.expect(0, "state rm reused --yes")
	w.expect(0, "deploy --yes")

	w.clock.Advance(24 * time.Hour)
	w.synth("renewed", oneQueue)
	w.expect(0, "deploy --yes --expires 2d --preview renewed")
	w.expect(0, "deploy --yes --expires 1s --preview renewed")
	w.clock.Advance(25 * time.Hour)
	w.expect(0, "gc --delete --yes")
	w.expect(0, "gc --previews", "expired", "active")
	w.expect(1, "gc --previews --delete", "approval is needed")
	w.wantStacks("old", "renewed", "reused")
	w.expect(0, "gc --previews --delete --yes --json", `"state": "destroyed"`)
	w.wantStacks("renewed", "reused")
	w.expect(0, "gc --previews", "!expired")
}

func TestThePreviewsCommentHasValuesOnlyOnRequestAndNeverSecrets(t *testing.T) {
	w := newGroupWorld(t)
	w.synth("App", `{"Parameters": {"Key": {"Type": "String", "NoEcho": true}}, "Outputs": {"Url": {"Value": "https://pr-1.example.com"}},
		"Resources": {"Setting": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Description": "plain-text", "Value": {"Ref": "Key"}}}}}`)
	path := filepath.Join(w.dir, "comment.md")
	for _, step := range []struct{ command, want string }{
		{"diff --markdown-values", "plain-text"}, {"diff", "Setting"}, {"deploy --yes", "https://pr-1.example.com"}, {"diff", "expires on"},
	} {
		w.expect(0, step.command+" --preview pr-1 --parameters Key=hunter2 --markdown "+path)
		body, err := os.ReadFile(path)
		got := string(body)
		if err != nil || !strings.Contains(got, step.want) || strings.Contains(got, "hunter2") || strings.Contains(got, "plain-text") != (step.want == "plain-text") {
			t.Errorf("%s wrote this (%v), want %q and no other value:\n%s", step.command, err, step.want, got)
		}
	}
}

func TestTheExampleWorkflowsDeployAndDestroyAPreview(t *testing.T) {
	t.Setenv("PREVIEW", "web-pr-1")
	for _, name := range []string{"github-preview.yml", "gitlab-preview.yml"} {
		var workflow any
		if err := yaml.Unmarshal(pipelineExample(t, name), &workflow); err != nil {
			t.Fatal(err)
		}
		commands := regexp.MustCompile(`slipway (deploy|destroy) .*`).FindAllString(string(pipelineExample(t, name)), -1)
		if len(commands) != 2 || !strings.Contains(fmt.Sprint(workflow), pipeline.CommentMarker) {
			t.Fatalf("%s runs %q, want a deploy, a destroy and a search for its comment", name, commands)
		}
		p, script := runner(t)
		script(commands[0])
		p.File("comment.md").Has(pipeline.CommentMarker, "3 created", "<code>web-pr-1</code> expires on")
		script(commands[1])
		p.File("comment.md").Has(pipeline.CommentMarker, "3 deleted")
	}
}

// outsideSandbox hides the sandbox, so that the CLI treats the Plane as real AWS.
type outsideSandbox struct{ keptOpen }

func (p outsideSandbox) Capabilities() plane.Capabilities {
	can := p.keptOpen.Capabilities()
	can.Simulation = nil
	return can
}

func TestDeleteRetainedWarnsOutsideAPreview(t *testing.T) {
	w := newGroupWorld(t)
	w.synth("Permanent", templateWith(strings.Replace(guardedTable("kept"), "true", "false", 1)), "App", oneQueue)
	w.expect(0, "deploy Permanent --yes")
	w.expect(0, "deploy App --yes --preview pr-1")
	w.expect(0, "destroy Permanent --dry-run --delete-retained", "!no effect")
	w.open = func(context.Context, command.GlobalFlags) (plane.Plane, error) {
		return outsideSandbox{keptOpen{w.plane}}, nil
	}
	w.expect(0, "destroy App --yes --delete-retained", "!no effect")
	w.expect(0, "destroy Permanent --dry-run", "!no effect")
	w.expect(0, "destroy Permanent --yes --delete-retained", "--delete-retained has no effect")
	w.wantLive("kept")
}

func TestTheAdviceForAPreviewStaysInThatPreview(t *testing.T) {
	w := newGroupWorld(t)
	w.synth("App", failingQueue)
	w.expect(1, deployPreview)
	if out, _ := w.execute("diagnose"); !regexp.MustCompile(`slipway (deploy|diff) .*--preview=pr-1`).MatchString(out) {
		t.Errorf("want a command with --preview, got:\n%s", out)
	}
}
