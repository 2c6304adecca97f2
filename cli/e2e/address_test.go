package e2e

import (
	"context"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/internal/testsupport/clitest"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// asControlPlane makes a --local Plane look like a control plane (the service that runs deploys for a team). As with a real control plane,
// the CLI can't read stack state directly.
type asControlPlane struct{ plane.Plane }

func (p asControlPlane) States() *state.Store {
	return &state.Store{Objects: clitest.UnreachableStore{}}
}

func (p asControlPlane) Capabilities() plane.Capabilities {
	can := p.Plane.Capabilities()
	can.Reports = noReports{}
	return can
}

// noReports are the reports of a control plane that has stored no outputs.
type noReports struct{}

func (noReports) Outputs(context.Context, string) (map[string]any, error) { return nil, nil }

func (noReports) Link(runID string) string { return "https://console.example/" + runID }

func TestAddressesWorkThroughAControlPlane(t *testing.T) {
	k := newDeployedProject(t, `{"Resources": {"Jobs5": {"Type": "AWS::SQS::Queue", "Metadata": {"aws:cdk:path": "Dev/App/Jobs/Resource"}}},
		"Outputs": {"Size": {"Value": "large"}}}`)
	k.write("manifest.json", testfiles.Manifest(testfiles.Stack{ID: "App", DisplayName: "Dev/App"}))
	k.open = func(ctx context.Context, g command.GlobalFlags) (plane.Plane, error) {
		p, err := command.OpenPlane(ctx, g)
		return asControlPlane{p}, err
	}
	k.expectRun("state rm App Jobs5 --dry-run", command.ExitDone, "App/Jobs5")
	k.expectRun("orphan Dev/App Dev/App/Jobs --app @ --dry-run", command.ExitDone, "App/Jobs5")
	if runs := k.expectRun("runs list --all", command.ExitDone); strings.Contains(runs, "state-pull") {
		t.Errorf("a logical ID or a whole path has needed the state:\n%s", runs)
	}
	k.expectRun("state rm App App/Jobs --dry-run", command.ExitDone, "App/Jobs5")
	k.expectRun("orphan Dev/App App/Jobs --app @ --dry-run", command.ExitDone, "App/Jobs5")
	k.expectRun("drift Dev/App --app @", command.ExitDone, "1 in sync")
	k.expectRun("outputs App Size", command.ExitDone, "large")
}
