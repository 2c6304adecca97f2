package run_test

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/report/timeline"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/standing"
)

// guardedApp is a deploy of the stack web.
type guardedApp struct {
	template   object
	protected  bool
	options    request.Options
	parameters map[string]string
	// others are further stacks of the app, which are not selected.
	others []string
	// metadata is that of the stack in the manifest, if it has any.
	metadata object
}

func newGuardedApp() guardedApp {
	template := resources(object{"A": showing(ref("Name")), "B": topic(object{})})
	template["Parameters"] = object{
		"Name":   object{"Type": "AWS::SSM::Parameter::Value<String>", "Default": "name"},
		"Unused": object{"Type": "String", "Default": "none"},
		"Secret": object{"Type": "String", "NoEcho": true},
	}
	template["Outputs"] = object{"Topic": object{"Value": ref("B"), "Export": object{"Name": "topic"}}}
	return guardedApp{
		template: template, options: request.Options{Context: "c"},
		parameters: map[string]string{"Secret": "the first secret"},
	}
}

func (c *company) requestApp(who string, a guardedApp) string {
	c.Helper()
	var stacks []testfiles.Stack
	for _, name := range slices.Sorted(slices.Values(append([]string{"web"}, a.others...))) {
		stacks = append(stacks, testfiles.Stack{ID: name, Template: "web.json", Protected: name == "web" && a.protected})
	}
	var manifest object
	if err := json.Unmarshal([]byte(testfiles.Manifest(stacks...)), &manifest); err != nil {
		c.Fatal(err)
	}
	if a.metadata != nil {
		manifest["artifacts"].(object)["web"].(object)["metadata"] = a.metadata
	}
	asm := c.assemblyOf(map[string][]byte{"web.json": encoded(a.template), "manifest.json": encoded(manifest)})
	caller := c.as(who)
	caller.Sealer = c.engine.Vault.Sealer
	sub := run.Submission{Command: runlog.CommandDeploy, Options: a.options, Parameters: map[string]map[string]string{"web": a.parameters}}
	return must(caller.Submit(c.Context(), asm, asm.Stacks[len(a.others):], sub))(c)
}

// stackFiles returns everything that is stored about stacks, except the history of their runs.
func (c *company) stackFiles() map[string]string {
	files := map[string]string{}
	for _, prefix := range []string{"cdkd/", "slipway/stacks/", "slipway/groups/"} {
		for _, info := range must(c.objects.List(c.Context(), prefix, objectstore.Bounds{}))(c) {
			if !strings.Contains(info.Key, "/deployments/") {
				files[info.Key] = info.ETag
			}
		}
	}
	return files
}

// changesNothing checks that a deploy succeeds without an approval and without a write.
func (c *company) changesNothing(a guardedApp) {
	c.Helper()
	before := c.stackFiles()
	h := c.succeeds(c.requestApp(ann, a))
	if len(h.Audit.Reviews) > 0 || h.Counts != (runlog.Counts{Unchanged: h.Counts.Unchanged}) || !maps.Equal(before, c.stackFiles()) {
		c.Errorf("the deploy has done %+v, and changed the files from %v to %v", h.Counts, before, c.stackFiles())
	}
}

