//go:build emulators

package endtoend

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	gocmp "github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	install "github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// livesVariable sets how many times the lifecycle test runs. The default is 1.
const livesVariable = "SLIPWAY_TEST_LIVES"

// TestAControlPlaneLives installs a control plane, deploys and updates an app, rolls back a failed update, and removes everything. The
// account is eventually consistent, and the functions' IAM policies are enforced.
func TestAControlPlaneLives(t *testing.T) {
	lives := 1
	if text := os.Getenv(livesVariable); text != "" {
		var err error
		if lives, err = strconv.Atoi(text); err != nil {
			t.Fatalf("%s: %v", livesVariable, err)
		}
	}
	shared := newWorld(t)
	for i := range lives {
		t.Run(fmt.Sprint(i+1), func(t *testing.T) { testLifecycle(t, shared) })
	}
}

func testLifecycle(t *testing.T, shared *world) {
	shared.checkAndResetCalls()
	plane := "l" + randomHex(4)
	d, err := bootstrap(t, shared.cfg, plane)
	if err != nil {
		t.Fatal(err)
	}
	w := attachWorld(t, shared.cfg, d, plane)
	w.admit()
	taken := w.unmanagedQueue()
	before := w.inventory()

	made := w.guestbook(runlog.ResultSucceeded, "deploy").counts()
	data, web := w.stackState(dataStack), w.stackState(webStack)
	w.wantLiveMatchesState(data)
	w.wantLiveMatchesState(web)
	if want := len(data.Resources) + len(web.Resources); made.Created != want {
		t.Errorf("it has created %d of %d resources", made.Created, want)
	}
	if stored, err := web.Encode(); err != nil || bytes.Contains(stored, []byte("cdk-hnb659fds-assets")) || !bytes.Contains(stored, []byte("cdkd-assets-")) {
		t.Errorf("the code of a new control plane's stacks is not in Slipway's own storage: %v", err)
	}
	changed := []string{"-c", "message=Hello", "-c", "visibility=90"}
	if c := w.guestbook(runlog.ResultSucceeded, "deploy", changed...).counts(); c.Updated != 2 || c.Created+c.Replaced+c.Deleted != 0 {
		t.Errorf("the change of a message and a timeout: %+v", c)
	}

	web, lived := w.stackState(webStack), w.inventory()
	w.guestbook(runlog.ResultFailed, "deploy", append(failing(taken), "--no-rollback")...)
	if _, err := changes(t, plane, runlog.ResultSucceeded, "rollback", webStack); err != nil {
		t.Fatal(err)
	}
	after := w.stackState(webStack)
	if d := gocmp.Diff(web, after, exceptUsedNames); d != "" {
		t.Errorf("the record after the rollback (-before +after):\n%s", d)
	}
	w.wantLiveMatchesState(after)
	if d := difference(lived, w.inventory()); len(d) > 0 {
		t.Errorf("the rollback leaves (-before +after):\n%s", strings.Join(d, "\n"))
	}

	w.guestbook(runlog.ResultSucceeded, "destroy", changed...)
	w.nestedAccessKey()
	if d := difference(before, w.inventory()); len(d) > 0 {
		t.Errorf("the destroy leaves (-before +after):\n%s", strings.Join(d, "\n"))
	}
	w.wantUnlocked(dataStack, webStack)
	book := w.bridgeLog()
	for _, c := range book.Calls {
		if strings.HasPrefix(c.Function, plane+"-") && !c.Assumed && c.Unread != "" {
			t.Errorf("%s calls %s of %s, and nobody can tell whether it may: %s", c.Function, c.Operation, c.Service, c.Unread)
		}
	}
	t.Logf("%d calls were refused for what was new", book.Unheard)
	if book.Unheard == 0 {
		t.Error("everything was known at once")
	}
	if _, err := changes(t, plane, runlog.ResultSucceeded, append(installArgs(t, plane), "--destroy")...); err != nil {
		t.Fatal(err)
	}
}

// nestedAccessKey deploys and destroys a nested stack with an IAM access key. The Lambda function that creates resources (the provisioner)
// has to encrypt the secret access key with its own role's permissions. The deploy also needs an approval, and assumes the execution role
// with an STS source identity.
func (w *world) nestedAccessKey() {
	w.Helper()
	dir := assemblyDir(w.T, "Keys"+randomHex(3), `{"Resources":{"Inner":{"Type":"AWS::CloudFormation::Stack",
		"Properties":{"TemplateURL":"https://example.com/inner.json"},"Metadata":{"aws:asset:path":"inner.json","aws:asset:property":"TemplateURL"}}}}`)
	inner := `{"Resources":{"User":{"Type":"AWS::IAM::User"},"Key":{"Type":"AWS::IAM::AccessKey","Properties":{"UserName":{"Ref":"User"}}}}}`
	if err := os.WriteFile(filepath.Join(dir, "inner.json"), []byte(inner), 0o600); err != nil {
		w.Fatal(err)
	}
	w.setPolicy(`{"version":1,"rules":[{"principals":["*"],"stacks":["Keys*"],"approval":{"by":["*"]},
		"roles":[{"arn":"arn:aws:iam::` + account + `:role/` + install.RoleName(w.prefix, region) + `","sourceIdentity":true}]}]}`)
	asm, err := assembly.Read(dir)
	if err != nil {
		w.Fatal(err)
	}
	root := w.submit(asm, run.Submission{Command: runlog.CommandDeploy})
	w.until("the run waits for approval", func(ctx context.Context) (bool, error) {
		h, err := w.plane.Engine.Log.Header(ctx, root.RunID)
		return h.Waiting != nil || h.Result != "", err
	})
	approver := userOf(w.T, w.prefix)
	if shown := approver.must(w.T, "runs", "approve", root.RunID, "--yes"); !bytes.Contains(shown, []byte("AWS::IAM::AccessKey")) {
		w.Errorf("the approver was shown:\n%s", shown)
	}
	if h := w.wait(root.RunID); h.Result != runlog.ResultSucceeded || len(h.Audit.Reviews) != 1 {
		w.Fatalf("the approved run has ended as %s: %+v %v", h.Result, h.Failure, h.Diagnostics)
	}
	if listed := approver.must(w.T, "state", "list"); !bytes.Contains(listed, []byte("Keys")) || bytes.Contains(listed, []byte("SlipwayControlPlane")) {
		w.Errorf("a caller whose rule is for Keys* is shown:\n%s", listed)
	}
	w.admit()
	if _, err := changes(w.T, w.prefix, runlog.ResultSucceeded, "destroy", "--all", "--app", dir); err != nil {
		w.Fatal(err)
	}
}
