package e2e

import (
	"maps"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
)

func TestTheLinesOfScriptsForCDK(t *testing.T) {
	w := newGroupWorld(t)
	w.synth("Shop", `{"Resources": {"Jobs": {"Type": "AWS::SQS::Queue"}}}`)
	app := " --app " + w.app

	w.expect(command.ExitDone, "synth --all --require-approval never"+app, "AWS::SQS::Queue")
	w.expect(command.ExitDone, "list --all"+app, "Shop")
	w.expect(command.ExitDone, "diff --require-approval=never", "1 to create")
	w.expect(command.ExitFailed, "deploy", "repeat the command with --yes", "!--allow-change")
	w.expect(command.ExitDone, "deploy --require-approval stateful --concurrency 3", "--concurrency 3 lowers")
	w.expect(command.ExitFailed, "destroy --require-approval never"+app, "approval is needed", "!--allow-change")
	w.wantStacks("Shop")

	w.synth("Shop", `{"Resources": {"News": {"Type": "AWS::SNS::Topic"}}}`)
	w.expect(command.ExitFailed, "deploy", "approval is needed", "--allow-change stateful=Shop/Jobs")
}

func TestDriftWithoutANameChecksTheStacksOfTheApp(t *testing.T) {
	w := newStagedWorld(t)
	w.expect(command.ExitDone, "destroy Prod/Api --yes --app "+w.app)
	w.synth("Other", `{"Resources": {"Jobs": {"Type": "AWS::SQS::Queue"}}}`)
	w.expect(command.ExitDone, "deploy Other --yes")
	w.synthStages("Jobs", 30)

	w.expect(command.ExitDone, "drift --fail", "Dev-Api", "Dev-Data", "Prod-Data", "this app does not deploy: "+atHome+"Other")
	w.expect(command.ExitFailed, "drift --revert --yes", "Name the stacks or their Stage")
	w.expect(command.ExitFailed, "drift --revert --yes --app "+w.app, "none was named")
}

func TestAllDoesNotChangeSeveralStages(t *testing.T) {
	w := newStagedWorld(t)
	w.synthStages("Jobs", 60)
	before := w.production()

	for _, line := range []string{
		"deploy --all --yes", "deploy * --yes", "deploy --all --dry-run", "plan --all -o plan.json", "destroy --all --force",
		"destroy --all !Dev --force", "export --all --yes", "migrate --all --yes", "drift --all --revert --yes",
		"drift --all --accept --yes --app " + w.app,
	} {
		w.expect(command.ExitFailed, line, "selecting all stacks would reach the Stage", "in place of --all")
	}

	if !maps.Equal(w.production(), before) {
		t.Error("a refused command has changed production")
	}
	w.expect(command.ExitDone, "diff --all", "Prod-Data")
	w.expect(command.ExitDone, "deploy --all !Prod --yes", "Dev-Data", "!Prod-Data")
	w.expect(command.ExitDone, "drift --revert --yes Dev/Data Dev/Api Prod/Data Prod/Api")
	w.expect(command.ExitDone, "destroy ** --force")
	w.wantStacks()
}
