package run_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/report/timeline"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

var whenBroadening = strings.ReplaceAll(guardedBy(`{"by": ["AROAOPS:*"], "when": ["broadening"]}`),
	`"state-pull"]`, `"rollback", "drift-revert"], "options": ["noRollback"]`)

// roleThat returns a role whose trust policy has one statement.
func roleThat(effect string, principal any) object {
	statement := object{"Effect": effect, "Action": "sts:AssumeRole", "Principal": object{"AWS": principal}}
	return object{"Type": "AWS::IAM::Role", "Properties": object{"AssumeRolePolicyDocument": object{"Statement": []any{statement}}}}
}

// deployTrusting deploys the stack "config" and then "web". That, or its nested stack, has a role that trusts the account in an SSM parameter.
func (c *company) deployTrusting(who, version string, nested bool) string {
	return c.submitTrusting(who, version, nested, run.Submission{Command: runlog.CommandDeploy})
}

func (c *company) submitTrusting(who, version string, nested bool, sub run.Submission) string {
	web := resources(object{"Role": roleThat("Allow", ref("Trusted")), "Version": showing(version)})
	web["Parameters"] = object{"Trusted": object{"Type": "AWS::SSM::Parameter::Value<String>", "Default": "trusted"}}
	files := map[string]object{"config.json": one("Setting", showing(version)), "web.json": web}
	if nested {
		files["inner.json"] = web
		files["web.json"] = one("Inner", object{
			"Type": "AWS::CloudFormation::Stack", "Metadata": object{"aws:asset:path": "inner.json"},
			"Properties": object{"TemplateURL": "https://assets.s3.amazonaws.com/" + version + ".json"},
		})
	}
	manifest := testfiles.Manifest(testfiles.Stack{ID: "config"}, testfiles.Stack{ID: "web", DependsOn: []string{"config"}})
	dir := testfiles.Dir(c, map[string]string{"manifest.json": manifest})
	for name, body := range files {
		equal(c, nil, os.WriteFile(filepath.Join(dir, name), encoded(body), 0o600), "writing the assembly: %v")
	}
	asm := must(assembly.Read(dir))(c)
	return must(c.as(who).Submit(c.Context(), asm, asm.Stacks, sub))(c)
}

func TestAStackThatBroadensWhenItIsPlannedAgainStopsAndAsks(t *testing.T) {
	sample.Slow(t)
	const before, after = "111111111111", "999999999999"
	for _, stack := range []string{"web", "web~Inner"} {
		for name, test := range map[string]struct{ verdict, then, want string }{
			"approved":                 {approval.Approve, after, after},
			"rejected":                 {approval.Reject, after, before},
			"changed after the review": {approval.Approve, "888888888888", before},
			"cancelled":                {"", after, before},
		} {
			t.Run(stack+", "+name, func(t *testing.T) {
				inCompany(t, 1000, whenBroadening, func(c *company) {
					c.ssm["trusted"] = before
					c.succeeds(c.deployTrusting(admin, "one", stack != "web"))
					c.beforeInvocations(func(call string) error {
						switch {
						case strings.Contains(call, `"op":"Setting"`):
							c.ssm["trusted"] = after
						case strings.Contains(call, `"action":"park"`):
							c.ssm["trusted"] = test.then
						}
						return nil
					})
					id := c.deployTrusting(ann, "two", stack != "web")
					time.Sleep(time.Hour)
					asking := timeline.WaitingRun(c.header(id), must(c.log.ListRuns(c.Context(), runlog.Filter{Root: id}))(c))
					equal(c, stack, asking.Stack.Name, "the stack that asks: %v")
					c.hasVersion(stack, before)
					empty(c, c.queueEntries(), "the queue has %+v")
					empty(c, must(c.objects.List(c.Context(), c.states.LockKey(stack, region), objectstore.Bounds{}))(c), "the stack has the lock %v")
					c.refusesReview(ann, asking.RunID, approval.Approve, "does not name")

					decided := time.Now()
					shown := must(c.review(olivia, asking.RunID, test.verdict))(c)
					equal(c, true, strings.Contains(string(encoded(shown.Plans[0].Broadened)), after), "the approver sees the new account: %v")
					reviews := 1
					if test.verdict == "" {
						reviews = 0
						equal(c, nil, c.engine.Cancel(c.Context(), id, "ann"), "cancelling: %v")
					}
					c.promptly("waking the stack", decided, c.outcome(asking.RunID).StartedAt)
					h := c.outcome(id)
					equal(c, test.want == after, h.Result == runlog.ResultSucceeded, "the deploy has succeeded: %v")
					equal(c, reviews, len(h.Audit.Reviews), "reviews in the audit record: %v")
					c.hasVersion(stack, test.want)
				})
			})
		}
	}
}

