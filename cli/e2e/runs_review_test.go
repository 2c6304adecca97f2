package e2e

import (
	"encoding/json"
	"os"
	"os/user"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases"
	"github.com/slipway-cdk/slipway/internal/testsupport/shapes"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

func (u *upgrade) refused(line, reason string) {
	u.Helper()
	if code, _, stderr := u.try(line); code != command.ExitFailed || !strings.Contains(strings.Join(strings.Fields(stderr), " "), reason) {
		u.Errorf("slipway %s exited with %d, and should have failed with %q:\n%s", line, code, reason, stderr)
	}
}

// waitingRun returns the ID of the newest run, and checks that the run is waiting for approval.
func (u *upgrade) waitingRun() string {
	u.Helper()
	time.Sleep(time.Minute) // The test runs in virtual time, so this returns at once.
	var runs []views.RunEntry
	u.check(json.Unmarshal([]byte(u.run("runs list --json --limit 1")), &runs))
	if runs[0].Waiting == nil {
		u.Fatalf("run %s does not wait: %+v", runs[0].RunID, runs[0])
	}
	return runs[0].RunID
}

// inBackground starts a command under the given caller identity. The returned function waits for the command, and returns its exit code
// and standard error.
func (u *upgrade) inBackground(who, line string) func() (int, string) {
	other := &upgrade{T: u.T, mode: u.mode, clock: u.clock, cloud: u.cloud, who: who}
	var code int
	var stderr string
	var running sync.WaitGroup
	running.Go(func() { code, _, stderr = other.try(line) })
	return func() (int, string) {
		running.Wait()
		return code, stderr
	}
}

func TestRunsAreApprovedAndRejectedThroughAControlPlane(t *testing.T) {
	afterUpgrade(t, releases.ControlPlane, func(u *upgrade) {
		_, err := u.plane.Engine.Objects.Put(u.Context(), layout.PolicyKey, []byte(`{"version": 1, "rules": [
			{"principals": ["AROADEV:*"], "stacks": ["guarded"], "commands": ["deploy", "state-rm"], "approval": {"by": ["AIDAOPS", "AROADEV:*"]}}]}`), objectstore.Condition{})
		u.check(err)
		app := u.TempDir()
		u.check(os.WriteFile(filepath.Join(app, "t.json"), []byte(`{"Resources": {"Tracker": {"Type": "AWS::Location::Tracker", "Properties": {"TrackerName": "guarded"}}}}`), 0o600))
		u.check(os.WriteFile(filepath.Join(app, "manifest.json"), []byte(testfiles.Manifest(testfiles.Stack{ID: "guarded", Template: "t.json"})), 0o600))
		deploy := "deploy guarded --yes --app " + app

		u.who = "AIDAOPS"
		end := u.inBackground("AROADEV:ann", deploy)
		id := u.waitingRun()
		u.run("runs list --limit 1", "AROADEV:ann", "NEEDS APPROVAL", "guarded")
		u.run("runs reject " + id + " --yes --comment not-today")
		if code, stderr := end(); code != command.ExitFailed || !strings.Contains(stderr, "slipway runs approve "+id) || !strings.Contains(stderr, "not-today") {
			t.Errorf("the rejected deploy exited with %d:\n%s", code, stderr)
		}
		u.run("runs list --limit 1", "REJECTED")

		end = u.inBackground("AROADEV:ann", deploy)
		id = u.waitingRun()
		u.who = "AROADEV:bob"
		u.refused("runs approve "+id+" --yes", "another session of your role")
		u.who = "AIDAOPS"
		u.refused("runs approve "+id, "can't prompt")
		// "latest" finds the run. It is ambiguous where the release has left other runs waiting, and the error then names the run.
		if _, stdout, stderr := u.try("runs approve latest --dry-run --json"); !strings.Contains(stdout, id) {
			t.Errorf("latest does not find run %s:\n%s%s", id, stdout, stderr)
		}
		shown := u.run("runs approve "+id+" --dry-run --json", `"status": "WAITING"`, `"logicalId": "Tracker"`)
		u.check(shapes.CheckPrinted("reviewed", []byte(shown)))
		u.run("runs approve "+id+" --yes", "requested by  AROADEV:ann", "Tracker")
		if code, stderr := end(); code != command.ExitDone {
			t.Errorf("the approved deploy exited with %d:\n%s", code, stderr)
		}
		u.run("runs show "+id, "approved by   AIDAOPS")
		if listed := u.run("runs list --approved-by aidaops", id); strings.Count(listed, "guarded") != 1 {
			t.Errorf("the approver's runs are:\n%s", listed)
		}
		u.run("state list --json", "[]")
		u.who = "AROADEV:bob"
		u.run("state list", "guarded")

		u.who = "AIDAOPS"
		end = u.inBackground("AROADEV:ann", "state rm guarded Tracker --yes")
		id = u.waitingRun()
		u.run("runs approve "+id+" --yes", "Tracker")
		if code, stderr := end(); code != command.ExitDone || !strings.Contains(stderr, "needs an approval") {
			t.Errorf("the approved state rm exited with %d:\n%s", code, stderr)
		}
	})
}

func TestRunsShowPrintsThePlanThatWaitsForAnApproval(t *testing.T) {
	afterUpgrade(t, releases.ControlPlane, func(u *upgrade) {
		_, err := u.plane.Engine.Objects.Put(u.Context(), layout.PolicyKey, []byte(`{"version": 1, "rules": [
			{"principals": ["AROADEV:*"], "stacks": ["*"], "approval": {"by": ["AIDAOPS"]}},
			{"principals": ["AIDAREADER"], "stacks": ["*"], "commands": ["state-pull"]}]}`), objectstore.Condition{})
		u.check(err)
		app := u.TempDir()
		testfiles.Write(u, app, "t.json", `{"Resources": {"Tracker": {"Type": "AWS::Location::Tracker", "Properties": {"TrackerName": "guarded"}}}}`)
		testfiles.Write(u, app, "empty.json", `{}`)
		testfiles.Write(u, app, "manifest.json", testfiles.Manifest(
			testfiles.Stack{ID: "guarded", Template: "t.json"},
			testfiles.Stack{ID: "hollow", Template: "empty.json"},
		))
		u.who = "AROADEV:ann"
		u.run("deploy --all --yes --detach --app " + app)
		id := u.waitingRun()

		u.run("runs show "+id, "NEEDS APPROVAL", "Tracker", "1 to create")
		u.run("runs show --json "+id, "stack hollow has no resources") // Only the query has the warnings.

		u.who = "AIDAREADER"
		shown := u.run("runs show --json "+id, `"logicalId": "Tracker"`, "stack hollow has no resources")
		u.check(shapes.CheckPrinted("run", []byte(shown)))

		u.who = "AROADEV:bob"
		_, stdout, stderr := u.try("runs show " + id)
		if strings.Contains(stdout, "Tracker") {
			t.Errorf("a caller without state-pull sees the plan:\n%s", stdout)
		}
		if !strings.Contains(stderr, "state-pull") {
			t.Errorf("the caller is not told who sees the plan:\n%s", stderr)
		}
	})
}

func TestTheRequesterAndTheApproverSeeAWarningOnce(t *testing.T) {
	afterUpgrade(t, releases.ControlPlane, func(u *upgrade) {
		_, err := u.plane.Engine.Objects.Put(u.Context(), layout.PolicyKey, []byte(`{"version": 1, "rules": [
			{"principals": ["AROADEV:*"], "stacks": ["*"], "approval": {"by": ["AIDAOPS"]}}]}`), objectstore.Condition{})
		u.check(err)
		app := u.TempDir()
		u.check(os.WriteFile(filepath.Join(app, "t.json"), []byte(`{"Resources": {"Tracker": {"Type": "AWS::Location::Tracker", "Properties": {"TrackerName": "guarded"}}}}`), 0o600))
		u.check(os.WriteFile(filepath.Join(app, "empty.json"), []byte(`{}`), 0o600))
		u.check(os.WriteFile(filepath.Join(app, "manifest.json"), []byte(testfiles.Manifest(
			testfiles.Stack{ID: "guarded", Template: "t.json"},
			testfiles.Stack{ID: "hollow", Template: "empty.json"},
		)), 0o600))
		const warning = "stack hollow has no resources"
		comment := filepath.Join(u.TempDir(), "comment.md")

		u.who = "AIDAOPS"
		end := u.inBackground("AROADEV:ann", "deploy --all --yes --app "+app+" --markdown "+comment)
		id := u.waitingRun()
		_, _, approver := u.try("runs approve " + id + " --yes")
		code, requester := end()
		written, err := os.ReadFile(comment)
		u.check(err)
		for _, text := range []string{approver, requester, string(written)} {
			if code != command.ExitDone || strings.Count(text, warning) != 1 {
				t.Errorf("the deploy exited with %d, and this should have the warning once:\n%s", code, text)
			}
		}
		if strings.Index(requester, warning) > strings.Index(requester, "slipway runs approve") {
			t.Errorf("the warning comes after the request for approval:\n%s", requester)
		}
	})
}

func TestTheRequesterAndTheApproverLearnThatADeployIsOutdated(t *testing.T) {
	afterUpgrade(t, releases.ControlPlane, func(u *upgrade) {
		_, err := u.plane.Engine.Objects.Put(u.Context(), layout.PolicyKey, []byte(`{"version": 1, "rules": [{"principals": ["AIDAOPS"], "stacks": ["*"]},
			{"principals": ["AROADEV:*"], "stacks": ["*"], "approval": {"by": ["AIDAOPS"]}}]}`), objectstore.Condition{})
		u.check(err)
		app := u.TempDir()
		u.check(os.WriteFile(filepath.Join(app, "t.json"), []byte(`{"Resources": {"Tracker": {"Type": "AWS::Location::Tracker", "Properties": {"TrackerName": "guarded"}}}}`), 0o600))
		u.check(os.WriteFile(filepath.Join(app, "manifest.json"), []byte(testfiles.Manifest(testfiles.Stack{ID: "guarded", Template: "t.json"})), 0o600))
		deploy := "deploy guarded --yes --app " + app

		u.who = "AROADEV:ann"
		end := u.inBackground(u.who, deploy)
		older := u.waitingRun()
		u.run(deploy + " --detach")
		newer := u.waitingRun()
		advice := "slipway runs show " + newer
		if code, stderr := end(); code != command.ExitPartial || strings.Count(stderr, "was skipped") != 1 || !strings.Contains(stderr, advice) || strings.Contains(stderr, "diagnose") {
			t.Errorf("the superseded deploy exited with %d:\n%s", code, stderr)
		}
		code, stdout, _ := u.try("runs watch " + older + " --json")
		var result views.ResultDocument
		u.check(json.Unmarshal([]byte(stdout), &result))
		if code != command.ExitPartial || result.Error == nil || result.Error.Code != "superseded" {
			t.Errorf("runs watch exited with %d:\n%s", code, stdout)
		}
		for _, command := range []string{"runs show ", "diagnose "} {
			if _, stdout, stderr := u.try(command + older); !strings.Contains(stdout+stderr, advice) || strings.Contains(stdout+stderr, "slipway deploy") {
				t.Errorf("%s should lead to the successor:\n%s%s", command, stdout, stderr)
			}
		}

		u.who = "AIDAOPS"
		u.refused("runs approve "+older+" --yes", "superseded by run "+newer)
		u.run(deploy + anyLoss)
		if _, stdout, stderr := u.try("runs approve " + newer + " --dry-run --json"); strings.Count(stderr, "has changed since") != 1 || !strings.Contains(stdout, `"stale_plan"`) {
			t.Errorf("the approver should be warned once:\n%s%s", stdout, stderr)
		}
	})
}

func TestTheAuditTrailOutlivesTheRuns(t *testing.T) {
	k := newDeployedProject(t, deployedAppTemplate)
	var first []views.RunEntry
	if err := json.Unmarshal([]byte(k.expectRun("runs list --json", command.ExitDone)), &first); err != nil {
		t.Fatal(err)
	}
	for _, word := range []string{"second", "third"} {
		k.write("App.json", strings.Replace(deployedAppTemplate, "first", word, 1))
		k.expectRun("deploy --app @ --yes --no-rollback", command.ExitDone)
	}
	k.runInteractive(31, "y\n", "gc --runs --delete", "Deleted")
	id := first[0].RunID
	if listed := k.expectRun("runs list", command.ExitDone); strings.Contains(listed, id) {
		t.Fatalf("the first run has not been deleted:\n%s", listed)
	}
	k.expectRun("runs show "+id, command.ExitDone, "requested by  "+userAtHost(t), first[0].Audit.Assembly)
	k.expectRun("runs list --since 1h --stack App --assembly "+first[0].Audit.Assembly[:8], command.ExitDone, id)
	if listed := k.expectRun("runs list --with-option noRollback", command.ExitDone); strings.Count(listed, "deploy") != 2 {
		t.Errorf("the runs without rollback are:\n%s", listed)
	}
	k.expectRun("runs list --since 1d --until 2d", command.ExitFailed, "--since must be longer ago")
}

func TestRunsShowAdvisesNoApprovalDuringAFreeze(t *testing.T) {
	afterUpgrade(t, releases.ControlPlane, func(u *upgrade) {
		store := func(freezes string) {
			_, err := u.plane.Engine.Objects.Put(u.Context(), layout.PolicyKey, []byte(`{"version": 1, "freezes": [`+freezes+`], "rules": [
				{"principals": ["AROADEV:*"], "stacks": ["*"], "approval": {"by": [/* arn:aws:iam::111122223333:role/web-approve */ "AROAOPS:*"]}}]}`),
				objectstore.Condition{})
			u.check(err)
		}
		store("")
		app := u.TempDir()
		testfiles.Write(u, app, "t.json", `{"Resources": {"Tracker": {"Type": "AWS::Location::Tracker", "Properties": {"TrackerName": "guarded"}}}}`)
		testfiles.Write(u, app, "manifest.json", testfiles.Manifest(testfiles.Stack{ID: "guarded", Template: "t.json"}))
		u.who = "AROADEV:ann"
		u.run("deploy --all --yes --detach --app " + app)
		id := u.waitingRun()

		store(`{"reason": "the winter sale", "until": "2999-01-01T00:00:00Z"}`)
		if shown := u.run("runs show "+id, "frozen", "winter"); strings.Contains(shown, "runs approve") {
			t.Errorf("an approval is advised during the freeze:\n%s", shown)
		}
		if _, _, watched := u.try("runs watch " + id); !strings.Contains(watched, "winter") {
			t.Errorf("runs watch does not name the freeze:\n%s", watched)
		}

		store("")
		u.run("runs show "+id, "runs approve")
		u.who = "AROAOPS:github"
		u.run("runs approve " + id + " --yes")
		u.run("runs watch " + id)
		u.run("runs show "+id, "approved by   web-approve/github, AROAOPS:github")
		u.run("runs list --approved-by web-approve", id)
	})
}

// userAtHost returns the name under which this process requests runs.
func userAtHost(t *testing.T) string {
	host, err := os.Hostname()
	if err != nil {
		t.Fatal(err)
	}

	if me, err := user.Current(); err == nil {
		return me.Username + "@" + host
	}
	return "unknown@" + host // A container may run with a user ID that has no name.
}

func TestACallerSeesTheRunsOfItsOwnStacksFirst(t *testing.T) {
	afterUpgrade(t, releases.ControlPlane, func(u *upgrade) {
		_, err := u.plane.Engine.Objects.Put(u.Context(), layout.PolicyKey, []byte(`{"version": 1, "rules": [
			{"principals": ["AROAWEB:*"], "stacks": ["site"]}, {"principals": ["AROASHOP:*"], "stacks": ["till"]}]}`), objectstore.Condition{})
		u.check(err)

		app := u.TempDir()
		manifest := testfiles.Manifest(testfiles.Stack{ID: "site", Template: "t.json"}, testfiles.Stack{ID: "till", Template: "t.json"})
		u.check(os.WriteFile(filepath.Join(app, "t.json"), []byte(`{"Resources": {"Tracker": {"Type": "AWS::Location::Tracker", "Properties": {"TrackerName": {"Ref": "AWS::StackName"}}}}}`), 0o600))
		u.check(os.WriteFile(filepath.Join(app, "manifest.json"), []byte(manifest), 0o600))

		u.who = "AROAWEB:ann"
		u.run("deploy site --yes --app " + app)

		u.who = "AROASHOP:bob"
		u.run("deploy till --yes --app " + app)

		u.who = "AROAWEB:ann"
		list := u.run("runs list", "AROAWEB", "AROASHOP")
		if strings.Index(list, "AROASHOP") < strings.Index(list, "AROAWEB") {
			t.Errorf("the newer run of another team comes before the caller's:\n%s", list)
		}
	})
}
