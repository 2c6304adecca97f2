package remote_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	decision "github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const (
	// annDeploys lets Ann and the inbox "web" deploy, and lets nobody approve anything.
	annDeploys = `{"principals": ["` + ann + `"], "inboxes": ["web"], "stacks": ["web*"], "accounts": ["*"], "commands": ["deploy", "destroy"]`
	// ifBroadening completes that rule with an approval whose level no test here reaches.
	ifBroadening = `, "approval": {"by": ["` + boss + `"], "when": ["broadening"]}`

	jobsQueue  = `"Jobs": {"Type": "AWS::SQS::Queue"}`
	tasksQueue = `"Tasks": {"Type": "AWS::SQS::Queue"}`
)

// appWith returns an app whose stack "web" has a topic and the given resources.
func appWith(resources ...string) map[string]string {
	return map[string]string{
		"manifest.json": testfiles.Manifest(testfiles.Stack{ID: "web"}),
		"web.json":      `{"Resources": {` + strings.Join(append(resources, `"Topic": {"Type": "AWS::SNS::Topic"}`), ",") + `}}`,
	}
}

// nestedAppWith is appWith, but puts the resources into a nested stack.
func nestedAppWith(resources ...string) map[string]string {
	files := appWith(`"Inner": {"Type": "AWS::CloudFormation::Stack", "Metadata": {"aws:asset:path": "inner.json"},
		"Properties": {"TemplateURL": "https://s3.amazonaws.com/assets/inner.json"}}`)
	files["inner.json"] = appWith(resources...)["web.json"]
	return files
}

// submit runs a submission of Ann's to its end.
func (s *staging) submit(files map[string]string, sub run.Submission) runlog.Header {
	s.Helper()
	caller := s.as(ann)
	asm := s.synthesized(files)
	id, err := caller.Submit(s.ctx, asm, asm.Stacks, sub)
	s.must(err)
	h, err := caller.Wait(s.ctx, id)
	s.must(err)
	return h
}

// states returns the contents of all states.
func (s *staging) states() (all string) {
	for _, key := range s.stateKeys() {
		obj, err := s.plane.Engine.Objects.Get(s.ctx, key)
		s.must(err)
		all += string(obj.Body)
	}
	return all
}

// unattendedDeploys are the ways to deploy through a control plane while nobody is asked. Each returns the outcome as a text.
var unattendedDeploys = map[string]func(s *staging, files map[string]string) string{
	"a submission": func(s *staging, files map[string]string) string {
		return string(toJSON(s, s.submit(files, run.Submission{Command: runlog.CommandDeploy})))
	},
	"an inbox": func(s *staging, files map[string]string) string {
		x := inboxExecution(s.world, "web", "app.zip", zipped(s, files))
		s.startUpload(x)
		return string(toJSON(s, s.header(x.RunID)))
	},
	"a rollout": func(s *staging, files map[string]string) string {
		s.must(s.beginApp(files, toStaging))
		events := s.advanceTo("", max(len(s.stateKeys()), len(files)-1))
		return strings.ToUpper(events[len(events)-1].Type) + string(toJSON(s, events))
	},
}

