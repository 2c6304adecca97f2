package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/releases"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

func TestAControlPlaneShowsTheRunsOfDirectAndSaysWhenRulesLimitAList(t *testing.T) {
	afterUpgrade(t, releases.ControlPlane, func(u *upgrade) {
		_, err := u.plane.Engine.Objects.Put(u.Context(), layout.PolicyKey, []byte(`{"version": 1, "rules": [
			{"principals": ["AROADEV:*"], "stacks": ["fleet"], "commands": ["deploy"]},
			{"principals": ["AIDAOPS"], "stacks": ["*"], "accounts": ["*"], "commands": ["state-pull"]}]}`), objectstore.Condition{})
		u.check(err)
		app := u.TempDir()
		u.check(os.WriteFile(filepath.Join(app, "manifest.json"), []byte(testfiles.Manifest(testfiles.Stack{ID: "fleet", Template: "t.json"})), 0o600))
		deploy := func(mode releases.Mode, description string) {
			u.check(os.WriteFile(filepath.Join(app, "t.json"), fmt.Appendf(nil, `{"Resources": {"Vans1A2B3C4D": {"Type": "AWS::Location::Tracker",
				"Properties": {"TrackerName": "vans", "Description": %q}, "Metadata": {"aws:cdk:path": "fleet/Vans/Resource"}}}}`, description), 0o600))
			u.mode = mode
			u.run("deploy fleet --yes --app " + app)
			u.mode = releases.ControlPlane
			time.Sleep(time.Minute)
		}
		u.who = "AROADEV:ann"
		deploy(releases.ControlPlane, "old-value")
		deploy(releases.Direct, "hotfix-value")

		hotfix := regexp.MustCompile(`(\S+) +deploy --direct`).FindStringSubmatch(u.run("runs list --stack fleet", "deploy --direct", "1 created"))
		if hotfix == nil {
			u.FailNow()
		}
		u.run("runs list --stack fleet --json", `"direct": true`)
		u.run("runs list --stack fleet --since 1d", "deploy --direct")
		u.run("runs list --stack fleet --since 1d --json", `"credentials": "arn:aws:iam::`)
		u.run("runs list --stack fleet --by :user/developer", "deploy --direct")
		u.run("runs list fleet/Vans", "deploy --direct", "update Vans: Description", "create Vans")
		for _, word := range []string{"fleet", hotfix[1]} {
			if shown := u.run("runs show "+word, "deploy --direct", ":user/developer", "Description"); strings.Contains(shown, "-value") {
				u.Errorf("a caller without state-pull sees a value:\n%s", shown)
			}
		}

		const limited = "The admission policy limits this list"
		u.who = "AIDAOPS"
		u.run("runs show fleet", "old-value", "hotfix-value")
		_, _, refusal := u.try("state show fleet")
		advised := regexp.MustCompile("`slipway (state browse [^`]*)`").FindStringSubmatch(refusal)
		if advised == nil {
			u.Fatalf("state show advises a caller no command:\n%s", refusal)
		}
		u.run(advised[1], "Vans")
		if _, list, notices := u.try("state list"); !strings.Contains(list, "fleet") || strings.Contains(notices, limited) {
			u.Errorf("the list is not complete:\n%s%s", list, notices)
		}
		if _, _, notices := u.try("rollout list --versions"); strings.Contains(notices, limited) {
			u.Errorf("a caller with a rule for all stacks is told that rules limit the versions:\n%s", notices)
		}
		u.who = "AIDANOBODY"
		if _, _, notices := u.try("state list"); !strings.Contains(notices, limited) || strings.Contains(notices, "No stack is deployed") {
			u.Errorf("a caller without a rule is not told that rules limit the list:\n%s", notices)
		}
		if shown := u.run("runs show fleet", "deploy --direct"); strings.Contains(shown, "Vans") {
			u.Errorf("a caller without a rule sees the resources of a run of --direct:\n%s", shown)
		}
	})
}
