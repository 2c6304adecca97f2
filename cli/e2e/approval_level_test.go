package e2e

import "testing"

func TestYesBesideALevelWarnsAtEveryDeploy(t *testing.T) {
	const warning = "Warning: --require-approval stateful has no effect"
	w := newGroupWorld(t)
	w.synth("App", templateWith(spareTopic))

	for _, flags := range []string{"", " --quiet", " --json", " --dry-run"} {
		w.expect(0, deployAll+" --require-approval stateful"+flags, warning)
	}
	for _, command := range []string{deployAll, deployAll + " --require-approval never", "deploy --all --require-approval stateful"} {
		w.expect(0, command, "!has no effect")
	}
}
