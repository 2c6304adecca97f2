//go:build unix && !localonly

package e2e

import (
	"archive/zip"
	"bytes"
	"errors"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeplane"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
)

// newJob discards all local files and keeps the AWS account, as a CI system does between two jobs.
func (u *upgrade) newJob() {
	u.background.Wait()
	jobs := filepath.Join(u.dir, "jobs")
	u.Chdir(u.dir)
	u.check(errors.Join(os.RemoveAll(jobs), os.Mkdir(jobs, 0o700)))
	home, err := os.MkdirTemp(jobs, "")
	u.check(err)
	u.Setenv("HOME", home)
	u.Chdir(home)
	u.check(os.WriteFile("cdk.json", []byte(`{"context": {"slipway": {"stateBucket": "`+fakeplane.StateBucket+`"}}}`), 0o600))
}

// newStagedApp writes an app with an asset and a secret, and a flow with an approval between staging and production.
func newStagedApp(t *testing.T) *upgrade {
	u := &upgrade{T: t, mode: releases.Direct, dir: t.TempDir(), clock: clock.Real{}}
	for _, name := range []string{"XDG_CACHE_HOME", "SLIPWAY_STATE_BUCKET", "CDKD_STATE_BUCKET"} {
		u.Setenv(name, "")
	}
	empty, err := fakeaws.New(fakeplane.StateBucket, "assets-eu-west-1", "assets-eu-central-1").Snapshot()
	u.check(err)
	u.check(os.WriteFile(filepath.Join(u.dir, "aws.json"), empty, 0o600))
	u.startCloud()
	u.newJob()
	u.check(os.MkdirAll("app/asset.code/bin", 0o755))
	for name, text := range map[string]string{
		"app/manifest.json": testfiles.Manifest(testfiles.Stack{ID: "web", Assets: "assets.json"}),
		"app/assets.json": `{"version": "48.0.0", "files": {"code": {"source": {"path": "asset.code", "packaging": "zip"},
			"destinations": {"d": {"bucketName": "assets-${AWS::Region}", "objectKey": "code.zip"}}}}}`,
		"app/web.json": `{"Parameters": {"Password": {"Type": "String", "NoEcho": true}},
			"Resources": {"App": {"Type": "AWS::AppConfig::Application", "Properties": {"Name": "web", "Description": {"Ref": "Password"}}}}}`,
		"app/asset.code/bin/server": "#!/bin/sh\n", "app/asset.code/data.txt": "data",
		"places.yaml": `{staging: {region: eu-west-1, parameters: {Password: first}}, production: {region: eu-central-1, parameters: {Password: second}}}`,
		"flow.yaml": `{environments: {staging: &all {services: {web: {}}}, production: *all}, steps: [{type: com.slipway.steps.deploy, environment: staging},
			{type: com.gitlab.cd.steps.approval}, {type: com.slipway.steps.deploy, environment: production}]}`,
	} {
		u.check(os.WriteFile(name, []byte(text), 0o644))
	}
	u.check(os.Chmod("app/asset.code/bin/server", 0o755))
	u.check(os.Symlink("bin/server", "app/asset.code/bootstrap"))
	return u
}

const runStaged = "rollout run flow.yaml --environments places.yaml --app app --until-approval"

func startStagedRollout(t *testing.T) *upgrade {
	u := newStagedApp(t)
	u.run(runStaged)
	u.wantResource(fakeaws.Account + " eu-west-1 web first")
	return u
}

// publishedCode returns the asset that was published in a region, or nil.
func (u *upgrade) publishedCode(region string) (body []byte) {
	u.cloud.With(func(c *fakeaws.Contents) { body = c.Buckets["assets-"+region]["code.zip"].Body() })
	return body
}

func TestAnotherMachineFinishesADirectRollout(t *testing.T) {
	u := startStagedRollout(t)
	u.newJob()
	u.run("runs show latest", "production", "1 to create")
	u.run("runs approve latest")
	u.run("runs watch latest", "SUCCEEDED")
	u.background.Wait()
	u.wantResource(fakeaws.Account + " eu-central-1 web second")

	code := u.publishedCode("eu-central-1")
	if !bytes.Equal(code, u.publishedCode("eu-west-1")) {
		t.Error("production has another asset than staging")
	}
	archive, err := zip.NewReader(bytes.NewReader(code), int64(len(code)))
	u.check(err)
	for name, executable := range map[string]bool{"bin/server": true, "bootstrap": true, "data.txt": false} {
		if info, err := fs.Stat(archive, name); err != nil || (info.Mode()&0o100 != 0) != executable {
			t.Errorf("%s is %v in the asset: %v", name, info, err)
		}
	}
}

func TestAnotherMachineRejectsADirectRolloutAndAThirdRetriesIt(t *testing.T) {
	u := startStagedRollout(t)
	u.newJob()
	u.backgroundExit = command.ExitFailed
	u.run("runs reject latest")
	if code, stdout, stderr := u.try("runs watch latest"); code != command.ExitFailed || len(u.resources()) != 1 || len(u.publishedCode("eu-central-1")) > 0 {
		t.Fatalf("the rollout exited with %d, and has left %q:\n%s%s", code, u.resources(), stdout, stderr)
	}

	u.newJob()
	u.backgroundExit = command.ExitDone
	u.run("rollout retry latest --until-approval")
	u.run("runs approve latest")
	u.run("runs watch latest", "SUCCEEDED")
	u.background.Wait()
	u.wantResource(fakeaws.Account + " eu-central-1 web second")
}

// The documented IAM policy for --direct makes access to the encryption key optional: only users of NoEcho parameters need it. So a rollout
// without secrets must work if that access is denied.
func TestADirectRolloutNeedsTheKeyOnlyForSecrets(t *testing.T) {
	u := newStagedApp(t)
	u.cloud.Handle("ssm", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fakeaws.ServeJSON(w, r, func(string, struct{}) (any, *fakeaws.Error) {
			return nil, &fakeaws.Error{Code: "AccessDeniedException"}
		})
	}))
	u.check(os.WriteFile("places.yaml", []byte(`{staging: {region: eu-west-1}, production: {region: eu-central-1}}`), 0o600))
	const resources = `"Resources": {"App": {"Type": "AWS::AppConfig::Application", "Properties": {"Name": "web"}}}}`
	u.check(os.WriteFile("app/web.json", []byte(`{"Parameters": {"Password": {"Type": "String", "NoEcho": true, "Default": "secret"}}, `+resources), 0o600))
	if code, _, stderr := u.try(runStaged); code == command.ExitDone || !strings.Contains(stderr, "AccessDeniedException") {
		t.Errorf("the rollout with a secret exited with %d:\n%s", code, stderr)
	}
	u.cloud.With(func(c *fakeaws.Contents) {
		for key := range c.Buckets[fakeplane.StateBucket] {
			if strings.HasPrefix(key, "slipway/rollouts/") {
				t.Errorf("the rollout with a secret has stored %s", key)
			}
		}
	})

	u.check(os.WriteFile("app/web.json", []byte("{"+resources), 0o600))
	u.run(runStaged)
	u.newJob()
	u.run("runs approve latest")
	u.run("runs watch latest", "SUCCEEDED")
	u.background.Wait()
	u.wantResource(fakeaws.Account + " eu-central-1 web")
}
