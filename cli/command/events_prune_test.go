package command

import "testing"

func TestAStackMayBeCalledPrune(t *testing.T) {
	k := kept{newInside(t, keptApp)}
	k.does("events prune", exitFailed, "slipway events prune STACK")
	k.write("manifest.json", `{"version":"48.0.0","artifacts":{"prune":{"type":"aws:cloudformation:stack",
		"environment":"aws://unknown-account/unknown-region","properties":{"templateFile":"App.json"}}}}`)
	k.does("deploy --yes --app @", exitDone)
	for _, command := range []string{"events prune", "events --json prune", "--region us-east-1 events prune --json"} {
		k.does(command, exitDone, "Jobs")
	}
	k.does("events prune --run other", exitFailed, `stack "prune" has no run "other"`)
	k.does("events prune --help", exitDone, "--older-than")
	k.does("events prune --all --yes", exitFailed, "needs the name of a STACK")
	k.does("events prune prune --all --yes", exitDone, "of 1 run are deleted")
}
