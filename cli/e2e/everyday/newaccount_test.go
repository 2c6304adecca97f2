//go:build emulators

package everyday

import (
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/emulated"
	"github.com/slipway-cdk/slipway/internal/testsupport/slow"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
)

// TestANewAccountOverTLS deploys one VPC more than a new account may have, in real time and over HTTP/2.
func TestANewAccountOverTLS(t *testing.T) {
	a := newAccount(t, newEmulators(t).url(t, "ministack"))
	a.slow.SetQuotas(slow.NewAccount())
	var older atomic.Int64
	server, certificate := slow.ServeTLS(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.ProtoMajor < 2 {
			older.Add(1)
		}
		a.ServeHTTP(w, r)
	}))
	defer server.Close()

	var vpcs []string
	for _, id := range strings.Fields("A B C D E F") {
		vpcs = append(vpcs, `"`+id+`": {"Type": "AWS::EC2::VPC", "Properties": {"CidrBlock": "10.0.0.0/16"}}`)
	}
	for name, content := range map[string]string{
		"ca.pem":            string(certificate),
		"App.template.json": `{"Resources": {` + strings.Join(vpcs, ",") + `}}`,
		"manifest.json":     testfiles.Manifest(testfiles.Stack{ID: "App", Template: "App.template.json", Region: "us-east-1"}),
	} {
		if err := os.WriteFile(filepath.Join(a.dir, name), []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	program := exec.CommandContext(t.Context(), must(os.Executable()), "-test.run=^TestProgram$")
	program.Dir = a.dir
	program.Env = append(emulated.Environment(a.dir, server.URL, a.id), "AWS_CA_BUNDLE=ca.pem", argumentsVariable+"=deploy --direct --yes --app .")
	output, err := program.CombinedOutput()
	if err == nil || !strings.Contains(string(output), "VpcLimitExceeded") || older.Load() > 0 {
		t.Errorf("the deploy ends with %v, after %d requests without HTTP/2:\n%s", err, older.Load(), output)
	}
}
