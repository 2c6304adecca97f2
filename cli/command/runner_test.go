//go:build !localonly

package command

import (
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/testsupport/clitest"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeplane"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
)

func TestDirectDeploysWithoutAWritableHomeOrWorkingDirectory(t *testing.T) {
	inEachIncident(t, pendingStream, func(in hangingShop) {
		in.stall(false)
		in.Setenv("TMPDIR", in.TempDir())
		// Root can write to a directory of any mode, so files are in the way.
		in.Setenv("HOME", testfiles.Dir(in, map[string]string{".cache": "", "Library": ""}))
		testfiles.Write(in, ".", ".slipway", "")

		in.run(ExitDone, deployIncident).Has("1 created")
	})
}

func TestTheJSONOfADeployNamesTheAssetThatHasFailed(t *testing.T) {
	inEachIncident(t, pendingStream, func(in hangingShop) {
		testfiles.Write(in, "app", "manifest.json", testfiles.Manifest(testfiles.Stack{ID: "Shop", Assets: "assets.json"}))
		testfiles.Write(in, "app", "assets.json", `{"version": "48.0.0", "files": {"abc": {"source": {"path": "asset.abc", "packaging": "zip"},
			"destinations": {"d": {"bucketName": "`+fakeplane.UploadsBucket+`", "objectKey": "abc.zip"}}}}}`)

		out := in.run(ExitFailed, deployIncident+" --json").Text

		var doc views.ResultDocument
		in.check(json.NewDecoder(strings.NewReader(out[strings.Index(out, "{\n"):])).Decode(&doc))
		if doc.Error == nil {
			in.Fatal("the document has no error")
		}
		clitest.Output(in.T, doc.Error.Detail).Has("asset.abc")
	})
}

func TestAFailedBuildKeepsItsAdvice(t *testing.T) {
	t.Setenv("CDK_DOCKER", "no-such-builder")
	p := clitest.NewProject(t)
	p.Write("manifest.json", testfiles.Manifest(testfiles.Stack{ID: "line", Template: "line.template.json", Assets: "assets.json"}))
	p.Write("image/Dockerfile", "FROM scratch\n")
	p.Write("assets.json", `{"version": "48.0.0", "dockerImages": {"abc": {"source": {"directory": "image"},
		"destinations": {"d": {"repositoryName": "images", "imageTag": "abc"}}}}}`)

	_, errs := p.Piped(ExitFailed, "deploy --yes --build --app app")
	errs.Has("Start Docker")

	out, _ := p.Piped(ExitDone, "diagnose")
	out.Has("its build has failed", "Start Docker").Lacks("AWS Support")
}

// rejectingEndpoint starts an HTTPS endpoint that knows no credentials. It returns the environment that leads there, and a file with its CA.
func rejectingEndpoint(t *testing.T) (env []string, ca string) {
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusForbidden)
		fmt.Fprint(w, `<ErrorResponse><Error><Code>InvalidClientTokenId</Code></Error></ErrorResponse>`)
	}))
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	t.Cleanup(server.Close)

	ca = filepath.Join(t.TempDir(), "ca.pem")
	if err := os.WriteFile(ca, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), 0o600); err != nil {
		t.Fatal(err)
	}
	return []string{"AWS_ENDPOINT_URL=" + server.URL, "AWS_ACCESS_KEY_ID=test", "AWS_SECRET_ACCESS_KEY=test", "AWS_MAX_ATTEMPTS=1"}, ca
}

func TestAnUnknownCAIsNotBlamedOnTheCredentials(t *testing.T) {
	t.Parallel()
	env, _ := rejectingEndpoint(t)
	p := clitest.NewProject(t)

	for _, line := range []string{"deploy --app app --direct", "state list --direct", "runs list", "doctor --direct"} {
		out := asProcess(t, p.Dir, env, strings.Fields(line+" --region eu-west-1")...)
		clitest.Output(t, out).Has("AWS_CA_BUNDLE").Lacks("get-caller-identity")
	}
}

func TestInvalidCredentialsInAnOptInRegionSuggestEnablingIt(t *testing.T) {
	t.Parallel()
	env, ca := rejectingEndpoint(t)
	env = append(env, "AWS_CA_BUNDLE="+ca)

	for _, line := range []string{"state list --direct", "doctor --direct"} {
		clitest.Output(t, asProcess(t, t.TempDir(), env, strings.Fields(line+" --region af-south-1")...)).Has("get-region-opt-status")
		clitest.Output(t, asProcess(t, t.TempDir(), env, strings.Fields(line+" --region eu-west-1")...)).Has("get-caller-identity")
	}
}

func TestADeniedStateBucketSaysThatTheRolesOfTheCDKAreNotUsed(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.FormValue("Action") != "GetCallerIdentity" {
			w.WriteHeader(http.StatusForbidden)
			return
		}
		fmt.Fprint(w, `<R><GetCallerIdentityResult><Account>111122223333</Account></GetCallerIdentityResult></R>`)
	}))
	defer server.Close()
	env := []string{"AWS_ENDPOINT_URL=" + server.URL, "AWS_ACCESS_KEY_ID=test", "AWS_SECRET_ACCESS_KEY=test", "AWS_REGION=us-east-1"}

	clitest.Output(t, asProcess(t, t.TempDir(), env, "state", "list", "--direct")).Has("does not use the roles of cdk bootstrap", "slipway doctor")
}
