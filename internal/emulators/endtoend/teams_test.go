//go:build emulators

package endtoend

import (
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/ssm"
	"go.yaml.in/yaml/v4"

	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/internal/testsupport/shapes"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	store "github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
)

// teamsGuides lists the guide that applies the file of examples/teams, and then those that continue with its control plane.
var teamsGuides = []string{
	"docs/control-plane/teams.md", "docs/control-plane/callers.md", "docs/control-plane/access.md",
	"docs/control-plane/approvals.md", "docs/control-plane/inboxes.md",
}

// The unchanged file of examples/teams sets up three new accounts. The bridge enforces the IAM policies of the callers, the functions and
// the execution roles.
func TestCallersDoAWholeDaysWork(t *testing.T) {
	c := newCompany(t)
	c.Directives["job"] = c.actAsJob
	c.Directives["approve"] = func(string) { c.Run("slipway runs approve --yes --profile slipway-approvers " + c.onlyWaitingRun()) }

	c.Follow(c.page(teamsGuides[0]))
	c.repeatsTheSetup()
	c.standInForGitHub()
	for _, page := range teamsGuides[1:] {
		c.Follow(c.page(page))
	}
	c.confinesAPullRequest()
	c.deploysTheNewestOfThreeMerges()
	c.workday()

	c.replacesTheTeams()
	c.migratesAStage()
	c.findsStacksAndRuns()
	c.addsTheRolloutWorkflow()
	c.approvesTheNewerOfTwoMerges()
	if !sample.Partial(t) {
		c.approvesNothingElseInGitHub()
		c.revertsWithAnApproval()
		c.deploysInAnEmergency()
	}
}

// company is the set-up of examples/teams, and its administrator.
type company struct{ *reader }

func newCompany(t *testing.T) *company {
	skipWithoutFunctions(t)
	c := &company{newReader(t)}
	c.must(os.CopyFS(filepath.Join(c.Dir, "slipway/examples/teams"), os.DirFS(filepath.Join(testfiles.Root(t), "examples/teams"))))
	file := filepath.Join(c.Dir, "slipway/examples/teams/teams.yaml")
	c.write(file, strings.NewReplacer("111122223333", c.own, "777788889999", c.dev, "444455556666", c.prod).Replace(c.read(file)))
	return c
}

func (c *company) roleARN(name string) string { return "arn:aws:iam::" + c.own + ":role/" + name }

// repeatsTheSetup checks that a second run keeps the admission policy, and so the roles' IDs and the external IDs.
func (c *company) repeatsTheSetup() {
	c.Run("slipway policy show > before.json")
	if ids := externalID.FindAllString(c.read(filepath.Join(c.Dir, "before.json")), -1); len(slices.Compact(slices.Sorted(slices.Values(ids)))) != 2 {
		c.t.Errorf("the policy has the external IDs %q, want one for each account", ids)
	}
	c.Run("slipway setup teams.yaml --json 2>/dev/null")
	c.must(shapes.CheckPrinted("setup", []byte(c.Output)))
	c.printed(`"applied": false`, "the control plane can assume arn:aws:iam::"+c.dev, "the control plane can assume arn:aws:iam::"+c.prod)
	c.Run("slipway policy show | cmp - before.json")
	c.Run(`slipway doctor --json | jq -e '.checks | map(select(.name | startswith("account"))) | length == 4 and all(.verdict == "ok")'`)
	c.says(0, "slipway doctor --profile slipway-web-team", "the control plane can assume arn:aws:iam::"+c.prod)

	roles, err := iam.NewFromConfig(c.config()).ListRoles(c.t.Context(), &iam.ListRolesInput{})
	c.must(err)
	for _, role := range roles.Roles {
		if strings.HasPrefix(*role.RoleName, "slipway-execution") {
			c.t.Errorf("the control plane's account has the execution role %s", *role.RoleName)
		}
	}
}

// standInForGitHub prepares the roles of the jobs, and the program that npm ci would install.
func (c *company) standInForGitHub() {
	c.standInForSubjects(map[string]string{
		"web-diff": "web:pull_request", "web-preview": "web:pull_request",
		"web-deploy": "web:ref:refs/heads/main", "orders-deploy": "orders:ref:refs/heads/main",
	})
	c.must(os.MkdirAll(filepath.Join(c.Dir, "node_modules/.bin"), 0o700))
	c.must(os.Symlink(requireEnv(c.t, programVariable), filepath.Join(c.Dir, "node_modules/.bin/slipway")))
}