func TestAStackThatBroadensAfterAReviewedPlanIsRefused(t *testing.T) {
	const before, after = "111111111111", "999999999999"
	for _, stack := range []string{"web", "web~Inner"} {
		for _, unreviewed := range []bool{false, true} {
			inCompany(t, 1000, whenBroadening, func(c *company) {
				nested := stack != "web"
				c.ssm["trusted"] = before
				c.succeeds(c.deployTrusting(admin, "one", nested))
				planRun := c.submitTrusting(admin, "two", nested, run.Submission{Command: runlog.CommandPlan, Of: runlog.CommandDeploy})
				c.succeeds(planRun)

				c.beforeInvocations(func(call string) error {
					if strings.Contains(call, `"op":"Setting"`) {
						c.ssm["trusted"] = after
					}
					return nil
				})
				id := c.submitTrusting(admin, "two", nested, run.Submission{Command: runlog.CommandDeploy, PlanRun: planRun, Unreviewed: unreviewed})
				if unreviewed {
					c.succeeds(id)
					c.hasVersion(stack, after)
				} else {
					c.fails(id, "a risk that was not in the plan")
					c.hasVersion(stack, before)
				}
			})
		}
	}
}

func TestARollbackCommandThatBroadensNeedsTheApprovalAndAnAutomaticOneDoesNot(t *testing.T) {
	inCompany(t, 1000, whenBroadening, func(c *company) {
		c.succeeds(c.requestDeploy(admin, "web", one("Role", roleThat("Allow", "999999999999"))))
		c.cloud.script("create Bad", script{fails: failsUntil(100, provider.KindInvalid)})
		narrowing := resources(object{"Role": roleThat("Deny", "*"), "Bad": showing(ref("Role"))})
		c.fails(c.requestDeploy(ann, "web", narrowing), "Bad")
		c.hasVersion("web", "Allow")

		c.fails(c.request(ann, "web", narrowing, run.Submission{Command: runlog.CommandDeploy, Options: request.Options{NoRollback: true}}), "Bad")
		id := c.request(ann, "web", nil, run.Submission{Command: runlog.CommandRollback})
		c.waitsFor(id, runlog.ForApproval, "")
		c.hasVersion("web", "Deny")
		must(c.review(olivia, id, approval.Approve))(c)
		c.succeeds(id)
		c.hasVersion("web", "Allow")
	})
}

func TestADestroyThatRemovesADenyAndARevertOfDriftNeedTheApproval(t *testing.T) {
	inCompany(t, 1000, whenBroadening, func(c *company) {
		deny := object{"Statement": []any{object{"Effect": "Deny", "Action": "s3:*", "Resource": "*"}}}
		c.succeeds(c.requestDeploy(admin, "guard", one("Policy", object{
			"Type": "AWS::IAM::ManagedPolicy", "Properties": object{"Roles": []any{"developer"}, "PolicyDocument": deny},
		})))
		c.waitsFor(c.request(ann, "guard", nil, run.Submission{Command: runlog.CommandDestroy}), runlog.ForApproval, "")
		c.waitsFor(c.request(ann, "guard", nil, taskOf(tasks.DriftRevert, object{})), runlog.ForApproval, "")
		c.succeeds(c.requestDeploy(ann, "web", two("x")))
		c.succeeds(c.request(ann, "web", nil, run.Submission{Command: runlog.CommandDestroy}))
	})
}
