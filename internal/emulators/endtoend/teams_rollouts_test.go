//go:build emulators

package endtoend

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
)

// This file continues the test of teams with the workflow that rolls out each merge. The team shop approves in GitHub.

const jobAddress = "https://github.com/_acme/shop/actions/runs/7/job/8"

// merge is one run of the workflow: the outputs of its first two jobs, and its summary.
type merge struct{ rollout, run, summary string }

// addsTheRolloutWorkflow follows the guide. The real packer packs a script in place of the program, which is quicker to unpack.
func (c *company) addsTheRolloutWorkflow() {
	for _, name := range []string{"flow.yaml", "environments.yaml"} {
		c.Save(name, c.page("examples/teams/"+name))
	}

	c.Install("gh", "sh", "-c", "echo head")
	c.Save("program", "#!/bin/sh\nexec '"+requireEnv(c.t, programVariable)+`' "$@"`)
	packer := filepath.Join(testfiles.Root(c.t), "cli/packaging/npm/pack.mjs")
	c.Run("npm_config_update_notifier=false node '" + packer + "' --version 1.0.0 --out tools/slipway linux_amd64=program")
}

// tryRolloutJob runs a job of the workflow under its role, and reports whether it has passed. A job with a sparse checkout gets a
// directory that has nothing else. The job's log is in c.Output, and its outputs and its summary are in files of those names.
func (c *company) tryRolloutJob(name string, variables ...string) bool {
	workflow := c.workflow("github-rollout.yml")
	c.Save("outputs", "")
	c.Save("summary", "")
	c.Save("log", "")
	variables = slices.Concat(workflow.variables(), []string{
		"APPROVE_IN_GITHUB=true", "GITHUB_ACTIONS=true", "GITHUB_SHA=head", "JOB=" + jobAddress,
		"GITHUB_OUTPUT=" + filepath.Join(c.Dir, "outputs"), "GITHUB_STEP_SUMMARY=" + filepath.Join(c.Dir, "summary"),
	}, variables)
	c.Env = slices.Concat(c.administrator, variables)
	defer c.actAsJob("none")

	dir := "."
	for _, step := range workflow.Jobs[name].Steps {
		if only := step.With["sparse-checkout"]; only != "" {
			dir = "sparse"
			c.Run("rm -rf sparse && mkdir -p sparse" + only + " && cp ." + only + "*.tgz sparse" + only)
		}
		if _, suffix, assumes := strings.Cut(step.With["role-to-assume"], "${{ env.TEAM }}"); assumes {
			c.actAsJob("shop" + suffix)
			c.Env = slices.Concat(c.Env, variables, []string{"SLIPWAY_APP=Prod-ShopSetting.yaml"})
		}
		if step.Run == "" || (step.Run == "npm ci" && dir == ".") {
			continue
		}

		c.Save("step.sh", step.Run)
		code := c.Try(`cd ` + dir + ` && bash --noprofile --norc -eo pipefail "$HOME/step.sh" >>"$HOME/log" 2>&1`)
		c.Output = c.read(filepath.Join(c.Dir, "log"))
		if code != 0 {
			return false
		}
	}
	return true
}

func (c *company) runRolloutJob(name string, variables ...string) {
	c.t.Helper()
	if !c.tryRolloutJob(name, variables...) {
		c.t.Fatalf("the job %s has failed:\n%s", name, c.Output)
	}
}

// merges runs the jobs submit and plan for an app that is one parameter with a value.
func (c *company) merges(value string, variables ...string) (m merge) {
	c.t.Helper()
	output := func(name string) string {
		return strings.TrimSpace(strings.TrimPrefix(c.read(filepath.Join(c.Dir, "outputs")), name+"="))
	}
	c.Save("Prod-ShopSetting.yaml", fmt.Sprintf(
		`Resources: {Setting: {Type: "AWS::SSM::Parameter", Properties: {Name: /shop/setting, Type: String, Value: %q}}}`, value))

	c.runRolloutJob("submit", variables...)
	m.rollout = output("rollout")
	c.runRolloutJob("plan", append(variables, "ROLLOUT="+m.rollout)...)
	m.run = output("run")
	m.summary = c.read(filepath.Join(c.Dir, "summary"))
	return m
}

func (c *company) settingIs(value string, writes int64) {
	c.t.Helper()
	out := succeeds(ssm.NewFromConfig(c.configOf(c.prod)).GetParameter(c.t.Context(), &ssm.GetParameterInput{Name: new("/shop/setting")}))(c.t)
	if *out.Parameter.Value != value {
		c.t.Errorf("production has %q, want %q", *out.Parameter.Value, value)
	}
	if out.Parameter.Version != writes {
		c.t.Errorf("production was written %d times, want %d", out.Parameter.Version, writes)
	}
}

