package command

import (
	"bytes"
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/credentials/ec2rolecreds"
	"github.com/aws/aws-sdk-go-v2/feature/ec2/imds"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/testsupport/clitest"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// reportingFake is a fake control plane. As with a real one, the CLI can't read the stacks' state directly.
type reportingFake struct {
	*fakePlane
	outputs map[string]map[string]any
}

func (f reportingFake) States() *state.Store {
	return &state.Store{Objects: clitest.UnreachableStore{}}
}

func (f reportingFake) Capabilities() plane.Capabilities { return plane.Capabilities{Reports: f} }

func (f reportingFake) Outputs(_ context.Context, runID string) (map[string]any, error) {
	return f.outputs[runID], nil
}

func (f reportingFake) Link(runID string) string {
	return "https://console.example/" + runID
}

func TestOutputsComeFromAControlPlanesReports(t *testing.T) {
	plane := reportingFake{&fakePlane{}, map[string]map[string]any{"r1": {"Url": "https://x"}}}
	out, err := outputsOf(context.Background(), plane, runlog.Header{RunID: "r1", Command: runlog.CommandDeploy}, nil)
	if err != nil || out["Url"] != "https://x" {
		t.Errorf("got outputs %v and error %v, want Url = https://x", out, err)
	}
}

func TestARollbackOfNamedStacksNeedsNoStateAccess(t *testing.T) {
	plane := reportingFake{&fakePlane{}, nil}
	stacks, err := locate.Scope{Region: "eu-west-1"}.Journaled(context.Background(), plane, []string{"web", "api"})
	if err != nil || len(stacks) != 2 || stacks[1].Name != "api" || stacks[1].Region != "eu-west-1" || stacks[1].Account == "" {
		t.Errorf("got %+v and error %v, want two stacks, the second being api in eu-west-1 with an account", stacks, err)
	}
	if _, err := (locate.Scope{}).OnlyJournaled(context.Background(), plane, locate.Filter{}, false); err == nil || !strings.Contains(err.Error(), "no stack was named") {
		t.Errorf("got %v, want the error that no stack was named", err)
	}
}

// uploadingFake is a fake plane that has an upload step before it submits a run.
type uploadingFake struct {
	*fakePlane
	watch func() (sent func(done, total int64), end func())
}

func (f *uploadingFake) Capabilities() plane.Capabilities {
	return plane.Capabilities{WatchUploads: func(watch func() (func(done, total int64), func())) { f.watch = watch }}
}

func (f *uploadingFake) Submit(ctx context.Context, asm *assembly.Assembly, stacks []*assembly.Stack, req run.Submission) (string, error) {
	sent, end := f.watch()
	sent(0, 40_000_000)
	sent(40_000_000, 40_000_000)
	end()
	return f.fakePlane.Submit(ctx, asm, stacks, req)
}

func TestAnUploadIsShownWhereverItIsMade(t *testing.T) {
	var out, errs bytes.Buffer
	env := &Environment{
		Streams: &views.Streams{Out: views.Stream{Writer: &out}, Err: views.Stream{Writer: &errs}, In: strings.NewReader("")},
		Getenv:  func(string) string { return "" }, Clock: clock.Real{},
		Open: func(context.Context, GlobalFlags) (plane.Plane, error) {
			return &uploadingFake{fakePlane: &fakePlane{}}, nil
		},
	}
	if code := Run(t.Context(), env, []string{"deploy", "--app", planeAssembly(t), "--parameters", "StateBucketName=b", "--dry-run", "--json"}); code != ExitDone {
		t.Fatalf("exit code %d:\n%s%s", code, out.String(), errs.String())
	}
	if want := "Uploading 40 MB…\nUploading: 40 MB of 40 MB\n"; errs.String() != want {
		t.Errorf("standard error reads %q", errs.String())
	}
	if strings.Contains(out.String(), "Uploading") {
		t.Errorf("standard output reads %q", out.String())
	}
}

func TestRunsThatOnlyCancelAreNotListed(t *testing.T) {
	list := locate.Changes([]runlog.Header{{RunID: "1", Command: runlog.CommandCancel}, {RunID: "2", Command: runlog.CommandPlan}, {RunID: "3", Command: runlog.CommandDeploy}})
	if len(list) != 1 || list[0].RunID != "3" {
		t.Errorf("got runs %+v, want only run 3", list)
	}
}

func TestFindingAControlPlaneNeedsARegionAndCredentials(t *testing.T) {
	noInstance := ec2rolecreds.New(func(o *ec2rolecreds.Options) {
		o.Client = imds.New(imds.Options{ClientEnableState: imds.ClientDisabled})
	})
	for name, cfg := range map[string]aws.Config{
		"no region":        {Credentials: credentials.NewStaticCredentialsProvider("a", "b", "")},
		"no credentials":   {Region: "eu-west-1"},
		"no instance role": {Region: "eu-west-1", Credentials: noInstance},
	} {
		err := reachable(context.Background(), cfg)
		var list diag.Diagnostics
		if !errors.As(err, &list) {
			t.Fatalf("%s: got %v, want diagnostics", name, err)
		}
		for _, word := range []string{"bootstrap", "--direct", "--local"} {
			if !strings.Contains(list[0].Next, word) {
				t.Errorf("%s: the next step does not name %s: %s", name, word, list[0].Next)
			}
		}
	}
	ok := aws.Config{Region: "eu-west-1", Credentials: credentials.NewStaticCredentialsProvider("a", "b", "")}
	if err := reachable(context.Background(), ok); err != nil {
		t.Error(err)
	}
}
