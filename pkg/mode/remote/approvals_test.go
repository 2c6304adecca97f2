package remote_test

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// appWithFiles has a stack that refers to the file asset "used", and that has the given file assets.
func appWithFiles(names ...string) map[string]string {
	files := map[string]string{
		"manifest.json": testfiles.Manifest(testfiles.Stack{ID: "web-shop", Template: "template.json", Assets: "assets.json"}),
		"template.json": `{"Resources": {"Script": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": "s3://assets/` + keyOfFile("used") + `"}}}}`,
	}
	var assets []string
	for _, name := range names {
		files[name+".sh"] = "echo " + name
		assets = append(assets, `"`+name+`": {"source": {"path": "`+name+`.sh", "packaging": "file"},
			"destinations": {"d": {"bucketName": "assets", "objectKey": "`+keyOfFile(name)+`"}}}`)
	}
	files["assets.json"] = `{"version": "48.0.0", "files": {` + strings.Join(assets, ",") + `}}`
	return files
}

func keyOfFile(name string) string { return fmt.Sprintf("%x.sh", sha256.Sum256([]byte(name))) }

func TestADeployThatMayPublishAnAssetNeedsItsApproval(t *testing.T) {
	for name, test := range map[string]struct {
		files   []string
		options request.Options
		waits   bool
	}{
		"the assets are those of the state": {files: []string{"used"}},
		"no resource shows the new asset":   {files: []string{"used", "new"}, waits: true},
		"publish-assets":                    {files: []string{"used"}, options: request.Options{AssetsOnly: true}, waits: true},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			deploy := func(files map[string]string, o request.Options) runlog.Header {
				caller := w.as(ann)
				caller.Start = withoutWait{w}
				asm := w.synthesized(files)
				id, err := caller.Submit(w.ctx, asm, asm.Stacks, run.Submission{Command: runlog.CommandDeploy, Options: o})
				for err == nil {
					var h runlog.Header
					if h, err = w.plane.Log().Header(w.ctx, id); h.Status == runlog.StatusClosed || h.Waiting != nil {
						return h
					}
					time.Sleep(5 * time.Millisecond)
				}
				t.Fatal(err)
				return runlog.Header{}
			}
			w.policy(policyOf(`{"principals": ["*"], "stacks": ["*"]}`))
			if h := deploy(appWithFiles("used"), request.Options{}); h.Result != runlog.ResultSucceeded {
				t.Fatalf("the first deploy has ended as %q: %v", h.Result, h.Diagnostics)
			}
			w.policy(policyOf(`{"principals": ["*"], "stacks": ["*"], "approval": {"by": ["AROAOPS:*"]}}`))
			h := deploy(appWithFiles(test.files...), test.options)
			if waits := h.Waiting.Kind() == runlog.ForApproval; waits != test.waits || (!waits && h.Result != runlog.ResultSucceeded) {
				t.Errorf("the deploy is %q, and waits for %+v: %v", h.Result, h.Waiting, h.Diagnostics)
			}
		})
	}
}

func TestAnArchiveOfTheFolderIsToldToZipItsContents(t *testing.T) {
	w := newWorld(t)
	w.policy(policyOf(`{"inboxes": ["web"], "stacks": ["*"]}`))
	files := map[string]string{}
	for name, content := range appWithFiles("used") {
		files["build/"+name] = content
	}
	x := inboxExecution(w, "web", "app.zip", zipped(t, files))
	w.startUpload(x)
	if found := w.header(x.RunID).Diagnostics; len(found) != 1 || !strings.HasPrefix(found[0].Next, "Zip the contents of build,") {
		t.Errorf("the diagnostics are %+v", found)
	}
}
