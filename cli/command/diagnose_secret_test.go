package command

import (
	"bytes"
	"context"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/mode/local"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/report/diagnosis"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

const loggingHandlerARN = "arn:aws:lambda:us-east-1:000000000000:function:f"

// loggingHandler is a handler that logs the password of its Create, and fails.
type loggingHandler struct {
	provider.Provider
	log chan string
}

func (h loggingHandler) Create(_ context.Context, req provider.Request) (provider.Progress, error) {
	password, _ := req.Properties["Password"].(string)
	h.log <- "logging in with " + password
	return provider.Progress{}, &provider.Error{Kind: provider.KindFailed, Code: provider.CodeHandlerFailed, Message: "no login"}
}

// deployLoggingHandler deploys a loggingHandler with a password, and returns what the command prints.
func deployLoggingHandler(t *testing.T, noEcho, password string) string {
	dir := t.TempDir()
	app := filepath.Join(dir, "cdk.out")
	testfiles.Write(t, app, "manifest.json", testfiles.Manifest(testfiles.Stack{ID: "App"}))
	testfiles.Write(t, app, "App.json", `{"Parameters": {"Password": {"Type": "String", "NoEcho": `+noEcho+`}}, "Resources": {
		"User": {"Type": "Custom::User", "Properties": {"ServiceToken": "`+loggingHandlerARN+`", "Password": {"Ref": "Password"}}}}}`)

	var printed bytes.Buffer
	log := make(chan string, 10)
	env := &Environment{
		Streams: &views.Streams{Out: views.Stream{Writer: &printed}, Err: views.Stream{Writer: &printed}, In: strings.NewReader("")},
		Getenv:  func(string) string { return "" }, Clock: clock.Real{},
		Open: func(ctx context.Context, _ GlobalFlags) (plane.Plane, error) {
			wrap := func(p provider.Provider) provider.Provider { return loggingHandler{p, log} }
			p, err := local.Open(ctx, local.Options{Dir: filepath.Join(dir, "local"), WrapProvider: wrap})
			if err != nil {
				return nil, err
			}
			return p, p.Start()
		},
		evidence: func(GlobalFlags, diagnosis.Pause) diagnosis.Fetcher {
			return func(context.Context, diagnosis.Lead) []diagnosis.Evidence {
				return []diagnosis.Evidence{{Title: "the handler's log", Lines: []string{<-log}}}
			}
		},
	}

	// With --local, the command would fetch no logs.
	Run(t.Context(), env, []string{"deploy", "--direct", "--app", app, "--yes", "--parameters", "Password=" + password})
	return printed.String()
}

func TestADeployPrintsTheLogOfAFailedHandlerOnlyIfItHasReceivedNoSecret(t *testing.T) {
	const password = "mArKeRx7Qz"

	if printed := deployLoggingHandler(t, "false", password); !strings.Contains(printed, "logging in with "+password) {
		t.Errorf("the log of a handler without secrets is missing:\n%s", printed)
	}

	printed := deployLoggingHandler(t, "true", password)
	if strings.Contains(printed, password) {
		t.Errorf("the secret is printed:\n%s", printed)
	}
	if !strings.Contains(printed, "has received a secret is not printed") {
		t.Errorf("the deploy does not say where the log is:\n%s", printed)
	}
}
