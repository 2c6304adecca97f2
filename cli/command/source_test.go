package command

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/cli/views/pipeline"
	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestAJobNamesItsPullRequestOrElseItself(t *testing.T) {
	const (
		github = "GITHUB_SERVER_URL=https://github.com GITHUB_REPOSITORY=acme/orders GITHUB_RUN_ID=77 "
		gitlab = "CI_JOB_URL=https://ci:token@git.example/acme/orders/-/jobs/77 "
	)
	for variables, want := range map[string]string{
		github + "GITHUB_REF=refs/pull/12/merge": "https://github.com/acme/orders/pull/12",
		github + "GITHUB_REF=refs/heads/main":    "https://github.com/acme/orders/actions/runs/77",
		gitlab:                                   "https://git.example/acme/orders/-/jobs/77",
		gitlab + "CI_MERGE_REQUEST_PROJECT_URL=https://git.example/acme/orders CI_MERGE_REQUEST_IID=12": "https://git.example/acme/orders/-/merge_requests/12",
		"GITHUB_RUN_ID=77": "",
	} {
		values := map[string]string{}
		for pair := range strings.FieldsSeq(variables) {
			name, value, _ := strings.Cut(pair, "=")
			values[name] = value
		}
		if got := pipeline.SourceURL(func(name string) string { return values[name] }); got != want {
			t.Errorf("with %s the address is %q, want %q", variables, got, want)
		}
	}
}

// gatedFake is a control plane whose run is new, and has a reason to wait from the third read of its header.
type gatedFake struct {
	reportingFake
	log *gatedLog
}

func (f gatedFake) Log() runlog.Store { return f.log }

func (f gatedFake) Capabilities() plane.Capabilities { return plane.Capabilities{Reports: f} }

type gatedLog struct {
	runlog.Store
	later runlog.Header
	reads int
}

func (l *gatedLog) Header(ctx context.Context, runID string) (runlog.Header, error) {
	if runID != "d1" {
		return l.Store.Header(ctx, runID)
	}
	if l.reads++; l.reads < 3 {
		return runlog.Header{Status: runlog.StatusNew}, nil
	}
	return l.later, nil
}

func TestADetachedDeployNamesTheConsoleAndAPendingApproval(t *testing.T) {
	const (
		pending = "Run d1 needs an approval. An approver can run `slipway runs approve d1 --plane=blue`."
		unknown = "It may still need an approval."
	)
	awaiting := runlog.Header{Status: runlog.StatusNew, Waiting: &runlog.Waiting{For: runlog.ForApproval}}
	for name, c := range map[string]struct {
		later         runlog.Header
		flags         []string
		want, without string
	}{
		"it waits for an approval": {later: awaiting, want: pending, without: unknown},
		"the JSON says so":         {later: awaiting, flags: []string{"--json"}, want: `"needsApproval": true`, without: unknown},
		"it begins":                {later: runlog.Header{Status: runlog.StatusOpen}, want: "Started run d1.", without: "approval"},
		"it is verbose":            {later: awaiting, flags: []string{"--verbose"}, want: pending, without: unknown},
		"it plans for long":        {later: runlog.Header{Status: runlog.StatusNew}, want: unknown, without: pending},
	} {
		t.Run(name, func(t *testing.T) {
			f := &fakePlane{Plan: runlog.Header{Status: runlog.StatusClosed, Result: runlog.ResultSucceeded}, Runs: []runlog.Header{{RunID: "d1"}}}
			p := gatedFake{reportingFake{fakePlane: f}, &gatedLog{Store: f.Log(), later: c.later}}
			args := []string{"deploy", "--app", planeAssembly(t), "--parameters", "StateBucketName=b", "--yes", "--detach", "--plane", "blue"}
			code, output := executeOn(t, p, append(args, c.flags...)...)
			output = strings.Join(strings.Fields(output), " ")
			if linked := strings.Contains(output, "https://console.example/d1"); linked != slices.Contains(c.flags, "--verbose") {
				t.Errorf("the link to Step Functions is printed: %v, with the flags %q", linked, c.flags)
			}
			for _, want := range []string{c.want, "`slipway console d1 --plane=blue`"} {
				if code != ExitDone || !strings.Contains(output, want) || strings.Contains(output, c.without) {
					t.Errorf("the exit code is %d, want %q and not %q in: %s", code, want, c.without, output)
				}
			}
		})
	}
}

// skippingClock sleeps by moving its time.
type skippingClock struct{ *clocktest.Fake }

func (c skippingClock) Sleep(_ context.Context, d time.Duration) error {
	c.Advance(d)
	return nil
}
