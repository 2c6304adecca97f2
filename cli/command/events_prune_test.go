package command

import (
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
)

func TestAStackMayBeCalledPrune(t *testing.T) {
	k := deployedProject{newInProcess(t, deployedAppTemplate)}
	k.expectRun("events prune", exitFailed, "slipway events prune STACK")
	k.write("manifest.json", testfiles.Manifest(testfiles.Stack{ID: "prune", Template: "App.json"}))
	k.expectRun("deploy --yes --app @", exitDone)
	for _, command := range []string{"events prune", "events --json prune", "--region us-east-1 events prune --json"} {
		k.expectRun(command, exitDone, "Jobs")
	}
	k.expectRun("events prune --run other", exitFailed, `stack "prune" has no run "other"`)
	k.expectRun("events prune --help", exitDone, "--older-than")
	k.expectRun("events prune --all --yes", exitFailed, "needs the name of a STACK")
	k.expectRun("events prune prune --all --yes", exitDone, "of 1 run are deleted")
}
