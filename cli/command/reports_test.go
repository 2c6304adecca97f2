package command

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

	"github.com/slipway-cdk/slipway/cli/internal/suggest"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// file returns the content of a file in the project.
func (p project) file(name string) printed {
	p.Helper()
	body, err := os.ReadFile(filepath.Join(p.dir, name))
	if err != nil {
		p.Fatal(err)
	}
	return printed{p, string(body)}
}

func onGitHub(t *testing.T) {
	t.Setenv("GITHUB_ACTIONS", "true")
	t.Setenv("GITHUB_STEP_SUMMARY", "summary.md")
}

func TestAFailedDeployIsReportedInEveryWay(t *testing.T) {
	onGitHub(t)
	p := newProject(t)
	p.write("line.template.json", failingLine)
	out, errs := p.piped(exitFailed, "deploy --yes --app app --junit out/junit.xml --trace trace.json --gitlab-report plan.json")
	log, annotation, _ := strings.Cut(errs.text, "\n::error ")
	printed{t, out.text + log}.has("## [error]x").lacks("##[")
	printed{t, annotation}.has("line/Twin::create <b>Twin ##[error]x failed%0A").lacks("\n::")
	p.file("summary.md").has("slipway deploy: FAILED", "&lt;b&gt;Twin").lacks("<b>")
	p.file("out/junit.xml").has(`name="create &lt;b&gt;Twin ##[error]x"`, "<failure", `<skipped message="it depends on &lt;b&gt;Twin`, "delete First (rollback)")
	p.file("plan.json").has(`"create": 4`)
	p.file("trace.json").has(`"name":"deploy line"`, `"error.type"`)

	got := make(chan []byte, 1)
	collector := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		got <- body
		w.WriteHeader(http.StatusServiceUnavailable)
	}))
	defer collector.Close()
	t.Setenv("SLIPWAY_GITHUB", "0")
	_, errs = p.piped(exitFailed, "runs watch line --trace "+collector.URL)
	errs.has("status 503").lacks("::error")
	if t.Failed() {
		return
	}
	printed{t, string(<-got)}.has(regexp.MustCompile(`"traceId":"\w+"`).FindString(p.file("trace.json").text), "create First")
	_, errs = newProject(t).piped(exitDone, "deploy --yes --app app --trace "+collector.URL)
	errs.has("Warning: the trace could not be sent")
}

func TestReportsOmitSecretsAndIncludeErrors(t *testing.T) {
	onGitHub(t)
	p := withPassword(t)
	const deploy = "deploy --yes --app app --junit junit.xml --trace trace.json --gitlab-report plan.json"
	p.piped(exitDone, deploy+" --parameters Password=new-hunter2")
	for _, name := range []string{"summary.md", "junit.xml", "trace.json"} {
		p.file(name).has("update").lacks("hunter2")
	}
	p.write("line.template.json", `{"Resources": {"Q": {"Type": "AWS::SQS::Queue", "Properties": {"Nmae": 1}}}}`)
	_, errs := p.piped(exitFailed, deploy)
	errs.has("\n::error title=slipway deploy%3A line/Q")
	p.file("junit.xml").has(`errors="1"`, "Nmae")
	p.file("summary.md").has("SUCCEEDED", "FAILED", "Nmae")
	p.file("plan.json").lacks("create")
}

func TestTheSummaryOfARolloutIsHeadedByItsStatus(t *testing.T) {
	onGitHub(t)
	p := newProject(t)
	p.write("flow.json", `{"steps": [{"type": "approval"}, {"type": "deploy", "environment": "prod"}]}`)
	p.write("places.json", `{"prod": {"account": "123456789012", "region": "us-east-1"}}`)
	out, _ := p.piped(exitDone, "rollout run app/flow.json --environments app/places.json --app app --until-approval")
	id := regexp.MustCompile(`\d{18}`).FindString(out.text)

	p.piped(exitDone, "runs watch --until-approval --json "+id)

	p.file("summary.md").has("### slipway runs watch: WAITING\n", "slipway runs show "+id).lacks("no changes")
}

func TestTheSummaryOfARollbackWithNothingToDoCountsNoPlan(t *testing.T) {
	onGitHub(t)
	p := newProject(t)

	p.piped(exitDone, "rollback --yes")

	p.file("summary.md").has("### slipway rollback\n").lacks("no changes")
}

func TestAnInvalidReportIsRejectedBeforeAnyWork(t *testing.T) {
	t.Chdir(t.TempDir())
	for flags, want := range map[string]string{
		"--junit .":                 "can't be written",
		"--junit a --trace a":       "can't both be a",
		"--trace grpc://":           "not an http:// or https:// URL",
		"--junit a --detach":        "Leave out --detach",
		"--gitlab-report a --watch": "Leave out --watch",
	} {
		s := &session{plane: onePlan(create)}
		if code := s.run(t.Context(), "", strings.Fields("deploy --yes "+flags)...); code != exitFailed || len(s.plane.submitted) > 0 || !strings.Contains(s.errs.String(), want) {
			t.Errorf("%s: exit code %d:\n%s", flags, code, &s.errs)
		}
	}
}

func pipelineExample(t *testing.T, name string) []byte {
	return []byte(project{t, "../../examples/pipelines"}.file(name).text)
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
		cmd.Dir = p.dir
		cmd.Env = append(os.Environ(), processTest+"=1", "SLIPWAY_LOCAL=1", "SLIPWAY_APP=app", "HOME="+p.dir, "TMPDIR="+p.dir, "PATH="+bin+":"+os.Getenv("PATH"),
			"CI_PROJECT_DIR="+p.dir, "LEVEL=stateful", "APPROVAL_LEVEL=stateful")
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
	p.file("summary.md").has("slipway diff: 3 to create", "slipway deploy: SUCCEEDED")
	p.file(steps[len(steps)-1].With.Path + "/junit.xml").has("create C")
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
	p.file(jobs["diff"].Artifacts.Reports["terraform"]).has(`"create": 3`)
	p.file(jobs["deploy"].Artifacts.Reports["junit"]).has("create C").lacks("<failure")
}

func TestTheExampleRolesTrustOneRepository(t *testing.T) {
	p := newProject(t)
	p.write("roles.yaml", string(pipelineExample(t, "roles.yaml")))
	p.write("manifest.json", strings.ReplaceAll(p.file("app/manifest.json").text, "line.template.json", "roles.yaml"))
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
		p.piped(exitDone, "deploy --yes --app app --parameters Repository=acme/web --parameters CallerPolicyArn=arn:aws:iam::aws:policy/AWSDenyAll --parameters Issuer="+issuer)
		var record struct {
			Resources map[string]struct{ Properties map[string]json.RawMessage }
		}
		p.slipway(&record, "state", "show", "line")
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
