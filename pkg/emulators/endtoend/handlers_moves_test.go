//go:build emulators

package endtoend

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	dynamodbtypes "github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	sdk "github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/slipway-cdk/slipway/internal/model/moves"
	"github.com/slipway-cdk/slipway/pkg/assembly"
	"github.com/slipway-cdk/slipway/pkg/runlog"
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
