package remote_test

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// team is a caller and the only account that the admission policy lets that caller use.
type team struct{ caller, account string }

var devTeam, prodTeam = team{"AROADEV:dan", "111111111111"}, team{"AROAPROD:ci", "222222222222"}

// prodValue is a value that the dev team must never see.
const prodValue = "known-in-prod"

// withTwoTeams runs a test twice, with two layouts of the state bucket. The first time, the prod team's state is stored under a prefix for
// its account. The second time, it is stored without that prefix, as cdkd and release 0.2.0 store it.
func withTwoTeams(t *testing.T, test func(*world)) {
	for name, own := range map[string]string{"account prefix": sandbox.DefaultAccount, "stored by 0.2.0": ""} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			w.policy(`{"version": 1, "rules": [
				{"principals": ["AROAPROD:*"], "stacks": ["*"], "accounts": ["222222222222"]},
				{"principals": ["AROADEV:*"], "stacks": ["db", "web"], "accounts": ["111111111111"], "commands": ["deploy", "destroy", "state-pull", "migrate"]}]}`)
			w.plane.States().Account = own
			w.submitAs(prodTeam, run.Submission{Command: runlog.CommandDeploy}, "db", valueTemplate(`"`+prodValue+`"`, true), runlog.ResultSucceeded)
			w.plane.States().Account = sandbox.DefaultAccount
			test(w)
		})
	}
}

func valueTemplate(value string, exported bool) string {
	outputs := ""
	if exported {
		outputs = `, "Outputs": {"Host": {"Value": ` + value + `, "Export": {"Name": "DbHost"}}}`
	}
	return `{"Resources": {"P": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": ` + value + `}}}` + outputs + `}`
}

// submitAs submits a run for one stack on behalf of a team. It returns all of the run's data that the team is allowed to read.
func (w *world) submitAs(who team, sub run.Submission, stack, template string, want runlog.Result) string {
	w.Helper()
	manifest := testfiles.Manifest(testfiles.Stack{ID: stack, Template: "template.json", Account: who.account, Region: "us-east-1"})
	asm := w.synthesized(map[string]string{"template.json": template, "manifest.json": manifest})
	caller := w.as(who.caller)
	id, err := caller.Submit(w.ctx, asm, asm.Stacks, sub)
	if err != nil {
		w.Fatal(err)
	}
	h := w.header(id)
	if h.Result != want {
		w.Fatalf("%s of %s ended as %s, want %s: %v", sub.Command, stack, h.Result, want, h.Diagnostics)
	}
	views, _ := caller.PlanViews(w.ctx, id) // the error is ignored, because only a successful plan run has plans to return
	seen := string(toJSON(w, []any{h, views, w.events(id)}))
	if who == devTeam && (strings.Contains(seen, prodValue) || strings.Contains(seen, prodTeam.account)) {
		w.Errorf("%s of %s shows dev something of prod: %s", sub.Command, stack, seen)
	}
	return seen
}

func (w *world) wantValue(who team, stack, want string) {
	w.Helper()
	files, err := stackstate.New(w.plane.States(), w.plane.Log()).Find(w.ctx, addrs.StackRef{Account: who.account, Region: "us-east-1", Name: stack})
	if err != nil {
		w.Fatal(err)
	}
	if rec, err := files.Look(w.ctx); err != nil || rec.Resources["P"].Properties["Value"] != want {
		w.Errorf("the state of %s in %s is %+v, want the value %s: %v", stack, who.account, rec, want, err)
	}
}

func taskOf(command runlog.Command, input string) run.Submission {
	return run.Submission{Command: command, Options: request.Options{Task: &request.Task{Input: json.RawMessage(input)}}}
}

func TestACallerOfOneAccountNeitherSeesNorChangesAnother(t *testing.T) {
	withTwoTeams(t, func(w *world) {
		planned := run.Submission{Command: runlog.CommandPlan, Of: runlog.CommandDeploy}
		own := valueTemplate(`"dev"`, true)
		before := w.stateKeys()
		w.submitAs(devTeam, planned, "db", own, runlog.ResultSucceeded)
		w.submitAs(devTeam, run.Submission{Command: runlog.CommandDestroy}, "db", own, runlog.ResultSucceeded)
		w.submitAs(devTeam, taskOf(tasks.StatePull, `{"stack": "db"}`), "db", own, runlog.ResultFailed)
		for _, reference := range []string{`{"Fn::ImportValue": "DbHost"}`, `{"Fn::GetStackOutput": {"StackName": "db", "OutputName": "Host"}}`} {
			w.submitAs(devTeam, planned, "web", valueTemplate(reference, false), runlog.ResultFailed)
		}
		if after := w.stateKeys(); !slices.Equal(after, before) {
			w.Errorf("the state was at %v, and is at %v", before, after)
		}
		w.wantValue(prodTeam, "db", prodValue)
	})
}

func TestEachAccountImportsItsOwnExport(t *testing.T) {
	withTwoTeams(t, func(w *world) {
		deployed := run.Submission{Command: runlog.CommandDeploy}
		importer := valueTemplate(`{"Fn::ImportValue": "DbHost"}`, false)
		w.submitAs(devTeam, deployed, "db", valueTemplate(`"dev"`, true), runlog.ResultSucceeded)
		for who, want := range map[team]string{devTeam: "dev", prodTeam: prodValue} {
			w.submitAs(who, deployed, "web", importer, runlog.ResultSucceeded)
			w.wantValue(who, "web", want)
		}
	})
}

func TestAMigrationNeedsARuleForTheCloudFormationStack(t *testing.T) {
	withTwoTeams(t, func(w *world) {
		for input, refused := range map[string]bool{
			`{}`: false, `{"name": "db"}`: false, `{"name": "payments"}`: true,
			`{"name": "arn:aws:cloudformation:us-east-1:111111111111:stack/payments/1"}`: true,
		} {
			// Every migration fails here, because the sandbox (the simulated AWS) has no CloudFormation. Only the error message shows
			// whether the admission policy rejected the migration first.
			seen := w.submitAs(devTeam, taskOf(tasks.Migrate, input), "web", valueTemplate(`"dev"`, false), runlog.ResultFailed)
			if strings.Contains(seen, "is also for the CloudFormation stack payments") != refused {
				w.Errorf("the migration with %s ended with %s", input, seen)
			}
		}
	})
}
