package command

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/mode/local"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestADeniedResponseBucketIsOnlyAWarning(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodHead {
			w.WriteHeader(http.StatusNotFound)
			return
		}
		http.Error(w, "<Error><Code>AccessDenied</Code></Error>", http.StatusForbidden)
	}))
	defer server.Close()
	env, _, errs := environmentAt(t, server)
	in := &installation{streams: env.Streams, clock: env.Clock, f: &bootstrapFlags{}, account: "111122223333", region: "eu-west-1"}
	in.bucket.Region = "us-east-1"
	cfg, err := awsConfig(t.Context(), GlobalFlags{})
	if err == nil {
		err = in.prepareResponseBucket(t.Context(), cfg)
	}
	if err != nil || !strings.Contains(errs.String(), "s3:CreateBucket") {
		t.Errorf("the error is %v, want a warning that names the action:\n%s", err, errs)
	}
}

// listedRunsOnly is a run log that can only list.
type listedRunsOnly struct {
	runlog.Store
	open []runlog.Header
	err  error
}

func (l listedRunsOnly) ListRuns(_ context.Context, f runlog.Filter) ([]runlog.Header, error) {
	if !f.Open {
		return nil, errors.New("the closed runs are listed too")
	}
	return l.open, l.err
}

func TestTheRemovalOfAControlPlaneNamesItsOpenRunsAndPreviews(t *testing.T) {
	plane, err := local.Open(t.Context(), local.Options{Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	defer plane.Close() //nolint:errcheck // the directory is temporary
	index := stackgroup.Index{Objects: plane.States().Objects, States: locate.StatesOf(plane)}
	err = index.Update(t.Context(), func(all stackgroup.Groups) error {
		for name, machine := range map[string]string{"pr-1": "ours", "pr-2": "ours", "pr-3": "theirs", "pr-4": ""} {
			all[name] = stackgroup.Group{Name: name, Preview: true, Plane: machine}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	open := []runlog.Header{
		{RunID: "a", Root: "a", Kind: runlog.KindDeployment, Command: runlog.CommandDeploy},
		{RunID: "b", Root: "a", Kind: runlog.KindStack, Command: runlog.CommandDeploy, Stack: addrs.StackRef{Name: "Web"}},
		{RunID: "c", Root: "c", Kind: runlog.KindDeployment, Command: runlog.CommandPlan},
	}
	for i, c := range []struct {
		got  diag.Diagnostics
		want string
	}{
		{previewsWarning(t.Context(), index, "ours"), "warning: pr-1, pr-2"},
		{previewsWarning(t.Context(), index, "idle"), ""},
		{openRunsWarning(t.Context(), listedRunsOnly{open: open}), "warning: a (deploy Web)"},
		{openRunsWarning(t.Context(), listedRunsOnly{}), ""},
		{openRunsWarning(t.Context(), listedRunsOnly{err: errors.New("the table is lost")}), "warning: the table is lost"},
	} {
		got := ""
		for _, d := range c.got {
			got += fmt.Sprintf("%s: %s", d.Severity, d.Detail)
		}
		if got != c.want {
			t.Errorf("case %d: got %q, want %q", i, got, c.want)
		}
	}
}
