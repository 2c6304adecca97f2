//go:build emulators

package endtoend

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation/types"

	"github.com/slipway-cdk/slipway/pkg/aws/cfn/cfnclient"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	install "github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestAStackComesFromCloudFormationAndGoesBackThroughThePlane(t *testing.T) {
	const (
		hush   = "mArKeRx7Qz"
		assets = "cdk-hnb659fds-assets-" + account + "-" + region
		kid    = `{"Parameters":{"Word":{"Type":"String"}},"Resources":{"News":{"Type":"AWS::SNS::Topic","Properties":{"DisplayName":{"Ref":"Word"}}}}}`
	)
	w, ctx := newWorld(t), t.Context()
	stack, u := "Moving"+randomHex(3), userOf(t, w.prefix)
	// The template is too large to send inline, so CloudFormation has to read it from the control plane's bucket.
	source := `{"Metadata":{"Filling":"` + strings.Repeat("x", 52_000) + `"},"Parameters":{"Word":{"Type":"String","NoEcho":true}},"Resources":{
		"Jobs":{"Type":"AWS::SQS::Queue","Properties":{"DelaySeconds":1}},
		"Kid":{"Type":"AWS::CloudFormation::Stack","Metadata":{"aws:asset:path":"kid.json"},
			"Properties":{"TemplateURL":"https://s3.us-east-1.amazonaws.com/` + assets + `/kid.json","Parameters":{"Word":{"Ref":"Word"}}}}},
		"Outputs":{"Jobs":{"Value":{"Ref":"Jobs"},"Export":{"Name":"` + stack + `"}}}}`
	// The template passed here is only a placeholder. The real templates are written below, after the assembly is loaded.
	asm := assemblyFromTemplate(t, stack, kid)
	cfn := cfnclient.Client{API: cloudformation.NewFromConfig(w.cfg), S3: s3store.NewClient(w.cfg, region), Account: account}
	err := errors.Join(
		os.WriteFile(filepath.Join(asm.Dir, "template.json"), []byte(source), 0o600),
		os.WriteFile(filepath.Join(asm.Dir, "kid.json"), []byte(kid), 0o600),
		cfn.Publish(ctx, assets, "kid.json", []byte(kid)), cfn.Publish(ctx, assets, stack, []byte(source)),
	)
	if err == nil {
		_, err = cfn.API.CreateStack(ctx, &cloudformation.CreateStackInput{
			StackName: &stack, TemplateURL: new("https://s3.us-east-1.amazonaws.com/" + assets + "/" + stack),
			Parameters: []types.Parameter{{ParameterKey: new("Word"), ParameterValue: new(hush)}},
		})
	}
	if err != nil {
		t.Fatal(err)
	}
	w.until("CloudFormation has made the stack", func(ctx context.Context) (bool, error) {
		s, err := cfn.Stack(ctx, stack)
		return !s.Busy(), err
	})
	spelled := strings.NewReplacer("STACK", stack, "APP", "--app "+asm.Dir+" --parameters Word="+hush)
	does := func(command string, want int, says string) []byte {
		t.Helper()
		return u.wantOutput(t, strings.Fields(spelled.Replace(command)), want, says, hush)
	}

	does("import STACK APP --migrate-from-cloudformation --yes", 1, "allows migrate")
	does("events STACK --cdkd", 1, "allows events")
	w.firstPolicy()
	does("diff APP", 0, "`slipway migrate "+account+"/"+region+"/"+stack+" --app=")
	does("import STACK APP --migrate-from-cloudformation --yes", 0, "News")
	if s, err := cfn.Stack(ctx, stack); s != nil || err != nil {
		t.Fatalf("CloudFormation still has %+v, %v", s, err)
	}
	queue := w.stackState(stack).Resources["Jobs"].PhysicalID
	does("diff APP --fail", 0, "")

	theirs := w.runOfCdkd(stack)
	does("events STACK --run "+theirs, 1, "has no run")
	does("events STACK --cdkd", 0, theirs)
	does("events STACK --cdkd --json --run "+theirs, 0, "Theirs")

	var doc struct {
		Result runlog.Result
		DryRun bool
		Report tasks.EditReport
	}
	out := does("export STACK APP --yes --json", 0, queue)
	if err := json.Unmarshal(out, &doc); err != nil || doc.Result != runlog.ResultSucceeded || doc.DryRun || len(doc.Report.Edits) != 3 {
		t.Errorf("the export has printed %s: %v", out, err)
	}
	if ids, err := cfn.Resources(ctx, stack); err != nil || ids["Jobs"] != queue || ids["Kid"] == "" {
		t.Errorf("CloudFormation has %v, %v", ids, err)
	}
	for _, name := range []string{stack, stack + "~Kid"} {
		w.wantUnlocked(name)
		if w.stackState(name) != nil {
			t.Errorf("the record of %s is left", name)
		}
	}
	does("import STACK APP --yes --resource Jobs="+queue, 1, "two owners")
	does("deploy APP --yes", 1, "was exported to CloudFormation")
	does("import STACK APP --migrate-from-cloudformation --yes", 0, "News")
	does("deploy APP --yes", 0, "no changes")
}

// firstPolicy restores the admission policy that bootstrap writes. The policy stays in effect until the next test replaces it.
func (w *world) firstPolicy() {
	objects := w.plane.Engine.Objects
	err := objects.Delete(w.Context(), layout.PolicyKey, objectstore.Condition{})
	if err == nil {
		_, err = install.WritePolicy(w.Context(), objects, "arn:aws:iam::"+account+":role/"+install.RoleName(w.prefix, region))
	}
	if err != nil {
		w.Fatal(err)
	}
}

// runOfCdkd writes the deployment history files that a cdkd deploy leaves next to a stack's state.
func (w *world) runOfCdkd(stack string) (id string) {
	id = "20200101T000000000Z-0a0b0c0d"
	for name, body := range map[string]string{
		"index.json":  `{"indexVersion":1,"runs":[{"runId":"` + id + `","command":"deploy","result":"SUCCEEDED"}]}`,
		id + ".jsonl": `{"timestamp":"2020-01-01T00:00:00.000Z","eventType":"RESOURCE_SUCCEEDED","stackName":"` + stack + `","logicalId":"Theirs"}`,
	} {
		if _, err := w.plane.Engine.Objects.Put(w.Context(), "cdkd/"+stack+"/"+region+"/deployments/"+name, []byte(body), objectstore.Condition{}); err != nil {
			w.Fatal(err)
		}
	}
	return id
}
