package e2e

import (
	"context"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/internal/testsupport/teamsexample"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/controlplane/policyfile"
	"github.com/slipway-cdk/slipway/pkg/controlplane/upload"
	"github.com/slipway-cdk/slipway/pkg/controlplane/upload/uploadtest"
	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/mode/local"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/mode/remote"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// This file follows advice as a caller of a control plane, under the admission policy of examples/teams.

const teamsControlAccount = "111122223333"

var teamsAccounts = map[string]string{"development": "777788889999", "production": "444455556666"}

// TestATeamMayFollowTheAdvice runs the tests of wayout_test.go once more, as a developer of the web team.
func TestATeamMayFollowTheAdvice(t *testing.T) {
	for environment := range teamsAccounts {
		for _, name := range sample.Of(t, slices.Sorted(maps.Keys(knownFailures()))) {
			t.Run(environment+"/"+name, knownFailures()[name])
		}
	}
}

// teamEnvironment returns the environment in which the test acts as a team's caller, or "" if it uses --local.
func (w groupWorld) teamEnvironment() string {
	rest, isTeam := strings.CutPrefix(w.Name(), "TestATeamMayFollowTheAdvice/")
	if !isTeam {
		return ""
	}
	environment, _, _ := strings.Cut(rest, "/")
	return environment
}

// teamPlane is a control plane in the sandbox.
type teamPlane struct {
	// Clock is the clock on which a waiting run sleeps.
	clock.Clock
	*local.Plane
	w        groupWorld
	uploads  *uploadtest.Bucket
	approved atomic.Int32
}

// becomeCaller makes the sandbox a control plane, and sends all commands through it. The policy is changed only so that it names the
// tests' stacks and their account.
func (w *groupWorld) becomeCaller() {
	p := &teamPlane{Clock: clock.Real{}, Plane: w.plane, w: *w, uploads: &uploadtest.Bucket{Owner: teamsControlAccount}}
	e := w.plane.Engine
	reports := &admission.Reports{API: p.uploads, Bucket: "uploads", Account: teamsControlAccount}
	admitter := &admission.Desk{Engine: e, Bucket: p.uploads, Name: "uploads", Account: teamsControlAccount, Region: localRegion, Reports: reports}
	e.Admission = admitter
	e.Queries = admitter
	e.Reports = reports
	e.TaskReports = reports
	e.Outside = p

	names := strings.NewReplacer(teamsAccounts[w.teamEnvironment()], sandbox.DefaultAccount, `"web-*"`, `"Shop", "Protected"`)
	policy := []byte(names.Replace(string(teamsPolicy(w.T))))
	if _, err := e.Objects.Put(w.Context(), layout.PolicyKey, policy, objectstore.Condition{}); err != nil {
		w.Fatal(err)
	}
	w.mode = []string{"--account", sandbox.DefaultAccount}
	w.open = func(context.Context, command.GlobalFlags) (plane.Plane, error) { return p.as("web-team"), nil }
	w.Cleanup(func() {
		if n := p.approved.Load(); (n > 0) != (w.teamEnvironment() == "production") {
			w.Errorf("%d runs have needed an approval in %s", n, w.teamEnvironment())
		}
	})
}

// teamsPolicy returns the example's admission policy as `policy put` stores it.
func teamsPolicy(t *testing.T) []byte {
	return withRoleIDs(t, teamsexample.Policy(t))
}

func withRoleIDs(t *testing.T, policy string) []byte {
	roles := policyfile.Directory{
		Account: teamsControlAccount,
		Lookup:  func(_ context.Context, _, name string) (string, error) { return teamsRoleID(name), nil },
	}
	body, err := roles.Resolve(t.Context(), []byte(policy))
	if err != nil {
		t.Fatal(err)
	}
	return body
}

func teamsRoleID(name string) string {
	return "AROA" + strings.ToUpper(strings.ReplaceAll(name, "-", ""))
}

func (p *teamPlane) as(role string) *remote.Plane {
	return &remote.Plane{
		Account: teamsControlAccount, Region: localRegion, Who: teamsRoleID(role) + ":ann",
		Clock: clock.Real{}, Runs: p.Log(), Start: p, Reports: p.uploads,
		Uploads: &upload.Client{API: p.uploads, Bucket: "uploads", Owner: teamsControlAccount, TempDir: p.w.dir},
		Sealer:  &secret.KeyFile{Path: filepath.Join(p.w.dir, "local", "vault.key")},
	}
}

// StartExecution returns when the execution has ended, so that no command has to poll.
func (p *teamPlane) StartExecution(ctx context.Context, name string, input []byte) error {
	if err := p.Plane.StartExecution(ctx, name, input); err != nil {
		return err
	}
	return p.WaitExecution(ctx, name)
}

// Running implements remote.Starter. No execution outlives its start.
func (*teamPlane) Running(context.Context, string, []byte) (bool, error) { return false, nil }

// Sleep takes no time. Instead, an approver approves the runs that wait.
func (p *teamPlane) Sleep(context.Context, time.Duration) error {
	ctx := p.w.Context()
	runs, err := p.Log().ListRuns(ctx, runlog.Filter{Open: true})
	for _, h := range runs {
		if h.Waiting.Kind() != runlog.ForApproval {
			continue
		}
		p.approved.Add(1)
		if _, err := p.as("approvers").Capabilities().Queries.Review(ctx, h.RunID, "", approval.Decision{Verdict: approval.Approve}); err != nil {
			p.w.Errorf("approving the %s: %v", h.Command, err)
		}
	}
	return err
}