func (c *company) approvesTheNewerOfTwoMerges() {
	older := c.merges("first")
	newer := c.merges("second")
	if !strings.Contains(newer.summary, "Stack Prod-ShopSetting ("+c.prod) {
		c.t.Errorf("the summary lacks the plan for production:\n%s", newer.summary)
	}
	if !strings.HasPrefix(newer.summary, "\n### slipway runs watch: NEEDS APPROVAL\n") {
		c.t.Errorf("the summary is not headed by the rollout's status:\n%s", newer.summary)
	}

	c.actAsJob("shop-deploy")
	c.says(1, "slipway runs approve --yes "+newer.run, "you may not review")
	c.actAsJob("shop-approve")
	c.says(1, "slipway deploy --app Prod-ShopSetting.yaml --yes --account "+c.prod, "does not allow this")

	c.runRolloutJob("approve", "RUN="+older.run)
	c.printed("superseded")
	if waiting := c.onlyWaitingRun(); waiting != newer.run {
		c.t.Fatalf("run %s waits after the job of the superseded run, want %s", waiting, newer.run)
	}

	c.runRolloutJob("approve", "RUN="+newer.run)
	c.runRolloutJob("result", "ROLLOUT="+older.rollout)
	c.runRolloutJob("result", "ROLLOUT="+newer.rollout)
	c.settingIs("second", 1)
	c.says(0, "slipway runs show "+newer.run+" --json"+asShop+" | jq -r '.audit.reviews[].comment'", jobAddress)
}

func (c *company) approvesNothingElseInGitHub() {
	if m := c.merges("second"); m.run != "" {
		c.t.Errorf("a merge without changes wants an approval of %s", m.run)
	}

	// Unless a team has turned the job on, an approver uses the command line. A repeated job then passes.
	const text = "</pre><b>$(touch $HOME/ran)\n::error::forged"
	m := c.merges(text, "APPROVE_IN_GITHUB=false")
	if m.run != "" {
		c.t.Errorf("the job approve would start for run %s", m.run)
	}
	c.keepsTextAsText(m.summary)
	waiting := c.onlyWaitingRun()
	c.Run("slipway runs approve --yes " + waiting + asApprover)
	c.runRolloutJob("approve", "RUN="+waiting)
	c.runRolloutJob("result", "ROLLOUT="+m.rollout)

	// A request waits through a freeze until it expires.
	const change = "slipway policy show --json | jq '.policy | %s' >changed.json && slipway policy put changed.json --yes >/dev/null 2>&1"
	c.Run("slipway policy show >kept.json")
	c.Run(fmt.Sprintf(change, `(.rules[].approval | values | .expires) = "1m"`))
	m = c.merges("late")
	c.Run(fmt.Sprintf(change, `.freezes = [{reason: "the sale", until: "2099-01-01T00:00:00Z"}]`))
	if c.tryRolloutJob("approve", "RUN="+m.run) {
		c.t.Error("the job has passed during a freeze")
	}
	c.printed("is frozen")
	c.printed("Repeat this job after the freeze")

	c.Run("slipway policy put kept.json --yes >/dev/null 2>&1")
	if c.tryRolloutJob("result", "ROLLOUT="+m.rollout) {
		c.t.Error("the result of an expired request has passed")
	}
	if c.tryRolloutJob("approve", "RUN="+m.run) {
		c.t.Error("the job has passed after the request has expired")
	}
	c.printed("has expired")
	c.printed("Re-run all jobs")
	c.settingIs(text, 2)
}

// keepsTextAsText checks the summary and the log of the job plan, for an app whose value has HTML, a shell command and a workflow command.
func (c *company) keepsTextAsText(summary string) {
	if !strings.Contains(summary, "&lt;/pre&gt;&lt;b&gt;") {
		c.t.Errorf("the summary lacks the escaped value:\n%s", summary)
	}
	if _, plan, _ := strings.Cut(summary, "<pre>"); strings.Count(plan, "<") != 1 {
		c.t.Errorf("the plan has more HTML than its <pre>:\n%s", summary)
	}
	for line := range strings.Lines(c.Output) {
		if strings.HasPrefix(strings.TrimSpace(line), "::") {
			c.t.Errorf("the log has a workflow command: %s", line)
		}
	}
	if _, err := os.Stat(filepath.Join(c.Dir, "ran")); err == nil {
		c.t.Error("the value has run as a command")
	}
}
