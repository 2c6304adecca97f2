package e2e

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/mode/local"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// newFailedStage returns a project in which Dev/Data, Dev/Web and Prod/Web have changes to revert. Dev/Web depends on Dev/Data through
// Dev/Api, which is deployed. Dev/Jobs was rolled back, and Dev/New and Test/Web were never deployed.
func newFailedStage(t *testing.T) deployedProject {
	k := deployedProject{newInProcess(t, `{}`)}
	const topic = `"Topic": {"Type": "AWS::SNS::Topic"}`
	good := `{"Resources": {` + topic + `}}`
	bad := `{"Resources": {` + topic + `, ` + failureAfter("Topic") + `}}`
	k.write("good.json", good)
	k.write("bad.json", bad)
	k.write("jobs.json", good)

	stack := func(path, template string, dependsOn ...string) testfiles.Stack {
		return testfiles.Stack{ID: strings.ReplaceAll(path, "/", "-"), DisplayName: path, Template: template, DependsOn: dependsOn}
	}
	k.write("manifest.json", testfiles.Manifest(
		stack("Dev/Data", "bad.json"), stack("Dev/Api", "good.json", "Dev-Data"), stack("Dev/Web", "bad.json", "Dev-Api"),
		stack("Dev/Jobs", "jobs.json"), stack("Dev/New", "good.json"), stack("Prod/Web", "bad.json"), stack("Test/Web", "good.json"),
	))

	k.expectRun("deploy Dev/Api -e --yes --app @", command.ExitDone)
	k.write("jobs.json", good)
	k.expectRun("deploy Dev/Jobs --yes --app @", command.ExitDone)
	k.write("jobs.json", bad)
	k.expectRun("deploy Dev/Jobs --yes --app @", command.ExitFailed)
	for _, path := range []string{"Dev/Data", "Dev/Web", "Prod/Web"} {
		k.expectRun("deploy "+path+" -e --no-rollback --yes --app @", command.ExitFailed)
	}
	return k
}

// listedRuns returns the rows of `runs list`, each as its command and its stacks.
func (k deployedProject) listedRuns(arguments string) (rows []string) {
	k.Helper()
	text := k.expectRun("runs list --json "+arguments, command.ExitDone)
	var entries []views.RunEntry
	if err := json.NewDecoder(strings.NewReader(text)).Decode(&entries); err != nil {
		k.Fatalf("runs list %s: %v:\n%s", arguments, err, text)
	}

	for _, e := range entries {
		rows = append(rows, string(e.Command)+" "+strings.Join(e.Stacks, ","))
	}
	return rows
}

func TestRollbackSelectsTheStacksOfAStageOrAGlob(t *testing.T) {
	inEachMode(t, newFailedStage(t), func(k deployedProject) {
		for _, dev := range []string{"Dev", "Dev/*", "Dev-*", "123456789012/Dev/*", "Dev Dev-Web"} {
			k.expectWithout("rollback --dry-run --app @ "+dev, "Prod", "Stack Dev-Data", "Stack Dev-Web", "not deployed: Dev-New", "4 to delete")
		}
		k.expectRun("rollback Test --app @", command.ExitFailed, "none of the selected stacks is deployed")
		k.expectRun("rollback Nowhere/* --app @", command.ExitFailed, `no stack matches "Nowhere/*"`)
	})
}

func TestWithoutAnAppAGlobMatchesTheNamesOfDeployedStacks(t *testing.T) {
	inEachMode(t, newFailedStage(t), func(k deployedProject) {
		k.expectWithout("rollback Dev-* --dry-run", "Prod", "Stack Dev-Data", "Stack Dev-Web", "4 to delete")
		for _, line := range []string{"rollback Dev", "rollback Dev/*", "runs list Dev/*", "runs list --stack Dev"} {
			k.expectRun(line, command.ExitFailed, "there is no app", "write 'Dev-*', which selects Dev-Api, Dev-Data, Dev-Jobs, Dev-Web")
		}
		k.expectRun("runs list Dev", command.ExitDone, "Dev may be a Stage", "write 'Dev-*'")
		k.expectRun("rollback Nowhere-*", command.ExitFailed, `no stack matches "Nowhere-*"`)
		k.expectRun("rollback Dev/Web --dry-run", command.ExitDone, "Stack Dev-Web")
	})
}

// submissionSpy records the stacks of the last request.
type submissionSpy struct {
	plane.Plane
	stacks *[]*assembly.Stack
}

