package installer

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/mode/local"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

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
	index := stackgroup.Index{Objects: plane.States().Objects, States: stackstate.New(plane.States(), plane.Log())}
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
	in, _ := testInstallation(Options{Destroy: true})
	for i, c := range []struct {
		got  diag.Diagnostics
		want string
	}{
		{previewsWarning(t.Context(), index, "ours"), "warning: pr-1, pr-2"},
		{previewsWarning(t.Context(), index, "idle"), ""},
		{in.openRunsWarning(t.Context(), listedRunsOnly{open: open}), "warning: a (deploy Web)"},
		{in.openRunsWarning(t.Context(), listedRunsOnly{}), ""},
		{in.openRunsWarning(t.Context(), listedRunsOnly{err: errors.New("the table is lost")}), "warning: the table is lost"},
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