// Release 0.5.0 demanded an approval for each of these deploys.
func TestOnlyADeployThatChangesNothingSkipsItsApproval(t *testing.T) {
	sample.Slow(t)
	for name, test := range map[string]struct {
		change func(c *company, a *guardedApp)
		// why is a part of the warning for a plan that shows no changes.
		why string
	}{
		"a property":         {change: func(_ *company, a *guardedApp) { a.template["Resources"].(object)["A"] = showing("other") }},
		"a new resource":     {change: func(_ *company, a *guardedApp) { a.template["Resources"].(object)["C"] = topic(object{}) }},
		"a removed resource": {change: func(_ *company, a *guardedApp) { delete(a.template["Resources"].(object), "A") }},
		"a deletion policy": {change: func(_ *company, a *guardedApp) {
			a.template["Resources"].(object)["B"].(object)["DeletionPolicy"] = "Retain"
		}},
		"an output":        {change: func(_ *company, a *guardedApp) { delete(a.template, "Outputs") }},
		"an SSM parameter": {change: func(c *company, _ *guardedApp) { c.ssm["name"] = "second" }},
		"a tag":            {change: func(_ *company, a *guardedApp) { a.options.Tags = map[string]string{"team": "web"} }},
		"the description":  {func(_ *company, a *guardedApp) { a.template["Description"] = "new" }, "its template"},
		"a parameter":      {func(_ *company, a *guardedApp) { a.parameters["Unused"] = "some" }, "its parameters"},
		"a secret":         {func(_ *company, a *guardedApp) { a.parameters["Secret"] = "the second secret" }, "its parameters"},
		"the protection":   {func(_ *company, a *guardedApp) { a.protected = true }, ""},
		"the group":        {func(_ *company, a *guardedApp) { a.options.Group = stackgroup.Spec{Name: "shop"} }, ""},
		"the app":          {func(_ *company, a *guardedApp) { a.others = []string{"api"} }, "its app"},
		"the ignored tags": {func(_ *company, a *guardedApp) {
			a.template["Metadata"] = object{"slipway:ignoreTags": []any{"LastScanned"}}
		}, ""},
		"the role": {func(c *company, _ *guardedApp) {
			c.setPolicy(guardedBy(byOps + `, "roles": ["arn:aws:iam::` + account + `:role/other"]`))
		}, "its role"},
	} {
		t.Run(name, func(t *testing.T) {
			inCompany(t, 1000, guardedBy(byOps), func(c *company) {
				c.ssm["name"] = "first"
				app := newGuardedApp()
				c.succeeds(c.requestApp(admin, app))
				c.changesNothing(app)

				test.change(c, &app)
				before := c.stackFiles()
				id := c.requestApp(ann, app)
				h := c.waiting(id)
				if h.Waiting.Kind() != runlog.ForApproval || !maps.Equal(before, c.stackFiles()) {
					c.Fatalf("the run waits for %+v, and has changed the files from %v to %v", h.Waiting, before, c.stackFiles())
				}
				asked := must(c.review(olivia, id, approval.Approve))(c)
				i := slices.IndexFunc(asked.Warnings, func(d diag.Diagnostic) bool { return d.Code == "approval_without_changes" })
				if (i >= 0) != (test.why != "") || (i >= 0 && !strings.Contains(asked.Warnings[i].Detail, test.why)) {
					c.Errorf("the approver gets the warnings %+v, want the reason %q", asked.Warnings, test.why)
				}
				c.succeeds(id)
				c.changesNothing(app)
			})
		})
	}
}

func TestMissingPathsAreNoReasonForAnApproval(t *testing.T) {
	inCompany(t, 1000, guardedBy(byOps), func(c *company) {
		c.ssm["name"] = "first"
		app := newGuardedApp()
		c.succeeds(c.requestApp(admin, app))
		app.metadata = object{"/web/B/Resource": []any{object{"type": "aws:cdk:logicalId", "data": "B"}}}
		c.changesNothing(app)

		app.template["Resources"].(object)["A"] = showing("other")
		id := c.requestApp(ann, app)
		c.waiting(id)
		must(c.review(olivia, id, approval.Approve))(c)
		c.succeeds(id)
		if rec, _, err := c.engine.States.Load(c.Context(), "web", region); err != nil || rec.Resources["B"].ConstructPath() != "web/B/Resource" {
			t.Errorf("an approved deploy has not filled in the path: %+v, %v", rec.Resources["B"], err)
		}
	})
}

func TestOnlyTheChangedStacksOfADeploymentNeedAnApproval(t *testing.T) {
	reader := resources(object{"A": showing(ref("Name"))})
	reader["Parameters"] = object{"Name": object{"Type": "AWS::SSM::Parameter::Value<String>", "Default": "name"}}
	inCompany(t, 1000, guardedBy(byOps), func(c *company) {
		deploy := func(who, name string) string {
			asm := c.synthesize(map[string]object{"api": two(name), "web": reader})
			return must(c.as(who).Submit(c.Context(), asm, asm.Stacks, run.Submission{Command: runlog.CommandDeploy}))(c)
		}
		c.ssm["name"] = "first"
		c.succeeds(deploy(admin, "one"))
		id := deploy(ann, "two")
		c.waiting(id)
		if asked := must(c.review(olivia, id, approval.Approve))(c); len(asked.Stacks) != 1 || asked.Stacks[0].Name != "api" {
			c.Errorf("the approval is for %v", asked.Stacks)
		}
		c.succeeds(id)

		id = deploy(ann, "three")
		c.waiting(id)
		before := c.stateOf("web")
		c.ssm["name"] = "second"
		must(c.review(olivia, id, approval.Approve))(c)
		c.fails(id, "stale")
		equal(c, before, c.stateOf("web"), "the state of the stack that was idle: %v")
	})
}

func TestAnIdleStackThatWouldWriteAFileAsksWhenItRuns(t *testing.T) {
	inCompany(t, 1000, guardedBy(byOps), func(c *company) {
		c.ssm["name"] = "first"
		app := newGuardedApp()
		c.succeeds(c.requestApp(admin, app))
		for key := range c.stackFiles() {
			if strings.HasSuffix(key, "/exports.json") {
				equal(c, nil, c.objects.Delete(c.Context(), key, objectstore.Condition{}), "deleting the index of exports: %v")
			}
		}
		before := c.stackFiles()
		id := c.requestApp(ann, app)
		var stack runlog.Header
		c.until(id, func(h runlog.Header) bool {
			stack = timeline.WaitingRun(h, must(c.log.ListRuns(c.Context(), runlog.Filter{Root: id}))(c))
			return stack.Waiting != nil || h.Result != ""
		})
		if stack.Waiting.Kind() != runlog.ForApproval || !maps.Equal(before, c.stackFiles()) {
			c.Fatalf("the run waits for %+v, and has changed the files from %v to %v", stack.Waiting, before, c.stackFiles())
		}
		must(c.review(olivia, stack.RunID, approval.Reject))(c)
		h := c.fails(id, "rejected")
		equal(c, standing.Rejected, standing.OfRun(h, false), "the deployment is called %v")
	})
}