func TestAControlPlaneLosesNoDataWithoutConsent(t *testing.T) {
	sample.Slow(t)
	const key = `, "BillingMode": "PAY_PER_REQUEST", "KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}],
		"AttributeDefinitions": [{"AttributeName": "id", "AttributeType": "S"}]`
	stores := []struct{ typeName, properties string }{
		{"AWS::SQS::Queue", `"QueueName": %q`},
		{"AWS::DynamoDB::Table", `"TableName": %q` + key},
		{"AWS::SecretsManager::Secret", `"Name": %q, "GenerateSecretString": {}`},
	}
	edits := []struct{ name, policy, logicalID, customName string }{
		{name: "a removal", policy: "Delete"},
		{name: "a rename", policy: "Retain", logicalID: "Renamed", customName: "second"},
		{name: "a replacement", policy: "Retain", logicalID: "Store", customName: "second"},
	}

	for way, deploy := range unattendedDeploys {
		for i, edit := range edits {
			for j, app := range []func(...string) map[string]string{appWith, nestedAppWith} {
				store := stores[(i+j)%len(stores)]
				declare := func(logicalID, customName string) string {
					return fmt.Sprintf(`%q: {"Type": %q, "DeletionPolicy": %q, "UpdateReplacePolicy": %[3]q, "Properties": {%s}}`,
						logicalID, store.typeName, edit.policy, fmt.Sprintf(store.properties, customName))
				}
				edited := app()
				if edit.logicalID != "" {
					edited = app(declare(edit.logicalID, edit.customName))
				}

				t.Run(fmt.Sprintf("%s/%s of %s at depth %d", way, edit.name, store.typeName, j), func(t *testing.T) {
					s := newStaging(t)
					s.policy(policyOf(annDeploys + "}"))
					if outcome := deploy(s, app(declare("Store", "first"))); !strings.Contains(outcome, "SUCCEEDED") {
						t.Fatalf("the first deploy has ended with %s", outcome)
					}
					before := s.states()

					outcome := deploy(s, edited)

					if !strings.Contains(outcome, codes.DataLoss) {
						t.Errorf("the deploy was not refused with data_loss: %s", outcome)
					}
					if after := s.states(); after != before {
						t.Errorf("the state has changed to %s", after)
					}
				})
			}
		}
	}
}

func TestASubmissionsConsentCoversOnlyTheLossesOfItsPlan(t *testing.T) {
	s := newStaging(t)
	s.policy(policyOf(annDeploys + "}"))
	deploy := run.Submission{Command: runlog.CommandDeploy}
	s.submit(appWith(jobsQueue, tasksQueue), deploy)
	caller := s.as(ann)
	shown, err := caller.PlanViews(s.ctx, s.submit(appWith(tasksQueue), run.Submission{Command: runlog.CommandPlan, Of: runlog.CommandDeploy}).RunID)
	s.must(err)
	deploy.Consented = planrisk.ConsentTo(shown)

	s.failed(s.submit(appWith(), deploy).RunID, "web/Tasks is deleted")

	if h := s.submit(appWith(tasksQueue), deploy); h.Result != runlog.ResultSucceeded {
		t.Fatalf("the deploy of the plan has ended as %s: %v", h.Result, h.Diagnostics)
	}

	// A queue that is created again is another one.
	s.submit(appWith(`"Jobs": {"Type": "AWS::SQS::Queue", "Properties": {"QueueName": "other"}}`, tasksQueue), deploy)
	s.failed(s.submit(appWith(tasksQueue), deploy).RunID, "web/Jobs is deleted")
}

// approveRun requires that a new run waits for the approval of a rule before its first change. It approves the run, and executes it.
func (s *staging) approveRun(execution, runID string) {
	s.Helper()
	before := s.states()
	if next := s.opens(execution, runID); next.Kind != step.Wait || s.states() != before {
		s.Fatalf("the run goes on with %s: %v", next.Kind, s.header(runID).Diagnostics)
	}

	_, err := s.as(boss).Capabilities().Queries.Review(s.ctx, runID, "", decision.Decision{Verdict: decision.Approve})
	s.must(err)
	s.execute(execution, runID)
}

func TestALossWithOtherConsentNeedsOnlyTheApprovalThatWhenSelects(t *testing.T) {
	s := newStaging(t)
	s.policy(policyOf(annDeploys + ifBroadening + "}"))
	s.submit(appWith(jobsQueue), run.Submission{Command: runlog.CommandDeploy})

	h := s.submit(appWith(), run.Submission{Command: runlog.CommandDeploy, Options: request.Options{AllowChange: []string{"stateful=web/Jobs"}}})

	if h.Result != runlog.ResultSucceeded {
		t.Errorf("the deploy has ended as %s: %v", h.Result, h.Diagnostics)
	}
}
