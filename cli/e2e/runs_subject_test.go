package e2e

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
)

func TestARolloutIsNamedByItsLastDigitsOrAsTheLatest(t *testing.T) {
	for _, mode := range []releases.Mode{releases.Local, releases.Direct, releases.ControlPlane} {
		t.Run(string(mode), func(t *testing.T) { afterUpgrade(t, mode, nameRollouts) })
	}
}

func nameRollouts(u *upgrade) {
	app := testfiles.Dir(u.T, map[string]string{
		"manifest.json": testfiles.Manifest(testfiles.Stack{ID: "named", Template: "t.json"}),
		"t.json":        `{"Resources": {"Tracker": {"Type": "AWS::Location::Tracker", "Properties": {"TrackerName": "named"}}}}`,
	})
	flow := filepath.Join(u.TempDir(), "flow.yaml")
	u.check(os.WriteFile(flow, []byte(`{environments: {named: {}}, steps: [{type: deploy, environment: named}, {type: approval}]}`), 0o600))
	var r views.RolloutDocument
	start := func() (id, digits string) {
		r = views.RolloutDocument{}
		u.check(json.Unmarshal([]byte(u.run("rollout run "+flow+" --until-approval --json --app "+app)), &r))
		return r.ID, r.ID[len(r.ID)-6:]
	}

	id, digits := start()
	firstRun := r.Events[slices.IndexFunc(r.Events, func(e eventlog.Event) bool { return e.Type == eventlog.RunStarted })].Run
	u.run("runs show latest", "Rollout "+id)
	u.run("runs show …"+digits, "Rollout "+id)
	u.run("runs watch latest --until-approval", "Rollout "+id)
	u.run("diagnose latest --json", firstRun)
	u.run("diagnose "+digits+" --json", firstRun)
	u.run("runs approve "+digits+" --comment fine", "Rollout "+id+" is approved")
	u.run("runs watch "+digits, "SUCCEEDED")
	u.background.Wait()

	u.backgroundExit = command.ExitFailed
	id, digits = start()
	u.run("runs reject "+digits, "Rollout "+id+" is rejected")
	u.refused("runs watch latest", "approval_denied")

	id, digits = start()
	u.run("cancel "+digits, "Rollout "+id+" is being cancelled")
	u.refused("runs watch "+digits, "has cancelled the rollout")

	// A newer run is the latest one to show. It has ended, so only the rollout can be cancelled.
	id, digits = start()
	u.run("destroy named --yes --app " + app)
	u.run("runs show latest", "destroy")
	u.run("cancel latest", "Rollout "+id+" is being cancelled")
	u.refused("runs watch "+digits, "has cancelled the rollout")
	u.background.Wait()
}
