package command

import (
	"testing"
)

func TestTheLinesOfScriptsForCDK(t *testing.T) {
	w := newGroupWorld(t)
	w.synth("Shop", `{"Resources": {"Jobs": {"Type": "AWS::SQS::Queue"}}}`)
	app := " --app " + w.app

	w.expect(exitDone, "synth --all --require-approval never"+app, "AWS::SQS::Queue")
	w.expect(exitDone, "list --all"+app, "Shop")
	w.expect(exitDone, "diff --require-approval=never", "1 to create")
	w.expect(exitFailed, "deploy", "pass --require-approval stateful")
	w.expect(exitFailed, "deploy --require-approval any-change", "!--require-approval stateful")
	w.expect(exitDone, "deploy --require-approval stateful --concurrency 3", "--concurrency 3 lowers")
	w.expect(exitFailed, "destroy --require-approval never"+app, "approval is needed", "!--require-approval stateful")
	w.wantStacks("Shop")

	w.synth("Shop", `{"Resources": {"News": {"Type": "AWS::SNS::Topic"}}}`)
	w.expect(exitFailed, "deploy", "approval is needed", "!pass --require-approval stateful")
}

func TestDriftWithoutANameChecksTheStacksOfTheApp(t *testing.T) {
	w := newStagedWorld(t)
	w.expect(exitDone, "destroy Prod/Api --yes --app "+w.app)
	w.synth("Other", `{"Resources": {"Jobs": {"Type": "AWS::SQS::Queue"}}}`)
	w.expect(exitDone, "deploy Other --yes")
	w.synthStages("Jobs", 30)

	w.expect(exitDone, "drift --fail", "Dev-Api", "Dev-Data", "Prod-Data", "this app does not deploy: "+atHome+"Other")
	w.expect(exitFailed, "drift --revert --yes", "Name the stacks or their Stage")
	w.expect(exitFailed, "drift --revert --yes --app "+w.app, "none was named")
}
