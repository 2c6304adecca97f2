//go:build emulators

package endtoend

import (
	"bytes"
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	dynamodbtypes "github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	sdk "github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/sqs"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestAMovedOrReleasedBucketKeepsItsObjects(t *testing.T) {
	a := synthesizeHandlers(t, "moves")
	bucket := new("moves-files")
	a.change(runlog.ResultSucceeded, "first", "deploy", "--all")
	succeeds(a.s3.PutObject(t.Context(), &sdk.PutObjectInput{Bucket: bucket, Key: new("data"), Body: strings.NewReader("kept")}))(t)
	for _, step := range []struct{ variant, command string }{
		{"moved", "refactor Giver Taker"},
		{"moved", "deploy --all"},
		{"moved", "orphan Taker Files"},
		{"released", "deploy --all"},
		{"released", "destroy --all"},
	} {
		a.user.must(t, a.arguments(step.variant, strings.Fields(step.command+" --yes")...)...)
		if _, err := a.s3.HeadObject(t.Context(), &sdk.HeadObjectInput{Bucket: bucket, Key: new("data")}); err != nil {
			t.Fatalf("after %v: %v", step, err)
		}
	}
}

func TestAWrappedBucketKeepsItsObjectsAndItsNotifications(t *testing.T) {
	a := synthesizeHandlers(t, "moves")
	t.Run("direct", func(t *testing.T) {
		a.wrapsBucket(t, "direct", a.user, []string{"--direct", "--state-bucket", handlersBucket}, func(string) {})
	})
	t.Run("plane", func(t *testing.T) {
		w := newWorld(t)
		u := userOf(t, w.prefix)
		u.timeout = a.user.timeout
		a.wrapsBucket(t, "plane", u, nil, w.admitAsInTheManual)
	})
}

// admitAsInTheManual lets every caller do what the sample pipeline's role for a command may do, under the guide's plan policy.
func (w *world) admitAsInTheManual(command string) {
	w.Helper()
	sample := succeeds(admission.ParsePolicy(succeeds(os.ReadFile("../../../examples/pipelines/policy.json"))(w.T)))(w.T)
	rule := sample.Rules[slices.IndexFunc(sample.Rules, func(r admission.Rule) bool { return slices.Contains(r.Commands, command) })]
	rule.Principals = []string{"*"}
	rule.Roles = succeeds(admission.ParsePolicy(policy(w.descriptor, w.prefix)))(w.T).Rules[0].Roles
	plans := regexp.MustCompile(`(?m)^"plans": .*keep-data.*$`).Find(succeeds(os.ReadFile("../../../docs/control-plane/access.md"))(w.T))
	w.setPolicy(`{"version": 1, ` + string(plans) + `, "rules": [` + string(succeeds(json.Marshal(rule))(w.T)) + `]}`)
}

// wrapsBucket deploys a bucket, wraps it in a construct, records that with `refactor --write`, and deploys again. admit is called with the
// command that the next steps need.
func (a *handlersApp) wrapsBucket(t *testing.T, mode string, u user, flags []string, admit func(command string)) {
	name := new("wrapped-" + mode)
	dirOf := func(variant string) string { return filepath.Join(a.assemblies, mode+"-"+variant) }
	on := func(variant string, args ...string) []string {
		return slices.Concat(args, flags, []string{"--app", dirOf(variant)})
	}
	put := func(key string) {
		succeeds(a.s3.PutObject(t.Context(), &sdk.PutObjectInput{Bucket: name, Key: &key, Body: strings.NewReader("kept")}))(t)
	}
	admit("deploy")
	succeeds(u.changes(t, runlog.ResultSucceeded, on("plain", "deploy")...))(t)
	put("before-the-wrap")

	admit("plan")
	u.must(t, on("wrapped", "refactor", "--write")...)
	file := succeeds(os.ReadFile(filepath.Join(u.dir, moves.FileName)))(t)
	if entries := succeeds(moves.Parse(file))(t); len(entries) != 1 {
		t.Errorf("the wrap has the entries %v, want one", entries)
	}

	admit("deploy")
	if _, errOut, code := u.run(t, on("wrapped", "deploy", "--yes")...); code == 0 || !bytes.Contains(errOut, []byte("cp "+moves.FileName)) {
		t.Fatalf("the deploy of an assembly without the file has ended with %d, want a refusal:\n%s", code, errOut)
	}
	if err := os.WriteFile(filepath.Join(dirOf("wrapped"), moves.FileName), file, 0o600); err != nil {
		t.Fatal(err)
	}
	succeeds(u.changes(t, runlog.ResultSucceeded, on("wrapped", "deploy")...))(t)
	u.must(t, on("wrapped", "diff", "--fail")...)
	succeeds(a.s3.HeadObject(t.Context(), &sdk.HeadObjectInput{Bucket: name, Key: new("before-the-wrap")}))(t)

	put("after-the-wrap")
	queues := sqs.NewFromConfig(a.cfg)
	url := succeeds(queues.GetQueueUrl(t.Context(), &sqs.GetQueueUrlInput{QueueName: name}))(t).QueueUrl
	var events string
	for !strings.Contains(events, "before-the-wrap") || !strings.Contains(events, "after-the-wrap") {
		received := succeeds(queues.ReceiveMessage(t.Context(), &sqs.ReceiveMessageInput{QueueUrl: url, WaitTimeSeconds: 10}))(t).Messages
		if len(received) == 0 {
			t.Fatalf("the queue has only these events, want one for each object: %s", events)
		}
		events += *received[0].Body
	}
}