// standInForSubjects checks which subject each role trusts. It then lets the administrator assume the roles, because the emulator has no
// OIDC tokens.
func (c *company) standInForSubjects(subjects map[string]string) {
	roles := iam.NewFromConfig(c.config())
	trustOf := func(name string) string {
		out, err := roles.GetRole(c.t.Context(), &iam.GetRoleInput{RoleName: &name})
		c.must(err)
		return succeeds(url.QueryUnescape(aws.ToString(out.Role.AssumeRolePolicyDocument)))(c.t)
	}
	for name, subject := range subjects {
		if trust := trustOf(name); !strings.Contains(trust, `"repo:_acme/`+subject+`"`) {
			c.t.Errorf("%s does not trust the subject %s: %s", name, subject, trust)
		}
		c.must(errorOf(roles.UpdateAssumeRolePolicy(c.t.Context(), &iam.UpdateAssumeRolePolicyInput{RoleName: &name, PolicyDocument: new(trustOf("platform-team"))})))
	}
}

// actAsJob runs the next commands under a job's role. "none" returns to the administrator.
func (c *company) actAsJob(role string) {
	c.Env = c.administrator
	if role != "none" {
		c.Save("job.config", "[profile job]\nsource_profile = control\nrole_session_name = main\nrole_arn = "+c.roleARN(role)+"\n")
		c.Env = slices.Concat(c.administrator, []string{"AWS_CONFIG_FILE=" + filepath.Join(c.Dir, "job.config"), "AWS_PROFILE=job"})
	}
}

// githubWorkflow has the parts of a workflow that the test follows.
type githubWorkflow struct {
	Env  map[string]string
	Jobs map[string]struct {
		Steps []struct {
			Run  string
			With map[string]string
		}
	}
}

func (c *company) workflow(file string) (w githubWorkflow) {
	c.must(yaml.Unmarshal([]byte(c.page("examples/teams/"+file)), &w))
	return w
}

func (w githubWorkflow) variables() (list []string) {
	for key, value := range w.Env {
		list = append(list, key+"="+value)
	}
	return list
}

// runJob runs the Slipway commands of a job of the example's workflow, under the job's role. The app is one parameter with a value.
func (c *company) runJob(name, value string, variables ...string) {
	if !c.tryJob(name, value, variables...) {
		c.t.Fatalf("the job %s has failed:\n%s", name, c.Output)
	}
}

// tryJob is like runJob, and reports whether the job has passed. Its commit is the head of its branch, unless GITHUB_SHA is given.
func (c *company) tryJob(name, value string, variables ...string) bool {
	workflow := c.workflow("github.yml")
	c.Save("web-setting.yaml", `Resources: {Setting: {Type: "AWS::SSM::Parameter", Properties: {Name: /web/setting, Type: String, Value: `+value+`}}}`)
	variables = append(variables, workflow.variables()...)
	defer c.actAsJob("none")
	c.Install("gh", "sh", "-c", "echo head")
	c.Env = slices.Concat(c.Env, []string{"GITHUB_SHA=head"}, variables)
	for _, step := range workflow.Jobs[name].Steps {
		if _, suffix, assumes := strings.Cut(step.With["role-to-assume"], "${{ env.TEAM }}"); assumes {
			c.actAsJob(workflow.Env["TEAM"] + suffix)
			c.Env = slices.Concat(c.Env, variables, []string{"SLIPWAY_APP=web-setting.yaml"})
		}
		if step.Run != "" && step.Run != "npm ci" {
			c.Save("step.sh", step.Run)
			if c.Try("sh -e step.sh") != 0 {
				return false
			}
		}
	}
	return true
}