func TestTheApproverGetsTheWarningsOfTheRequester(t *testing.T) {
	for _, planned := range []bool{false, true} {
		inCompany(t, 1000, guardedBy(byOps), func(c *company) {
			c.succeeds(c.requestDeploy(admin, "web", two("one")))
			sub := run.Submission{Command: runlog.CommandDeploy, ShowPlan: !planned}
			if planned {
				sub.PlanRun = c.succeeds(c.request(ann, "web", object{}, run.Submission{Command: runlog.CommandPlan, Of: runlog.CommandDeploy})).RunID
			}
			id := c.request(ann, "web", object{}, sub)
			h := c.waiting(id)
			asked := must(c.review(olivia, id, ""))(c)
			if len(asked.Warnings) != 1 || asked.Warnings[0].Code != "empty_stack" || !slices.EqualFunc(asked.Warnings, h.Diagnostics, diag.Diagnostic.Equal) {
				c.Errorf("the approver gets %+v, and the requester %+v", asked.Warnings, h.Diagnostics)
			}
			must(c.review(olivia, id, approval.Approve))(c)
			c.succeeds(id)
		})
	}
}

func TestANestedStackOrAJournalCanMakeADeployNeedItsApproval(t *testing.T) {
	inner := resources(object{"A": showing(ref("Name"))})
	inner["Parameters"] = object{"Name": object{"Type": "AWS::SSM::Parameter::Value<String>", "Default": "name"}}
	files := filesOf(map[string]object{"web": resources(object{"Inner": object{
		"Type": "AWS::CloudFormation::Stack", "Properties": object{"TemplateURL": "https://s3.amazonaws.com/assets/inner.json"},
		"Metadata": object{"aws:asset:path": "inner.json"},
	}})})
	files["inner.json"] = encoded(inner)
	for name, change := range map[string]func(c *company){
		"a value of the nested stack": func(c *company) { c.ssm["name"] = "second" },
		"a rollback journal": func(c *company) {
			journal := object{"journalVersion": 1, "stackName": "web", "region": region, "segments": []any{}}
			must(c.objects.Put(c.Context(), "cdkd/web/"+region+"/rollback-journal.json", encoded(journal), objectstore.Condition{}))(c)
		},
	} {
		t.Run(name, func(t *testing.T) {
			inCompany(t, 1000, guardedBy(byOps), func(c *company) {
				deploy := func(who string) string {
					asm := c.assemblyOf(files)
					return must(c.as(who).Submit(c.Context(), asm, asm.Stacks, run.Submission{Command: runlog.CommandDeploy}))(c)
				}
				c.ssm["name"] = "first"
				c.succeeds(deploy(admin))
				c.succeeds(deploy(ann))
				change(c)
				id := deploy(ann)
				c.waiting(id)
				must(c.review(olivia, id, approval.Approve))(c)
				c.succeeds(id)
				c.succeeds(deploy(ann))
			})
		})
	}
}

func TestTheSecondApproverLearnsOfTheFirst(t *testing.T) {
	policy := `{"version": 1, "rules": [
		{"principals": [/* arn:aws:iam::` + account + `:role/teams/developer */ "AROADEV:*"], "stacks": ["*"], "approval": {"by": ["AROAOPS:*"]}},
		{"principals": ["AROADEV:*"], "stacks": ["*"], "options": ["noRollback"], "approval": {"by": ["AIDAADMIN"]}}]}`
	inCompany(t, 1000, policy, func(c *company) {
		id := c.request(ann, "web", two("one"), run.Submission{Command: runlog.CommandDeploy, Options: request.Options{NoRollback: true}})
		equal(c, "developer/ann, "+ann, audit.RequesterWithID(c.waiting(id).Audit), "the requester is %v")
		must(c.review(olivia, id, approval.Approve))(c)
		h := c.until(id, func(h runlog.Header) bool { return len(h.Audit.Reviews) > 0 })
		if h.Waiting == nil || !strings.Contains(h.Waiting.Reason, "approved by "+olivia) {
			c.Errorf("the run waits for %+v", h.Waiting)
		}
		must(c.review(admin, id, approval.Approve))(c)
		c.succeeds(id)
	})
}
