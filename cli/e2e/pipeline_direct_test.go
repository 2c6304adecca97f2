package e2e

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/internal/testsupport/clitest"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
)

// directWorkflow reads a GitHub workflow of examples/pipelines/direct, and returns the commands of each job that run npm or Slipway.
func directWorkflow(t *testing.T, name string) map[string][]string {
	t.Helper()
	var workflow struct {
		Env  map[string]string
		Jobs map[string]struct{ Steps []struct{ Run string } }
	}
	if err := yaml.Unmarshal(pipelineExample(t, "direct/"+name), &workflow); err != nil {
		t.Fatal(err)
	}
	if got := workflow.Env["SLIPWAY_DIRECT"]; got != "1" {
		t.Errorf("%s sets SLIPWAY_DIRECT to %q, want 1", name, got)
	}
	commands := map[string][]string{}
	for name, job := range workflow.Jobs {
		for _, step := range job.Steps {
			if step.Run == "npm ci" || strings.Contains(step.Run, ".bin/slipway") {
				commands[name] = append(commands[name], step.Run)
			}
		}
	}
	return commands
}

func TestTheExampleForGitHubDeploysDirectly(t *testing.T) {
	jobs := directWorkflow(t, "github.yml")
	p, script := runner(t)
	script(jobs["deploy"]...)
	p.File("reports/junit.xml").Has("create C").Lacks("<failure")
}

func TestTheExampleForGitHubDeploysAndDestroysAPreviewDirectly(t *testing.T) {
	jobs := directWorkflow(t, "github-preview.yml")
	if len(jobs["preview"]) != 3 || len(jobs["expire"]) != 2 {
		t.Fatalf("the jobs run %q, want an installation with a deploy and a destroy, and one with gc", jobs)
	}
	t.Setenv("PREVIEW", "web-pr-12")
	p, script := runner(t)
	script(jobs["preview"][:2]...)
	p.File("comment.md").Has("<!-- slipway -->", "web-pr-12")
	script(jobs["expire"]...)
	out, _ := p.Piped(command.ExitDone, "gc --previews")
	out.Has("web-pr-12")
	script(jobs["preview"][2])
	out, _ = p.Piped(command.ExitDone, "gc --previews")
	out.Lacks("web-pr-12")
}

func TestTheExampleForGitLabDeploysDirectly(t *testing.T) {
	var pipeline struct {
		Deploy struct {
			Variables map[string]string
			Before    []string `yaml:"before_script"`
			Script    []string
			Artifacts struct{ Reports map[string]string }
		}
	}
	if err := yaml.Unmarshal(pipelineExample(t, "direct/gitlab.yml"), &pipeline); err != nil {
		t.Fatal(err)
	}
	job := pipeline.Deploy
	if got := job.Variables["SLIPWAY_DIRECT"]; got != "1" {
		t.Errorf("SLIPWAY_DIRECT is %q, want 1", got)
	}
	t.Setenv("ID_TOKEN", "a.b.c")
	p, script := runner(t)
	script(slices.Concat(job.Before, job.Script, []string{`grep -x a.b.c "$AWS_WEB_IDENTITY_TOKEN_FILE"`})...)
	p.File(job.Artifacts.Reports["junit"]).Has("create C").Lacks("<failure")
}

func TestTheExampleRoleForDirectTrustsItsSubjectsAndReachesSlipwaysStorage(t *testing.T) {
	p := newProject(t)
	p.Write("role.yaml", string(pipelineExample(t, "direct/role.yaml")))
	p.Write("manifest.json", strings.ReplaceAll(p.File("app/manifest.json").Text, "line.template.json", "role.yaml"))
	var state struct {
		Resources map[string]struct {
			Properties struct {
				AssumeRolePolicyDocument json.RawMessage
				Policies                 []struct{ PolicyDocument json.RawMessage }
			}
		}
	}
	allows := func(document []byte, call iampolicy.Call) bool {
		policy, err := iampolicy.Parse(document)
		if err != nil {
			t.Fatal(err)
		}
		decision, err := iampolicy.Evaluate(call, policy)
		if err != nil {
			t.Fatal(err)
		}
		return decision.Allowed
	}
	for _, issuer := range []string{"token.actions.githubusercontent.com", "gitlab.com"} {
		p.Piped(command.ExitDone, "deploy --yes --app app --parameters Subject=one,two --parameters PolicyArn=arn:aws:iam::aws:policy/AWSDenyAll --parameters Issuer="+issuer)
		p.Slipway(&state, "state", "show", "line")
		// A trust policy has no Resource element, which the evaluation needs.
		trust := bytes.ReplaceAll(state.Resources["Role"].Properties.AssumeRolePolicyDocument, []byte(`"Effect"`), []byte(`"Resource": "*", "Effect"`))
		for token, want := range map[[2]string]bool{
			{"one", "sts.amazonaws.com"}: true, {"two", "sts.amazonaws.com"}: true, {"one2", "sts.amazonaws.com"}: false, {"one", "another"}: false,
		} {
			claims := map[string][]string{issuer + ":sub": {token[0]}, issuer + ":aud": {token[1]}}
			if got := allows(trust, iampolicy.Call{Action: "sts:AssumeRoleWithWebIdentity", Resource: "Role", Context: claims}); got != want {
				t.Errorf("%s with the subject and audience %q is trusted: %t, want %t", issuer, token, got, want)
			}
		}
	}
	const bucket = "arn:aws:s3:::cdkd-state-123456789012"
	for call, want := range map[string]bool{
		"s3:ListBucket " + bucket:                               true,
		"s3:PutObject " + bucket + "/cdkd/web/state.json":       true,
		"s3:DeleteObject " + bucket + "/slipway/log/processes/": true,
		"s3:DeleteObjectVersion " + bucket + "/cdkd/web/state":  false,
		"s3:PutBucketPolicy " + bucket:                          false,

		"s3:PutObject arn:aws:s3:::cdkd-assets-123456789012-eu-west-1/code.zip":                                   true,
		"ecr:PutImage arn:aws:ecr:eu-west-1:123456789012:repository/cdkd-container-assets-123456789012-eu-west-1": true,
		"ssm:PutParameter arn:aws:ssm:eu-west-1:123456789012:parameter/slipway/direct/cdkd-state-123456789012":    true,
	} {
		action, resource, _ := strings.Cut(call, " ")
		request := iampolicy.Call{Action: action, Resource: resource, Context: map[string][]string{"aws:ResourceAccount": {"123456789012"}}}
		if got := allows(state.Resources["Role"].Properties.Policies[0].PolicyDocument, request); got != want {
			t.Errorf("%s is allowed: %t, want %t", call, got, want)
		}
	}
}

func TestTheExampleForGitHubComparesPullRequestsDirectly(t *testing.T) {
	jobs := directWorkflow(t, "github-diff.yml")
	p, script := runner(t)
	script(jobs["diff"]...)
	p.File("comment.md").Has("<!-- slipway -->", "slipway diff: 3 to create")
}

func TestTheExamplePipelinesSessionOutlastsTheWaitForAService(t *testing.T) {
	const fourHours = ": 14400\n"

	clitest.Output(t, string(pipelineExample(t, "direct/role.yaml"))).Has("MaxSessionDuration" + fourHours)
	clitest.Output(t, string(pipelineExample(t, "direct/github.yml"))).Has("role-duration-seconds" + fourHours)
}
