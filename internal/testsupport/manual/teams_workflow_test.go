package manual

import (
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"
)

type teamWorkflow struct {
	On   map[string]any
	Env  map[string]string
	Jobs map[string]teamJob
}

type teamJob struct {
	If, Environment string
	Concurrency     any
	Env             map[string]string
	Steps           []struct {
		If, Uses, Run string
		With          map[string]string
	}
}

func readTeamWorkflow(t *testing.T, name string) (w teamWorkflow) {
	t.Helper()
	if err := yaml.Unmarshal([]byte(read(t, filepath.Join(root, "examples/teams", name))), &w); err != nil {
		t.Fatal(err)
	}
	return w
}

// The test on the emulator runs these jobs only from github.yml.
func TestBothWorkflowsOfATeamTreatAPullRequestAlike(t *testing.T) {
	plain := readTeamWorkflow(t, "github.yml")
	rollout := readTeamWorkflow(t, "github-rollout.yml")

	if !reflect.DeepEqual(rollout.On, plain.On) {
		t.Errorf("the triggers are %v, want %v", rollout.On, plain.On)
	}
	for name, want := range plain.Env {
		if got := rollout.Env[name]; got != want {
			t.Errorf("%s is %q, want %q", name, got, want)
		}
	}
	for _, name := range []string{"diff", "preview"} {
		if !reflect.DeepEqual(rollout.Jobs[name], plain.Jobs[name]) {
			t.Errorf("the job %s differs between the two workflows", name)
		}
	}
	if got, want := rollout.Jobs["submit"].If, plain.Jobs["deploy"].If; got != want {
		t.Errorf("the job submit has the condition %q, want %q", got, want)
	}
}

func TestTheJobsThatAReviewerTrustsDontGetTheApp(t *testing.T) {
	type access struct {
		role, environment string
		hasApp            bool
	}
	want := map[string]access{
		"diff":    {role: "diff", hasApp: true},
		"preview": {role: "preview", hasApp: true},
		"submit":  {role: "deploy", hasApp: true},
		"plan":    {role: "deploy"},
		"approve": {role: "approve", environment: "slipway-approval"},
		"result":  {role: "deploy"},
	}

	got := map[string]access{}
	for name, job := range readTeamWorkflow(t, "github-rollout.yml").Jobs {
		found := access{environment: job.Environment}
		for _, step := range job.Steps {
			if _, role, assumes := strings.Cut(step.With["role-to-assume"], "${{ env.TEAM }}-"); assumes {
				found.role += role
			}
			if strings.HasPrefix(step.Uses, "actions/checkout") && step.With["sparse-checkout"] != "/tools/slipway/" {
				found.hasApp = true
			}
		}
		got[name] = found
	}

	if !reflect.DeepEqual(got, want) {
		t.Errorf("the jobs have %+v, want %+v", got, want)
	}
}

func TestANewerApprovalCancelsOnlyTheOlderApproval(t *testing.T) {
	jobs := readTeamWorkflow(t, "github-rollout.yml").Jobs

	want := map[string]any{"group": "approve", "cancel-in-progress": true}
	if got := jobs["approve"].Concurrency; !reflect.DeepEqual(got, want) {
		t.Errorf("the job approve has the concurrency %v, want %v", got, want)
	}
	if got := jobs["submit"].Concurrency; got != "deploy" {
		t.Errorf("the job submit has the concurrency %v, want a group of its own", got)
	}
}
