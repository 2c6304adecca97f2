package e2e

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/cli/internal/suggest"
	"github.com/slipway-cdk/slipway/internal/testsupport/clitest"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func onGitHub(t *testing.T) {
	t.Setenv("GITHUB_ACTIONS", "true")
	t.Setenv("GITHUB_STEP_SUMMARY", "summary.md")
}

func TestAFailedDeployIsReportedInEveryWay(t *testing.T) {
	onGitHub(t)
	p := newProject(t)
	p.Write("line.template.json", failingLine)
	out, errs := p.Piped(command.ExitFailed, "deploy --yes --app app --junit out/junit.xml --trace trace.json --gitlab-report plan.json")
	log, annotation, _ := strings.Cut(errs.Text, "\n::error ")
	clitest.Output(t, out.Text+log).Has("## [error]x").Lacks("##[")
	clitest.Output(t, annotation).Has("line/Twin::create <b>Twin ##[error]x failed%0A").Lacks("\n::")
	p.File("summary.md").Has("slipway deploy: FAILED", "&lt;b&gt;Twin").Lacks("<b>")
	p.File("out/junit.xml").Has(`name="create &lt;b&gt;Twin ##[error]x"`, "<failure", `<skipped message="it depends on &lt;b&gt;Twin`, "delete First (rollback)")
	p.File("plan.json").Has(`"create": 4`)
	p.File("trace.json").Has(`"name":"deploy line"`, `"error.type"`)

	got := make(chan []byte, 1)
	collector := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		got <- body
		w.WriteHeader(http.StatusServiceUnavailable)
	}))
	defer collector.Close()
	t.Setenv("SLIPWAY_GITHUB", "0")
	_, errs = p.Piped(command.ExitFailed, "runs watch line --trace "+collector.URL)
	errs.Has("status 503").Lacks("::error")
	if t.Failed() {
		return
	}
	clitest.Output(t, string(<-got)).Has(regexp.MustCompile(`"traceId":"\w+"`).FindString(p.File("trace.json").Text), "create First")
	_, errs = newProject(t).Piped(command.ExitDone, "deploy --yes --app app --trace "+collector.URL)
	errs.Has("Warning: the trace could not be sent")
}

func TestReportsOmitSecretsAndIncludeErrors(t *testing.T) {
	onGitHub(t)
	p := withPassword(t)
	const deploy = "deploy --yes --app app --junit junit.xml --trace trace.json --gitlab-report plan.json"
	p.Piped(command.ExitDone, deploy+" --parameters Password=new-hunter2")
	for _, name := range []string{"summary.md", "junit.xml", "trace.json"} {
		p.File(name).Has("update").Lacks("hunter2")
	}
	p.Write("line.template.json", `{"Resources": {"Q": {"Type": "AWS::SQS::Queue", "Properties": {"Nmae": 1}}}}`)
	_, errs := p.Piped(command.ExitFailed, deploy)
	errs.Has("\n::error title=slipway deploy%3A line/Q")
	p.File("junit.xml").Has(`errors="1"`, "Nmae")
	p.File("summary.md").Has("SUCCEEDED", "FAILED", "Nmae")
	p.File("plan.json").Lacks("create")
}

func TestTheSummaryOfARolloutIsHeadedByItsStatus(t *testing.T) {
	onGitHub(t)
	p := newProject(t)
	p.Write("flow.json", `{"steps": [{"type": "approval"}, {"type": "deploy", "environment": "prod"}]}`)
	p.Write("places.json", `{"prod": {"account": "123456789012", "region": "us-east-1"}}`)
	out, _ := p.Piped(command.ExitDone, "rollout run app/flow.json --environments app/places.json --app app --until-approval")
	id := regexp.MustCompile(`\d{18}`).FindString(out.Text)

	p.Piped(command.ExitDone, "runs watch --until-approval --json "+id)

	p.File("summary.md").Has("### slipway runs watch: NEEDS APPROVAL\n", "slipway runs show "+id).Lacks("no changes")
}

func TestTheSummaryOfARollbackWithNothingToDoCountsNoPlan(t *testing.T) {
	onGitHub(t)
	p := newProject(t)

	p.Piped(command.ExitDone, "rollback --yes")

	p.File("summary.md").Has("### slipway rollback\n").Lacks("no changes")
}

func pipelineExample(t *testing.T, name string) []byte {
	return []byte(projectIn(t, "../../examples/pipelines").File(name).Text)
}