// confinesAPullRequest runs a pull request's jobs, and checks what its preview's role can't read.
func (c *company) confinesAPullRequest() {
	c.runJob("diff", "proposed")
	if !strings.Contains(c.Output, c.prod) || !strings.Contains(c.Output, "1 to create") {
		c.t.Errorf("the diff is not against production:\n%s", c.Output)
	}
	c.runJob("preview", "proposed", "NUMBER=7")
	if !strings.Contains(c.Output, "1 deleted") {
		c.t.Errorf("the preview was not deployed and destroyed:\n%s", c.Output)
	}

	ctx := c.t.Context()
	bucket := &store.Store{Client: store.NewClient(c.config(), guideRegion), Bucket: "cdkd-state-" + c.own, Owner: c.own}
	keys := []string{layout.PolicyKey}
	for _, object := range succeeds(bucket.List(ctx, "", objectstore.Bounds{}))(c.t) {
		if strings.Contains(object.Key, c.prod) && strings.HasSuffix(object.Key, "/state.json") {
			keys = append(keys, object.Key)
		}
	}
	if len(keys) == 1 {
		c.t.Fatal("production has no state")
	}
	preview := assuming(c.t, c.config(), c.roleARN("web-preview"))
	for _, key := range keys {
		get := &s3.GetObjectInput{Bucket: &bucket.Bucket, Key: &key}
		if _, err := store.NewClient(preview, guideRegion).GetObject(ctx, get); awscall.Code(err) != "AccessDenied" {
			c.t.Errorf("the preview's role reads %s: %v", key, err)
		}
	}
	// The preview's code can become an administrator of development, so nothing may trust that account.
	if out, err := store.NewClient(c.config(), guideRegion).GetBucketPolicy(ctx, &s3.GetBucketPolicyInput{Bucket: &bucket.Bucket}); err != nil || strings.Contains(*out.Policy, `"Allow"`) {
		c.t.Errorf("the state bucket's policy must only deny: %v", err)
	}
	inProduction := "arn:aws:iam::" + c.prod + ":role/"
	for _, role := range []string{c.roleARN("web-team"), c.roleARN("approvers"), inProduction + "slipway-execution-slipway", inProduction + descriptor.ReadOnlyRole} {
		for who, cfg := range map[string]aws.Config{"the preview's role": preview, "development": c.configOf(c.dev)} {
			if _, err := assuming(c.t, cfg, role).Credentials.Retrieve(ctx); awscall.Code(err) != "AccessDenied" {
				c.t.Errorf("%s assumes %s: %v", who, role, err)
			}
		}
	}
	c.actAsJob("web-preview")
	defer c.actAsJob("none")
	if c.Try("slipway state pull web-setting --account "+c.prod) == 0 || !strings.Contains(c.Output, "does not allow this") {
		c.t.Errorf("the control plane has not refused production's state:\n%s", c.Output)
	}
}

func (c *company) deploysTheNewestOfThreeMerges() {
	for _, commit := range []string{"first", "second", "third"} {
		c.runJob("deploy", commit, "GITHUB_OUTPUT=outputs")
	}
	if c.tryJob("deploy", "first", "GITHUB_OUTPUT=outputs", "GITHUB_SHA=first") {
		c.t.Error("the repeated job of an old commit has passed")
	}
	c.printed("Run workflow")

	runs := strings.Fields(strings.ReplaceAll(c.read(filepath.Join(c.Dir, "outputs")), "run=", ""))
	if waiting := c.onlyWaitingRun(); waiting != runs[2] {
		c.t.Fatalf("run %s waits, want the last of %q", waiting, runs)
	}
	const approve = "slipway runs approve --yes --profile slipway-approvers "
	if c.Try(approve+runs[1]) == 0 || !strings.Contains(c.Output, runs[2]) {
		c.t.Errorf("the approval of a superseded run must fail, and name its successor:\n%s", c.Output)
	}
	c.Run(approve + runs[2])
	for _, id := range runs {
		c.runJob("result", "none", "RUN="+id)
	}
	out, err := ssm.NewFromConfig(c.configOf(c.prod)).GetParameter(c.t.Context(), &ssm.GetParameterInput{Name: new("/web/setting")})
	c.must(err)
	if *out.Parameter.Value != "third" || out.Parameter.Version != 1 {
		c.t.Errorf("production has %q after %d writes, want only the third commit", *out.Parameter.Value, out.Parameter.Version)
	}
}

// onlyWaitingRun returns the ID of the run that needs an approval, once all other runs have ended.
func (c *company) onlyWaitingRun() string {
	c.reader.until(`slipway runs list --json --profile slipway-approvers 2>/dev/null |
		jq -er 'map(select(.result | not)) | if map(.waiting.for) == ["approval"] then .[0].runId else false end'`)
	return strings.TrimSpace(c.Output)
}
