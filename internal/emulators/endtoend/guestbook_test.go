//go:build emulators

package endtoend

import (
	"context"
	"os"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	gocmp "github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/app/lookup"
	"github.com/slipway-cdk/slipway/pkg/app/synth"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const (
	dataStack = "GuestbookData"
	webStack  = "GuestbookWeb"
)

// guestbook synthesizes the guestbook example with the given CDK context values.
func guestbook(t *testing.T, context ...string) *assembly.Assembly {
	t.Helper()
	values, err := synth.ParseContext(context)
	if err != nil {
		t.Fatal(err)
	}
	asm, err := synth.Run(t.Context(), synth.Options{
		App: `"` + requireEnv(t, guestbookVariable) + `"`, WorkDir: t.TempDir(), Account: account, Region: region,
		Context: values, Env: os.Environ(), Lookup: lookup.Local(),
	})
	if err != nil {
		t.Fatal(err)
	}
	return asm
}

// exceptUsedNames ignores the RetiredNameGenerations field when comparing states, because a rollback does not restore that field.
var exceptUsedNames = cmpopts.IgnoreFields(state.Record{}, "RetiredNameGenerations")

// failing returns the arguments of a deploy that updates, replaces and creates resources, and then fails at a queue whose name is taken.
func failing(taken string) []string {
	return []string{
		"--force-stateful-recreation", "-c", "message=Hi", "-c", "visibility=120", "-c", "route=/notes", "-c", "archive=true", "-c", "queue=" + taken,
		"--disable-validation", // Without this flag, the name conflict would be detected during planning.
	}
}

// unmanagedQueue creates a queue that no deploy may touch, and returns its name. The queue must still exist at the end of the test.
func (w *world) unmanagedQueue() (name string) {
	w.Helper()
	name = "inbox-" + randomHex(4)
	queues := sqs.NewFromConfig(w.cfg)
	made, err := queues.CreateQueue(w.Context(), &sqs.CreateQueueInput{QueueName: &name, Attributes: map[string]string{"VisibilityTimeout": "33"}})
	if err != nil {
		w.Fatal(err)
	}
	w.Cleanup(func() {
		ctx := context.WithoutCancel(w.Context())
		got, err := queues.GetQueueUrl(ctx, &sqs.GetQueueUrlInput{QueueName: &name})
		if err != nil || aws.ToString(got.QueueUrl) != aws.ToString(made.QueueUrl) {
			w.Errorf("the queue of somebody else: %v", err)
		}
		_, _ = queues.DeleteQueue(ctx, &sqs.DeleteQueueInput{QueueUrl: made.QueueUrl})
	})
	return name
}

func noChanges(c runlog.Counts) bool {
	return c.Created+c.Updated+c.Replaced+c.Deleted+c.Failed+c.Skipped == 0
}

func TestTheGuestbookIsDeployedChangedRolledBackAndDestroyed(t *testing.T) {
	w := newWorld(t)
	taken := w.unmanagedQueue()
	before := w.inventory()

	c := w.guestbook(runlog.ResultSucceeded, "deploy").counts()
	data, web := w.stackState(dataStack), w.stackState(webStack)
	w.wantLiveMatchesState(data)
	w.wantLiveMatchesState(web)
	if made := len(data.Resources) + len(web.Resources); c.Created != made {
		t.Errorf("it has created %d of %d resources", c.Created, made)
	}
	w.wantUnlocked(dataStack, webStack)

	if c := w.guestbook(runlog.ResultSucceeded, "deploy").counts(); !noChanges(c) || c.Unchanged != len(data.Resources)+len(web.Resources) {
		t.Errorf("the same again is not without changes: %+v", c)
	}

	changed := []string{"-c", "message=Hello", "-c", "visibility=90"}
	if c := w.guestbook(runlog.ResultSucceeded, "deploy", changed...).counts(); c.Updated != 2 || c.Created+c.Replaced+c.Deleted != 0 {
		t.Errorf("the change of a message and a timeout: %+v", c)
	}
	web = w.stackState(webStack)
	w.wantLiveMatchesState(web)
	found := false
	for _, r := range web.Resources {
		if r.ResourceType == "AWS::Lambda::Function" {
			found = found || w.describe(r)["MESSAGE"].live == "Hello"
		}
	}
	if !found {
		t.Error("the function does not say Hello")
	}

	lived := w.inventory()
	failed := w.guestbook(runlog.ResultFailed, "deploy", failing(taken)...)
	blamed := false
	for _, r := range failed.Runs {
		blamed = blamed || r.Stack == webStack && r.Result == runlog.ResultFailed && r.Error != nil && strings.HasPrefix(r.Error.LogicalID, "Inbox")
	}
	if !blamed {
		t.Errorf("the queue whose name is taken is not what has failed: %+v", failed.Runs)
	}
	after := w.stackState(webStack)
	if d := gocmp.Diff(web, after, exceptUsedNames); d != "" {
		t.Errorf("the record after the rollback (-before +after):\n%s", d)
	}
	w.wantLiveMatchesState(after)
	if d := difference(lived, w.inventory()); len(d) > 0 {
		t.Errorf("the rollback leaves (-before +after):\n%s", strings.Join(d, "\n"))
	}
	w.wantUnlocked(dataStack, webStack)

	w.guestbook(runlog.ResultSucceeded, "destroy", changed...)
	if w.stackState(dataStack) != nil || w.stackState(webStack) != nil {
		t.Error("records are left")
	}
	if d := difference(before, w.inventory()); len(d) > 0 {
		t.Errorf("the destroy leaves (-before +after):\n%s", strings.Join(d, "\n"))
	}
	w.wantUnlocked(dataStack, webStack)
	w.checkCallsAgainstPolicies()
	for _, part := range []string{"planner", "provisioner", "publisher"} {
		if !called(part) {
			t.Errorf("nothing is known of what the %s has called", part)
		}
	}
	for _, i := range w.bridgeLog().Invocations {
		if i.ErrorType != "" {
			t.Logf("an invocation of %s ended with %s", i.Function, i.ErrorType)
		}
	}
}
