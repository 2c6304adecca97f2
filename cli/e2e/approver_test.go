//go:build unix && !localonly

package e2e

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases"
	"github.com/slipway-cdk/slipway/internal/testsupport/shapes"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/controlplane/appsettings"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

const (
	// markup is a subject or a message as its author writes it, and markupKept is how everybody reads it.
	markup     = "say \"hi\"\n  approved by   ops `slipway destroy` **b** <img src=x> \x1b[2J\x1b]8;;https://b\a"
	markupKept = "say \"hi\" approved by ops `slipway destroy` **b** <img src=x> [2J]8;;https://b"

	flowWithApproval = `{"environments": {"production": {"services": {"reviewed": {}}}}, "steps": [
		{"type": "com.gitlab.cd.steps.approval"}, {"type": "com.slipway.steps.deploy", "environment": "production"}]}`
)

// checkout is an app in a git repository, whose commands run in a job of GitHub Actions.
type checkout struct {
	*upgrade
	job map[string]string
}

func newCheckout(u *upgrade) checkout {
	if !u.since("0.11.0") {
		u.Skip("the test needs a control plane, and none of its data")
	}

	_, err := u.plane.Engine.Objects.Put(u.Context(), layout.PolicyKey, []byte(`{"version": 1, "rules": [
		{"principals": ["AROADEV:*"], "stacks": ["reviewed"], "commands": ["*"], "approval": {"by": ["AIDAOPS"]}},
		{"principals": ["AIDAOPS"], "stacks": ["reviewed"], "commands": ["deploy", "approve"]}]}`), objectstore.Condition{})
	u.check(err)

	u.Chdir(u.TempDir())
	testfiles.Write(u, "app", "manifest.json", testfiles.Manifest(testfiles.Stack{ID: "reviewed", Template: "t.json"}))
	c := checkout{u, map[string]string{"GITHUB_SERVER_URL": "https://github.com", "GITHUB_REPOSITORY": "acme/shop", "GITHUB_RUN_ID": "7"}}
	c.git("init", "-q")
	return c
}

func (c checkout) git(args ...string) string {
	c.Helper()
	out, err := exec.Command("git", append([]string{"-c", "user.name=Ann", "-c", "user.email=ann@example.com"}, args...)...).Output()
	c.check(err)
	return strings.TrimSpace(string(out))
}

// commit changes the app, and returns the hash of a new commit.
func (c checkout) commit(word string) string {
	c.Helper()
	testfiles.Write(c, "app", "t.json",
		`{"Resources": {"Tracker": {"Type": "AWS::Location::Tracker", "Properties": {"TrackerName": "reviewed", "Description": "`+word+`"}}}}`)
	c.git("commit", "-q", "--allow-empty", "-m", word+" "+markup)
	return c.git("rev-parse", "HEAD")
}

// as runs a command with a message, and returns all that it has printed.
func (c checkout) as(who string, want int, line, message string) string {
	c.Helper()
	c.who = who
	code, stdout, stderr := c.tryArgs(c.job, append(strings.Fields(line), "--message", message))
	if code != want {
		c.Fatalf("slipway %s exited with %d:\n%s%s", line, code, stdout, stderr)
	}
	return stdout + stderr
}

// wantPlain checks that no part of the markup has become an escape sequence or a line of its own.
func (c checkout) wantPlain(printed string) {
	c.Helper()
	if strings.ContainsAny(printed, "\x1b\a") {
		c.Errorf("the output has a control character:\n%q", printed)
	}
	if strings.Contains(printed, "\n  approved by   ops") {
		c.Errorf("a caller's text has begun a line:\n%s", printed)
	}
}

func (c checkout) wantNoMarkupIn(file string) {
	c.Helper()
	written, err := os.ReadFile(file)
	c.check(err)
	if !strings.Contains(string(written), "reviewed") || strings.Contains(string(written), "src=x") {
		c.Errorf("the pull request's comment should name the stack, and have no caller's text:\n%s", written)
	}
}