func TestAFileOfMovesKeepsTheDataOfATableAndABucket(t *testing.T) {
	a := synthesizeHandlers(t, "renames")
	t.Run("direct", func(t *testing.T) {
		a.keepsDataAcrossMoves(t, "direct", func(variant string, want runlog.Result) {
			succeeds(a.user.changes(t, want, a.arguments(variant, "deploy", "--all")...))(t)
		})
	})
	t.Run("inbox", func(t *testing.T) {
		w := newWorld(t)
		w.setPolicy(strings.Replace(string(policy(w.descriptor, w.prefix)), `"commands":["deploy"]`, `"commands":["deploy","refactor"]`, 1))
		seen := map[string]bool{}
		a.keepsDataAcrossMoves(t, "inbox", func(variant string, want runlog.Result) {
			archive := zipped(t, succeeds(assembly.Read(filepath.Join(a.assemblies, variant)))(t))
			key := new("inbox/web/renames.zip")
			succeeds(a.s3.PutObject(t.Context(), &sdk.PutObjectInput{Bucket: &w.descriptor.UploadsBucket, Key: key, Body: bytes.NewReader(archive)}))(t)
			var runID string
			w.until("the upload has a run", func(ctx context.Context) (bool, error) {
				runs, err := w.plane.Engine.Log.ListRuns(ctx, runlog.Filter{})
				for _, h := range runs {
					if h.Audit != nil && !seen[h.RunID] && slices.ContainsFunc(h.Audit.Stacks, func(s runlog.AuditedStack) bool { return s.Name == "Giver-inbox" }) {
						runID = h.RunID
					}
				}
				return runID != "", err
			})
			seen[runID] = true
			if h := w.wait(runID); h.Result != want {
				logRuns(t, w.plane.Engine.Log, runID)
				t.Fatalf("the upload of %s has ended as %s with %v, want %s", variant, h.Result, h.Diagnostics, want)
			}
		})
	})
}

// keepsDataAcrossMoves deploys the two versions of examples/handlers/renames.ts, and then tries the first one again.
func (a *handlersApp) keepsDataAcrossMoves(t *testing.T, mode string, deploy func(variant string, want runlog.Result)) {
	const file = `{"moves": [{"from": "Giver/Orders", "to": "Taker/Purchases"}, {"from": "Giver/Uploads", "to": "Taker/Files"}]}`
	if err := os.WriteFile(filepath.Join(a.assemblies, mode+"-second", moves.FileName), []byte(file), 0o600); err != nil {
		t.Fatal(err)
	}
	name := new("renames-" + mode)
	tables := dynamodb.NewFromConfig(a.cfg)
	item := map[string]dynamodbtypes.AttributeValue{"id": &dynamodbtypes.AttributeValueMemberS{Value: "kept"}}
	deploy(mode+"-first", runlog.ResultSucceeded)
	succeeds(a.s3.PutObject(t.Context(), &sdk.PutObjectInput{Bucket: name, Key: new("data"), Body: strings.NewReader("kept")}))(t)
	succeeds(tables.PutItem(t.Context(), &dynamodb.PutItemInput{TableName: name, Item: item}))(t)
	for _, step := range []struct {
		version string
		want    runlog.Result
	}{{"second", runlog.ResultSucceeded}, {"first", runlog.ResultFailed}} {
		deploy(mode+"-"+step.version, step.want)
		succeeds(a.s3.HeadObject(t.Context(), &sdk.HeadObjectInput{Bucket: name, Key: new("data")}))(t)
		if got := succeeds(tables.GetItem(t.Context(), &dynamodb.GetItemInput{TableName: name, Key: item}))(t); len(got.Item) == 0 {
			t.Fatalf("the table has lost its item in the deploy of the %s version", step.version)
		}
	}
}
