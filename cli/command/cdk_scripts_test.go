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