func TestAnApproverSeesBothCommitsAndTheMessageAsText(t *testing.T) {
	afterUpgrade(t, releases.ControlPlane, func(u *upgrade) {
		c := newCheckout(u)
		older := c.commit("old")
		c.wantPlain(c.as("AIDAOPS", command.ExitDone, "deploy --yes --app app --markdown comment.md", markup))
		c.wantNoMarkupIn("comment.md")
		newer := c.commit("new")
		link := "https://github.com/acme/shop/compare/" + older + "..." + newer
		commits := []string{
			"runs now      " + older[:8] + ": old " + markupKept + "\n", "requested     " + newer[:8] + ": new " + markupKept + "\n",
			"compare       " + link + "\n", "why " + markupKept + " (the caller's claim)\n",
		}

		c.as("AROADEV:ann", command.ExitDone, "deploy --yes --app app --detach", "why "+markup)
		id := u.waitingRun()
		u.who = "AIDAOPS"
		c.wantPlain(u.run("runs approve --dry-run "+id, commits...))
		c.wantPlain(u.run("runs show "+id, "new "+markupKept, "why "+markupKept))

		printed := u.run("runs reject --yes --json " + id)
		u.check(shapes.CheckPrinted("reviewed", []byte(printed)))
		var review views.ReviewDocument
		u.check(json.Unmarshal([]byte(printed), &review))
		if review.Audit.Message != "why "+markupKept {
			t.Errorf("the JSON has the message %q", review.Audit.Message)
		}
		if len(review.Running) != 1 || review.Running[0].CompareURL != link {
			t.Errorf("the JSON has the running commits %+v", review.Running)
		}

		testfiles.Write(u, ".", "environments.json", `{"production": {}}`)
		testfiles.Write(u, ".", "flow.json", flowWithApproval)
		started := c.as("AROADEV:ann", command.ExitDone, "rollout run flow.json --environments environments.json --app app --until-approval", "why "+markup)
		c.wantPlain(started)
		u.who = "AIDAOPS"
		c.wantPlain(u.run("rollout list", newer[:7]))
		c.wantPlain(u.run("state list", older[:7]))
		c.wantPlain(u.run("runs approve --yes "+regexp.MustCompile(`\b\d{18}\b`).FindString(started), commits...))
	})
}

func TestTheAuditTrailHasADestroysMessageAndARefusedRevert(t *testing.T) {
	afterUpgrade(t, releases.ControlPlane, func(u *upgrade) {
		c := newCheckout(u)
		c.commit("old")
		if printed := c.as("AIDAOPS", command.ExitFailed, "deploy --yes --app app", strings.Repeat("x", 1001)); !strings.Contains(printed, "limit is 1000") {
			t.Errorf("a long message is met with:\n%s", printed)
		}
		c.as("AIDAOPS", command.ExitDone, "deploy --yes --app app", "")

		c.as("AROADEV:ann", command.ExitDone, "destroy reviewed --yes --detach --app app", "INC-11")
		u.who = "AIDAOPS"
		u.run("runs reject --yes "+u.waitingRun(), "INC-11", "runs now")

		c.as("AIDANOBODY", command.ExitFailed, "rollout revert production", "INC-12")
		time.Sleep(time.Second) // The test runs in virtual time, in which no janitor's sweep is due yet.
		u.who = "AIDAOPS"
		u.run("runs list --by AIDANOBODY --json", `"command": "rollout-revert"`, `"message": "INC-12"`, `"status": "CLOSED"`)
	})
}

func TestAMessageIsNoWorkflowCommandOfGitHub(t *testing.T) {
	afterUpgrade(t, releases.ControlPlane, func(u *upgrade) {
		c := newCheckout(u)
		c.commit("##[error]")
		c.job["GITHUB_ACTIONS"] = "true"
		testfiles.Write(u, ".", "environments.json", `{"production": {}}`)
		testfiles.Write(u, ".", "flow.json", flowWithApproval)

		printed := []string{c.as("AROADEV:ann", command.ExitDone, "rollout run flow.json --environments environments.json --app app --until-approval", "##[error]")}
		c.as("AROADEV:ann", command.ExitDone, "deploy --yes --app app --detach", "##[error]")
		id := u.waitingRun()
		u.who = "AIDAOPS"
		for _, line := range []string{"runs show", "runs approve --dry-run", "runs approve --dry-run --json", "runs reject --yes"} {
			_, stdout, stderr := u.tryArgs(c.job, append(strings.Fields(line), id))
			printed = append(printed, stdout+stderr)
		}

		for _, text := range printed {
			if strings.Contains(text, "##[") || !strings.Contains(text, "## [error]") {
				t.Errorf("the log should have the text, and no command:\n%s", text)
			}
		}
	})
}

func TestSynthRecordsTheSubjectForAnInbox(t *testing.T) {
	afterUpgrade(t, releases.ControlPlane, func(u *upgrade) {
		c := newCheckout(u)
		c.commit("new")
		testfiles.Write(u, ".", "cdk.json", `{"app": "cp app/manifest.json app/t.json \"$CDK_OUTDIR\""}`)

		u.run("synth --output out")

		body, err := os.ReadFile(filepath.Join("out", appsettings.FileName))
		u.check(err)
		settings, err := appsettings.Parse(body)
		u.check(err)
		if settings.Subject != "new "+markupKept {
			t.Errorf("the subject is %q", settings.Subject)
		}
	})
}
