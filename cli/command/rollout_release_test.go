//go:build unix

package command

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/mode/local"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
)

// releaseExample sets up the app and the flow from the test script rollout_release. Each command runs in its own process.
func releaseExample(t *testing.T) *example {
	archive, err := txtar.ParseFile("testdata/script/rollout_release.txtar")
	e := &example{T: t, dir: t.TempDir()}
	e.must(err)
	e.must(txtar.Write(archive, e.dir))
	return e
}

// document runs a command with --json, and returns the rollout document that the command prints. It ignores the exit code.
func (e *example) document(args ...string) (r views.RolloutDocument) {
	e.Helper()
	out, _ := e.slipway(append(args, "--json")...).Output()
	if err := json.Unmarshal(out, &r); err != nil || r.ID == "" {
		e.Fatalf("%v prints %s", args, out)
	}
	return r
}

// release rolls the app out to staging, waits while the rollout watches the alarms, approves it, and lets it deploy to production. It kills
// the slipway process at random moments. The most argument is the maximum number of kills.
func (e *example) release(p *local.Plane, most int, draw func(time.Duration) time.Duration) (r *views.RolloutDocument, kills int) {
	ctx := e.Context()
	args := []string{"rollout", "run", "flow.yaml", "--environments", "places.yaml", "--app", "app"}
	r = &views.RolloutDocument{}
	for life := 50 * time.Millisecond; !r.Over(); args = []string{"runs", "watch", "latest"} {
		cmd := e.slipway(append(args, "--until-approval")...)
		if kills >= most {
			_ = cmd.Run() // the caller checks the result
		} else if e.live(cmd, draw(life), true) {
			kills++
		}
		before := len(r.Events)
		id, err := findRollout(ctx, p, "latest")
		r.ID = id
		e.must(errors.Join(err, rolloutClient{plane: p, clock: clock.Real{}}.readNewRolloutEvents(ctx, r)))
		life = life * 5 / 4
		if len(r.Events) > before {
			life /= 2
		}
		if r.Approval != nil {
			e.must(p.Capabilities().Rollouts.Decide(ctx, r.ID, spec.Decision{Reply: r.Approval.Reply, Result: spec.Approve}))
		}
	}
	return r, kills
}

func TestProductionReturnsAfterAnAlarmAlthoughTheRolloutIsKilledThirtyTimes(t *testing.T) {
	sample.Slow(t)
	draw := sample.Durations(t)
	wanted := sample.Fewer(t, 30)
	for round, kills := 0, 0; kills < wanted; round++ {
		if round == 20 {
			t.Fatal("the rollouts end before they can be killed")
		}
		e := releaseExample(t)
		p, err := local.Open(t.Context(), local.Options{Dir: filepath.Join(e.dir, "state")})
		e.must(err)
		first, _ := e.release(p, 0, draw)
		e.edit("app/data.json", `"one"`, `"two"`)
		e.must(e.slipway("sandbox", "set-alarm", "errors", "ALARM", "--after-deploy", "--account", "222222222222", "--region", "us-east-1").Run())
		second, n := e.release(p, wanted, draw)
		kills += n
		want := []eventlog.Revert{{Environment: "us", Version: first.ID}, {Environment: "eu", Version: first.ID}}
		if first.Failure != nil || second.Failure == nil || !strings.HasSuffix(second.Failure.Reason, ".alarm_fired") || !slices.Equal(second.Reverts, want) {
			t.Fatalf("after %d kills the rollouts have failed with %+v and %+v, and reverted %+v", n, first.Failure, second.Failure, second.Reverts)
		}
		if slices.ContainsFunc(second.Events, func(e eventlog.Event) bool { return e.Data.Reply == eventlog.RevertReply }) {
			t.Errorf("the revert has asked for an approval: %+v", second.Events)
		}
		live, err := p.Sandbox().List(t.Context(), sandbox.Filter{Type: "AWS::SSM::Parameter", Identifier: "url"})
		e.must(errors.Join(err, p.Close()))
		var values []string
		for _, r := range live {
			values = append(values, fmt.Sprint(r.Account, "/", r.Region, "=", r.Properties["Value"]))
		}
		slices.Sort(values)
		if fmt.Sprint(values) != "[111111111111/eu-west-1=two 222222222222/eu-west-1=one 222222222222/us-east-1=one]" {
			t.Fatalf("after %d kills the environments have %v", n, values)
		}
	}
}

func TestAnOlderRolloutIsStaleEvenIfTheNewerOneHasChangedNothing(t *testing.T) {
	e := releaseExample(t)
	const services = "environments: {production: {services: {Data: {}, Web: {}}}}\n"
	const deploy = "{type: com.slipway.steps.deploy, environment: production}"
	e.must(os.WriteFile(filepath.Join(e.dir, "now.yaml"), []byte(services+"steps: ["+deploy+"]"), 0o600))
	e.must(os.WriteFile(filepath.Join(e.dir, "later.yaml"), []byte(services+"steps: [{type: com.gitlab.cd.steps.approval}, "+deploy+"]"), 0o600))
	e.document("rollout", "run", "now.yaml", "--app", "app")
	e.edit("app/data.json", `"one"`, `"two"`)
	older := e.document("rollout", "run", "later.yaml", "--app", "app", "--until-approval")
	e.edit("app/data.json", `"two"`, `"one"`)
	newer := e.document("rollout", "run", "now.yaml", "--app", "app")
	e.document("runs", "approve", older.ID)
	if f := e.document("runs", "watch", older.ID).Failure; f == nil || !strings.Contains(f.Error, "the newer rollout "+newer.ID) {
		t.Errorf("the older rollout ends with %+v", f)
	}
}
