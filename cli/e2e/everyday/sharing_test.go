//go:build emulators

package everyday

import (
	"regexp"
	"strings"
	"testing"
)

// checkSharing deploys the same constructs twice as a preview: with stores of its own, and with those of a permanent stack.
func checkSharing(t *testing.T, term terminal) {
	const (
		app     = " --local --local-dir sharing --app preview"
		preview = app + " --exclusively --preview pr-1 --require-approval stateful"
		outside = "which is outside the preview"
	)
	for _, stacks := range []string{"Data-pr-1 Own-pr-1", "Data-pr-1 Own-pr-1", "Own-pr-1"} {
		if said := term.slipway(t, "deploy "+stacks+preview).mustSucceed(t).summary(); strings.Contains(said, outside) {
			t.Errorf("the deploy of %s takes a resource of the preview for an outside one:\n%s", stacks, said)
		}
	}
	term.slipway(t, "deploy Shared --yes"+app).mustSucceed(t)
	stopped := term.slipway(t, "deploy Guest-pr-1"+preview)
	said := strings.Join(strings.Fields(stopped.stdout+stopped.stderr), " ")
	want := []string{
		`consumes and deletes the messages of arn:aws:sqs:\S+:Shared-Jobs\S+`,
		`consumes from arn:aws:sns:\S+:Shared-News\S+`,
		`consumes from arn:aws:kinesis:\S+/Shared-Clicks\S+`,
		`is allowed to write into arn:aws:dynamodb:\S+/Shared-Orders\S+`,
		`is allowed to consume from arn:aws:dynamodb:\S+/Shared-Orders\S+`,
		`adds notifications to shared-site`,
		`deletes objects in shared-site`,
		`writes into Z\w+ \(pr-1.example.com.\)`,
	}
	for _, use := range want {
		if !regexp.MustCompile("the preview " + use + ", " + outside).MatchString(said) {
			t.Errorf("the plan does not say that the preview %s", use)
		}
	}
	if stopped.code != 1 || strings.Count(said, outside) != len(want) || t.Failed() {
		t.Errorf("got exit code %d and this output, want 1 and %d outside resources:\n%s%s", stopped.code, len(want), stopped.stdout, stopped.stderr)
	}
}
