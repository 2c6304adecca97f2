package e2e

import (
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
)

func TestAStackMayBeCalledPrune(t *testing.T) {
	k := deployedProject{newInProcess(t, deployedAppTemplate)}
	k.expectRun("events prune", command.ExitFailed, "slipway events prune STACK")
	k.write("manifest.json", testfiles.Manifest(testfiles.Stack{ID: "prune", Template: "App.json"}))
	k.expectRun("deploy --yes --app @", command.ExitDone)
	for _, line := range []string{"events prune", "events --json prune", "--region us-east-1 events prune --json"} {
		k.expectRun(line, command.ExitDone, "Jobs")
	}
	k.expectRun("events prune --run other", command.ExitFailed, `stack "prune" has no run "other"`)
	k.expectRun("events prune --help", command.ExitDone, "--older-than")
	k.expectRun("events prune --all --yes", command.ExitFailed, "needs the name of a STACK")
	k.expectRun("events prune prune --all --yes", command.ExitDone, "of 1 run are deleted")
}
