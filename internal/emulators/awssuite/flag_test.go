//go:build emulators

package awssuite

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"
)

func TestOneFlagDeploysToAnEmptyEmulator(t *testing.T) {
	w := newWorld(t)
	w.env = []string{"AWS_PROFILE=production", "AWS_ACCESS_KEY_ID=AKIAREAL", "AWS_SECRET_ACCESS_KEY=real", "AWS_ENDPOINT_URL_STS=http://127.0.0.1:1"}
	w.write(object{"Logs": logGroup(1)})

	r := w.run("deploy", "--yes", "--json", "--profile", "other")
	w.says(r, "ignoring AWS_ACCESS_KEY_ID, AWS_ENDPOINT_URL_STS, AWS_PROFILE, AWS_SECRET_ACCESS_KEY, the profile other")
	if !json.Valid([]byte(r.stdout)) {
		t.Errorf("the output is not one JSON document:\n%s", r.stdout)
	}

	w.flags = nil
	w.env = []string{"CDKD_AWS_EMULATOR=" + w.URL()}
	w.run("diff", "--fail")
	w.run("destroy", "App", "--yes")
}

func TestALookupOnTheEmulatorIsNotSaved(t *testing.T) {
	w := newWorld(t)
	w.write(object{"Logs": logGroup(1)})

	// The app asks for the zones until its context has them.
	const app = `cp -r out/. "$CDK_OUTDIR"
case $CDK_CONTEXT_JSON in *us-east-1a*) exit ;; esac
echo '{"version": "36.0.0", "missing": [{"key": "zones", "provider": "availability-zones",
	"props": {"account": "'$CDK_DEFAULT_ACCOUNT'", "region": "us-east-1"}}]}' >"$CDK_OUTDIR/manifest.json"`
	must(t, os.WriteFile(filepath.Join(w.dir, "app.sh"), []byte(app), 0o600))
	w.run("deploy", "--yes", "--app", "sh app.sh")

	if _, err := os.Stat(filepath.Join(w.dir, "cdk.context.json")); err == nil {
		t.Error("cdk.context.json was written")
	}
}
