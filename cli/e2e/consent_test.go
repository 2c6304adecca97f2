package e2e

import (
	"bytes"
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/testsupport/clitest"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/engine/planfile"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
)

const (
	plainTopic = `"Topic": {"Type": "AWS::SNS::Topic"}`
	// anyLoss completes a deploy that loses data on purpose, in a test of something else.
	anyLoss = " --allow-change=stateful=**"
)

// queueHasLeft returns a world whose deployed stack has a queue that the app no longer has.
func queueHasLeft(t *testing.T) groupWorld {
	w := newGroupWorld(t)
	w.synth("Shop", resourcesOf(plainQueue, plainTopic))
	w.expect(0, "deploy --all --yes")
	w.synth("Shop", resourcesOf(plainTopic))
	return w
}

// answer runs a deploy at a terminal, at which the user types a line.
func (w groupWorld) answer(typed, flags string) clitest.Printed {
	var out bytes.Buffer
	env := &command.Environment{
		Streams: &views.Streams{Out: views.Stream{Writer: &out}, Err: views.Stream{Writer: &out}, In: strings.NewReader(typed + "\n"), InTerminal: true},
		Getenv:  func(string) string { return "" }, Clock: clock.Real{}, Open: w.open,
	}
	command.Run(w.Context(), env, append(strings.Fields("deploy --all --local "+flags), "--app", w.app))
	return clitest.Output(w, strings.Join(strings.Fields(out.String()), " "))
}

func (w groupWorld) wantQueues(want int) {
	w.Helper()
	if got := w.liveOf("AWS::SQS::Queue"); len(got) != want {
		w.Fatalf("the queues are %q, want %d", got, want)
	}
}

func TestATerminalAsksAboutALossAtEveryLevel(t *testing.T) {
	for _, flags := range []string{"", "--require-approval broadening", "--require-approval stateful", "--hotswap --yes"} {
		t.Run(flags, func(t *testing.T) {
			w := queueHasLeft(t)

			w.answer("no", flags).Has("This deploy loses data: Shop/Queue is deleted.", "the plan was not approved")
			w.wantQueues(1)

			w.answer("yes", flags).Has("1 deleted")
			w.wantQueues(0)
		})
	}
}

func TestSkippingTheQuestionIsNoConsent(t *testing.T) {
	const advice = "`--allow-change stateful=Shop/Queue`"
	w := queueHasLeft(t)

	for _, flags := range []string{"--yes", "--require-approval never", "--yes --wait-for-lock 1m"} {
		w.answer("yes", flags).Has(advice).Lacks("[y/N]")
	}
	for _, flags := range []string{"", "--require-approval broadening", "--require-approval stateful", "--hotswap"} {
		w.expect(1, "deploy --all "+flags, advice)
	}
	w.wantQueues(1)

	w.expect(0, "deploy --all --yes --hotswap --allow-change stateful=Shop/Queue", "1 deleted")
}

func TestAnAnswerCoversTheStacksThatADeployPrunes(t *testing.T) {
	const prunes = "--group shop --prune "
	w := newGroupWorld(t)
	w.synth("Data", resourcesOf(plainQueue), "Web", resourcesOf(plainTopic))
	w.expect(0, "deploy --all --yes "+prunes)
	w.synth("Web", resourcesOf(plainTopic))

	w.expect(1, "deploy --all --yes "+prunes, "Data/Queue is deleted")
	w.wantStacks("Data", "Web")

	w.answer("yes", prunes+"--require-approval broadening").Has("Data/Queue is deleted")
	w.wantStacks("Web")
}

func TestASavedPlanIsConsentToTheLossesThatItShows(t *testing.T) {
	w := queueHasLeft(t)
	file := filepath.Join(w.dir, "plan.json")
	w.expect(0, "plan --all --out "+file)

	w.expect(0, "deploy --plan "+file, "1 deleted")
}

func TestAPlanThatAnEarlierReleaseHasSavedIsConsentToo(t *testing.T) {
	w := queueHasLeft(t)
	path := filepath.Join(w.dir, "plan.json")
	w.expect(0, "plan --all --out "+path)
	file, err := planfile.Read(w.Context(), path)
	if err != nil {
		t.Fatal(err)
	}
	// Release 0.11.0 marked no losses, and wrote no digest.
	file.Plan[0].Losses = nil
	file.Digest = ""
	body, err := json.Marshal(file)
	if err != nil {
		t.Fatal(err)
	}
	testfiles.Write(w, w.dir, "plan.json", string(body))

	w.expect(0, "deploy --plan "+path, "1 deleted")
}
