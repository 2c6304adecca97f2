package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/releases"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

func TestAControlPlaneShowsPastValuesOnlyToCallersWhoMayReadThem(t *testing.T) {
	afterUpgrade(t, releases.ControlPlane, func(u *upgrade) {
		_, err := u.plane.Engine.Objects.Put(u.Context(), layout.PolicyKey, []byte(`{"version": 1, "rules": [
			{"principals": ["AROADEV:*"], "stacks": ["fleet"], "commands": ["deploy", "state-rm"]},
			{"principals": ["AIDAOPS"], "stacks": ["fleet"], "commands": ["state-pull"]}]}`), objectstore.Condition{})
		u.check(err)
		app := u.TempDir()
		u.check(os.WriteFile(filepath.Join(app, "manifest.json"), []byte(testfiles.Manifest(testfiles.Stack{ID: "fleet", Template: "t.json"})), 0o600))
		u.who = "AROADEV:ann"
		for _, description := range []string{"old-value", "new-value"} {
			u.check(os.WriteFile(filepath.Join(app, "t.json"), fmt.Appendf(nil, `{"Resources": {"Vans1A2B3C4D": {"Type": "AWS::Location::Tracker",
				"Properties": {"TrackerName": "vans", "Description": %q}, "Metadata": {"aws:cdk:path": "fleet/Vans/Resource"}}}}`, description), 0o600))
			u.run("deploy fleet --yes --app " + app)
		}
		u.run("runs show fleet", "old-value", "new-value")
		u.who = "AIDAOPS"
		u.run("runs show fleet", "old-value", "new-value")

		u.who = "AROADEV:bob"
		for _, line := range []string{"runs show fleet", "runs show fleet --json", "runs list Vans --stack fleet --json"} {
			if shown := u.run(line, "Description"); strings.Contains(shown, "-value") {
				u.Errorf("%s shows a value to a caller without state-pull:\n%s", line, shown)
			}
		}
		u.run("state list", "fleet", "deployed")
		u.run("state rm fleet Vans --dry-run", "Vans1A2B3C4D")
	})
}