// runner returns a test project, and a function that runs a CI job's script in that project. In the script, the slipway command uses the
// sandbox, and npm is a stub that installs that command.
func runner(t *testing.T) (p project, script func(lines ...string)) {
	p, bin := newProject(t), t.TempDir()
	exe, _ := os.Executable()
	install := "mkdir -p node_modules/.bin && ln -sf " + suggest.ForShell(filepath.Join(bin, "slipway")) + " node_modules/.bin"
	for name, text := range map[string]string{"slipway": "exec " + suggest.ForShell(exe) + ` "$@"`, "npm": install} {
		if err := os.WriteFile(filepath.Join(bin, name), []byte("#!/bin/sh\n"+text), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	return p, func(lines ...string) {
		cmd := exec.Command("sh", "-ec", strings.Join(lines, "\n"))
		cmd.Dir = p.Dir
		cmd.Env = append(os.Environ(), clitest.ProcessVariable+"=1", "SLIPWAY_LOCAL=1", "SLIPWAY_APP=app", "HOME="+p.Dir, "TMPDIR="+p.Dir, "PATH="+bin+":"+os.Getenv("PATH"),
			"CI_PROJECT_DIR="+p.Dir)
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("the script %q failed: %v\n%s", lines, err, out)
		}
	}
}

func TestTheExampleForGitHubComparesAndDeploys(t *testing.T) {
	var workflow struct {
		Jobs map[string]struct {
			Steps []struct {
				Run  string
				With struct{ Path string }
			}
		}
	}
	if err := yaml.Unmarshal(pipelineExample(t, "github.yml"), &workflow); err != nil {
		t.Fatal(err)
	}
	onGitHub(t)
	p, script := runner(t)
	steps := append(workflow.Jobs["diff"].Steps, workflow.Jobs["deploy"].Steps...)
	for _, step := range steps {
		script(step.Run)
	}
	p.File("summary.md").Has("slipway diff: 3 to create", "slipway deploy: SUCCEEDED")
	p.File(steps[len(steps)-1].With.Path + "/junit.xml").Has("create C")
}

func TestTheExampleForGitLabComparesAndDeploys(t *testing.T) {
	var jobs map[string]struct {
		Before    []string `yaml:"before_script"`
		Script    []string
		Artifacts struct{ Reports map[string]string }
	}
	if err := yaml.Unmarshal(pipelineExample(t, "gitlab.yml"), &jobs); err != nil {
		t.Fatal(err)
	}
	t.Setenv("ID_TOKEN", "a.b.c")
	p, script := runner(t)
	for _, name := range []string{"diff", "deploy"} {
		script(slices.Concat(jobs[name].Before, jobs[name].Script, []string{`grep -x a.b.c "$AWS_WEB_IDENTITY_TOKEN_FILE"`})...)
	}
	p.File(jobs["diff"].Artifacts.Reports["terraform"]).Has(`"create": 3`)
	p.File(jobs["deploy"].Artifacts.Reports["junit"]).Has("create C").Lacks("<failure")
}

func TestTheExampleRolesTrustOneRepository(t *testing.T) {
	p := newProject(t)
	p.Write("roles.yaml", string(pipelineExample(t, "roles.yaml")))
	p.Write("manifest.json", strings.ReplaceAll(p.File("app/manifest.json").Text, "line.template.json", "roles.yaml"))
	for issuer, subjects := range map[string]map[string]string{
		"token.actions.githubusercontent.com": {
			"repo:acme/web:pull_request": "Plan", "repo:acme/web:environment:production": "Deploy",
			"repo:acme/web:ref:refs/heads/topic": "", "repo:acme/web2:pull_request": "",
		},
		"gitlab.com": {
			"project_path:acme/web:ref_type:branch:ref:main": "Plan Deploy", "project_path:acme/web:ref_type:branch:ref:main2": "Plan",
			"project_path:acme/web:ref_type:tag:ref:main": "", "project_path:acme/web2:ref_type:branch:ref:main": "",
		},
	} {
		p.Piped(command.ExitDone, "deploy --yes --app app --parameters Repository=acme/web --parameters CallerPolicyArn=arn:aws:iam::aws:policy/AWSDenyAll --parameters Issuer="+issuer)
		var record struct {
			Resources map[string]struct{ Properties map[string]json.RawMessage }
		}
		p.Slipway(&record, "state", "show", "line")
		for _, role := range []string{"Plan", "Deploy"} {
			// A trust policy has no Resource element. Add "Resource": "*", so that the test can evaluate it like any other IAM policy.
			trust, err := iampolicy.Parse(bytes.ReplaceAll(record.Resources[role+"Role"].Properties["AssumeRolePolicyDocument"], []byte(`"Effect"`), []byte(`"Resource": "*", "Effect"`)))
			if err != nil {
				t.Fatal(err)
			}
			for subject, roles := range subjects {
				for audience, ours := range map[string]bool{"sts.amazonaws.com": true, "another": false} {
					claims := map[string][]string{issuer + ":sub": {subject}, issuer + ":aud": {audience}}
					d, err := iampolicy.Evaluate(iampolicy.Call{Action: "sts:AssumeRoleWithWebIdentity", Resource: role, Context: claims}, trust)
					if err != nil || d.Allowed != (ours && strings.Contains(roles, role)) {
						t.Errorf("%s for %s gets the role %s: %t, %v", subject, audience, role, d.Allowed, err)
					}
				}
			}
		}
	}
}

func TestTheExamplePolicyLetsOnlyOneRoleDeploy(t *testing.T) {
	policy, err := admission.ParsePolicy(pipelineExample(t, "policy.json"))
	if err != nil {
		t.Fatal(err)
	}
	stack := addrs.StackRef{Account: "111122223333", Name: "web-prod"}
	for who, allowed := range map[string]string{"AROAEXAMPLEPLAN:job": "plan", "AROAEXAMPLEDEPLOY:job": "plan deploy cancel"} {
		for _, command := range []runlog.Command{"plan", "deploy", "cancel", "destroy"} {
			_, refusal := policy.Decide(admission.Ask{Who: admission.Who{Principal: who}, Command: command, Of: runlog.CommandDeploy, Stack: stack, Own: stack.Account})
			if (refusal == nil) != strings.Contains(allowed, string(command)) {
				t.Errorf("%s, %s: got error %v, want only %q to be allowed", who, command, refusal, allowed)
			}
		}
	}
}