func (p submissionSpy) Submit(ctx context.Context, asm *assembly.Assembly, stacks []*assembly.Stack, sub run.Submission) (string, error) {
	*p.stacks = stacks
	return p.Plane.Submit(ctx, asm, stacks, sub)
}

func TestTheRollbackOfAStageRevertsConsumersFirst(t *testing.T) {
	k := newFailedStage(t)
	var submitted []*assembly.Stack
	k.open = func(ctx context.Context, g command.GlobalFlags) (plane.Plane, error) {
		p, err := command.OpenPlane(ctx, g)
		return submissionSpy{p, &submitted}, err
	}

	text := k.expectRun("rollback Dev --yes --app @", command.ExitDone)

	dependencies := map[string]string{}
	for _, s := range submitted {
		dependencies[s.Name] = strings.Join(s.DependsOn, ",")
	}
	if len(dependencies) != 2 {
		t.Errorf("the rollback has the stacks %v, want only Dev-Data and Dev-Web:\n%s", dependencies, text)
	}
	if dependencies["Dev-Web"] != "Dev-Data" {
		t.Errorf("Dev-Web depends on %q, want Dev-Data", dependencies["Dev-Web"])
	}

	runs := map[string]runlog.Header{}
	k.withDirectAccess(func(p *local.Plane, _ *state.Record) error {
		all, err := p.Log().ListRuns(k.Context(), runlog.Filter{})
		for _, h := range all {
			if h.Command == runlog.CommandRollback {
				runs[h.Stack.Name] = h
			}
		}
		return err
	})
	if runs["Dev-Data"].StartedAt.Before(runs["Dev-Web"].FinishedAt) {
		t.Errorf("the rollback of Dev-Data has begun before that of Dev-Web has ended:\n%s", text)
	}

	k.expectRun("rollback Dev --yes --app @", command.ExitDone, "nothing to roll back in Dev: the last deploy of each stack")
	k.expectRun("rollback Prod --dry-run --app @", command.ExitDone, "2 to delete")
}

func TestAControlPlaneRollsBackAStageWhoseOtherStacksHaveNoChanges(t *testing.T) {
	k := newFailedStage(t)
	k.expectRun("rollback Dev-Data --yes", command.ExitDone) // This leaves the stack without state, but with runs.
	k.open = func(ctx context.Context, g command.GlobalFlags) (plane.Plane, error) {
		p, err := command.OpenPlane(ctx, g)
		return asControlPlane{p}, err
	}

	k.expectRun("rollback Dev --yes --app @", command.ExitDone, "2 deleted")

	k.open = command.OpenPlane
	k.expectWithout("state list", "Dev-Data", "Dev-Api", "Dev-Jobs")
	k.expectRun("rollback Dev --app @", command.ExitDone, "nothing to roll back")
}

func TestRunsListSelectsTheStacksOfAStageOrAGlob(t *testing.T) {
	want := []string{"deploy Dev-Web", "deploy Dev-Data", "deploy Dev-Jobs", "deploy Dev-Jobs", "deploy Dev-Api"}
	k := newFailedStage(t)
	inEachMode(t, k, func(k deployedProject) {
		for _, arguments := range []string{"Dev --app @", "Dev/* --app @", "--stack Dev --app @", "--stack Dev/* --app @", "Dev-*"} {
			if got := k.listedRuns(arguments); !slices.Equal(got, want) {
				k.Errorf("runs list %s has %q, want %q", arguments, got, want)
			}
		}
		k.expectWithout("runs list Topic --stack Dev --app @", "Prod", "Dev-Web", "Dev-Api")
		k.expectRun("runs list Dev --limit 2 --app @", command.ExitDone, "Older runs are left out")
		k.expectRun("runs list Nowhere/* --app @", command.ExitFailed, `no stack matches "Nowhere/*"`)
		k.expectRun("runs list Api/{id} --app @", command.ExitDone, "No run has changed a resource")
	})

	if got := k.listedRuns("Dev --since 1d --app @"); !slices.Equal(got, want) {
		t.Errorf("the audit trail has %q, want %q", got, want)
	}
	if got := k.listedRuns("--stack Dev --since 1d --limit 2 --app @"); !slices.Equal(got, want[:2]) {
		t.Errorf("with a limit, the audit trail has %q, want %q", got, want[:2])
	}
}
