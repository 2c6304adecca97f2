package command

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/testsupport/clitest"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/report/functionlogs"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// loggingPlane is a plane in which every log group has one event.
type loggingPlane struct {
	plane.Plane
	readers *int
}

func (p loggingPlane) Capabilities() plane.Capabilities {
	can := p.Plane.Capabilities()
	can.FunctionLogs = func(addrs.StackRef) functionlogs.Reader {
		*p.readers++
		return func(_ context.Context, q functionlogs.Query) ([]functionlogs.Event, bool, error) {
			return []functionlogs.Event{{ID: "1", Time: q.Since, Message: "hello from " + q.Group + "\n"}}, false, nil
		}
	}
	return can
}

func TestWatchShowsTheLogsOfItsFunctions(t *testing.T) {
	app := t.TempDir()
	for name, text := range map[string]string{
		"manifest.json": testfiles.Manifest(testfiles.Stack{ID: "Shop", Template: "t.json"}),
		"t.json": `{"Resources": {
			"Role": {"Type": "AWS::IAM::Role", "Properties": {"AssumeRolePolicyDocument": {"Version": "2012-10-17", "Statement": [
				{"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": {"Service": "lambda.amazonaws.com"}}]}}},
			"Fn": {"Type": "AWS::Lambda::Function", "Properties": {"FunctionName": "orders", "Role": {"Fn::GetAtt": ["Role", "Arn"]},
				"Runtime": "nodejs22.x", "Handler": "index.handler", "Code": {"ZipFile": "exports.handler = () => {}"}}}}}`,
	} {
		if err := os.WriteFile(filepath.Join(app, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct {
		flag, want string
		readers    int
	}{
		{"--yes", "[Shop/Fn] hello from /aws/lambda/orders\n", 1},
		{"--no-logs", "Waiting for a change", 0},
		{"--logs=false", "Waiting for a change", 0},
	} {
		ctx, stop := context.WithTimeout(t.Context(), 2*time.Minute)
		var out bytes.Buffer
		errs, readers := &clitest.StopAt{Want: c.want, Stop: stop}, 0
		env := &Environment{
			Streams: &views.Streams{Out: views.Stream{Writer: &out}, Err: views.Stream{Writer: errs}},
			Getenv:  func(string) string { return "" }, Clock: clock.Real{},
			Open: func(ctx context.Context, g GlobalFlags) (plane.Plane, error) {
				p, err := OpenPlane(ctx, g)
				return loggingPlane{p, &readers}, err
			},
		}
		Run(ctx, env, []string{"watch", "--app", app, "--local", "--local-dir", t.TempDir(), "--json", c.flag})
		stop()
		if !strings.Contains(errs.Text.String(), c.want) || readers != c.readers {
			t.Errorf("%s: %d readers, and %q is expected in:\n%s", c.flag, readers, c.want, errs.Text.String())
		}
		for documents := json.NewDecoder(&out); ; {
			var doc views.ResultDocument
			if err := documents.Decode(&doc); errors.Is(err, io.EOF) {
				break
			} else if err != nil {
				t.Fatalf("%s: standard output is not JSON: %v", c.flag, err)
			}
		}
	}
}

type endedLogin struct{ error }

func (endedLogin) LoginProblem() diag.Diagnostic {
	return diag.Diagnostic{Severity: diag.Error, Code: "credentials_expired", Summary: "your AWS login has ended"}
}

func TestAnIdleWatchOutlastsItsLogin(t *testing.T) {
	var errs bytes.Buffer
	inv := newInvocation(&Environment{Streams: &views.Streams{Err: views.Stream{Writer: &errs}}, Clock: clock.Real{}})
	inv.global.login.end = func(err error) { t.Errorf("the watch has ended: %v", err) }
	polled := make(chan struct{})
	read := func(context.Context, functionlogs.Query) ([]functionlogs.Event, bool, error) {
		defer close(polled)
		err := endedLogin{errors.New("expired")}
		inv.global.login.ended(err)
		return nil, false, err
	}
	logs := newWatchedLogs(inv)
	logs.tail.Set([]functionlogs.Group{{Name: "orders"}}, func(addrs.StackRef) functionlogs.Reader { return read }, time.Time{})
	stop := logs.show(t.Context())
	<-polled
	stop()
	if !strings.HasPrefix(errs.String(), "Warning: your AWS login has ended") {
		t.Errorf("got:\n%s", &errs)
	}
}
