package e2e

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
)

// Generated names must differ between regions, because role names are unique per account, and bucket names are globally unique.
func TestOneAppHasOtherNamesInEveryRegion(t *testing.T) {
	app, simulated := t.TempDir(), t.TempDir()
	for name, body := range map[string]string{
		"manifest.json": testfiles.Manifest(testfiles.Stack{ID: "Shop", Template: "t.json"}),
		"t.json": `{"Resources": {
			"Role": {"Type": "AWS::IAM::Role", "Properties": {"AssumeRolePolicyDocument": {"Statement": []}}},
			"Profile": {"Type": "AWS::IAM::InstanceProfile", "Properties": {"Roles": [{"Ref": "Role"}]}},
			"Files": {"Type": "AWS::S3::Bucket"}
		}, "Outputs": {"Role": {"Value": {"Ref": "Role"}}, "Profile": {"Value": {"Ref": "Profile"}}, "Files": {"Value": {"Ref": "Files"}}}}`,
	} {
		if err := os.WriteFile(filepath.Join(app, name), []byte(body), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	taken := map[any]string{}
	for _, region := range []string{"us-east-1", "eu-west-1"} {
		var out, errs bytes.Buffer
		env := &command.Environment{
			Streams: &views.Streams{Out: views.Stream{Writer: &out}, Err: views.Stream{Writer: &errs}, In: strings.NewReader("")},
			Getenv:  func(string) string { return "" }, Clock: clock.Real{}, Open: command.OpenPlane,
		}
		code := command.Run(t.Context(), env, []string{"deploy", "--app", app, "--local", "--local-dir", simulated, "--region", region, "--yes", "--json"})
		var doc views.ResultDocument
		if err := json.Unmarshal(out.Bytes(), &doc); err != nil || code != command.ExitDone || len(doc.Runs) != 1 || len(doc.Runs[0].Outputs) != 3 {
			t.Fatalf("%s: exit code %d, %v:\n%s%s", region, code, err, out.String(), errs.String())
		}
		for output, name := range doc.Runs[0].Outputs {
			if other := taken[name]; other != "" {
				t.Errorf("%s is called %v in %s and in %s", output, name, other, region)
			}
			taken[name] = region
		}
	}
}
