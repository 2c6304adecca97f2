package draft_test

import (
	"cmp"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/internal/testsupport/standins/cloudformation"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// inCloudFormation gives CloudFormation the stack App with its nested stack, and returns App.
func (w *world) inCloudFormation() *cloudformation.Stack {
	w.addBuckets("logs", "data")
	inner := w.cfn.Add("App-Inner", w.encode(innerTemplate()), ids{"Data": "data"})
	return w.cfn.Add("App", w.encode(outerTemplate()), ids{"Logs": "logs", "Inner": inner.ID})
}

// cloudFormationOwner returns the name of the CloudFormation stack that has a resource, or "".
func (w *world) cloudFormationOwner(id string) string {
	owner, err := w.cfn.Owner(w.Context(), "", id)
	w.must(err)
	return owner
}

// isSafe checks what must hold at every point of a handover. Each bucket exists and has an owner, and a marker keeps Slipway from
// acting on one that CloudFormation has too.
func (w *world) isSafe() {
	w.Helper()
	if got, want := w.cloud.IDs(), []string{"data", "logs"}; !slices.Equal(got, want) {
		w.Errorf("the cloud has %q, want %q", got, want)
	}
	for stack, id := range map[string]string{"App": "logs", "App~Inner": "data"} {
		ours := len(w.owned(stack)) > 0
		theirs := w.cloudFormationOwner(id) != ""
		if !ours && !theirs {
			w.Errorf("the bucket %s has no owner, want one", id)
		}
		if ours && theirs && w.state(stack).Handover() == nil {
			w.Errorf("the bucket %s has two owners, want a marker in the state of %s", id, stack)
		}
	}
	w.changed()
}

// isWithSlipway checks that only Slipway has the app, and that it can deploy it without changes.
func (w *world) isWithSlipway() {
	w.Helper()
	w.owns("App", ids{"Logs": "logs"})
	w.owns("App~Inner", ids{"Data": "data"})
	if got := w.state("App").Outputs["Name"]; got != "logs" {
		w.Errorf("the output is %v, want logs", got)
	}
	if n := len(w.cfn.Existing()); n > 0 {
		w.Errorf("CloudFormation has %d stacks, want none", n)
	}
	w.matches(w.app())
}

// isWithCloudFormation checks that only CloudFormation has the app.
func (w *world) isWithCloudFormation() {
	w.Helper()
	w.owns("App", nil)
	w.owns("App~Inner", nil)
	w.isSafe()
}

// handovers describes both directions. Before the command, prepare has run and before holds.
var handovers = map[runlog.Command]struct{ prepare, before, after func(*world) }{
	tasks.Migrate: {func(w *world) { w.inCloudFormation() }, (*world).isWithCloudFormation, (*world).isWithSlipway},
	tasks.Export:  {func(w *world) { w.deployed(w.app()) }, (*world).isWithSlipway, (*world).isWithCloudFormation},
}

func TestACrashedHandoverCanBeFinishedOrAborted(t *testing.T) {
	sample.Slow(t)
	for command, c := range handovers {
		for how, abort := range map[string]bool{"finished": false, "aborted": true} {
			t.Run(string(command)+" "+how, func(t *testing.T) {
				atEveryWrite(t, func(w *world) runlog.Header {
					c.prepare(w)
					return w.submit(command, w.input(tasks.HandoverInput{}), w.app())
				}, func(w *world, _ runlog.Header) {
					w.isSafe()
					w.recoverDead()
					w.importsUnlocked()
					if mark := w.state("App").Handover(); abort && mark != nil {
						h := w.task(command, tasks.HandoverInput{Abort: true}, w.app())
						if mark.Decided && h.Result == runlog.ResultFailed {
							w.refused(h, "without --abort")
						} else {
							w.succeeded(h)
							c.before(w)
						}
					}
					w.isSafe()
					w.succeeded(w.task(command, tasks.HandoverInput{}, w.app()))
					w.isSafe()
					c.after(w)
				})
			})
		}
	}
}

func TestADryRunOfAHandoverChangesNothing(t *testing.T) {
	for command, c := range handovers {
		w := newWorld(t)
		c.prepare(w)
		options := w.input(tasks.HandoverInput{})
		options.Task.DryRun = true
		w.succeeded(w.finish(w.submit(command, options, w.app())))
		if n := w.cfn.ChangeSets(); n > 0 {
			t.Errorf("the dry run of %s has created %d change sets, want none", command, n)
		}
		w.refused(w.task(command, tasks.HandoverInput{Abort: true}, w.app()), "there is no unfinished")
		c.before(w)
	}
}

func TestARefusedMigrationLeavesTheStackInCloudFormation(t *testing.T) {
	for reason, change := range map[string]func(*world, *cloudformation.Stack){
		"CloudFormation has no stack App": func(_ *world, s *cloudformation.Stack) { s.Name = "Other" },
		"against termination":             func(_ *world, s *cloudformation.Stack) { s.Protected = true },
		"is nested in Outer":              func(_ *world, s *cloudformation.Stack) { s.Parent = "Outer" },
		"is UPDATE_IN_PROGRESS":           func(_ *world, s *cloudformation.Stack) { s.Status = "UPDATE_IN_PROGRESS" },
		"CloudFormation has Extra":        func(_ *world, s *cloudformation.Stack) { s.IDs["Extra"] = "extra" },
		"Reader imports name": func(w *world, s *cloudformation.Stack) {
			s.Exports = []string{"name"}
			w.cfn.ImportedBy = map[string][]string{"name": {"Reader"}}
		},
		"NoEcho parameter Password is needed": func(w *world, s *cloudformation.Stack) {
			s.Body = w.encode(with(outerTemplate(), "Parameters", object{"Password": object{"Type": "String", "NoEcho": true}}))
		},
		"since they were imported": func(w *world, s *cloudformation.Stack) {
			w.cfn.Intercept = func(_ intercept.Call, do func() error) error {
				s.IDs["Extra"] = "extra"
				return do()
			}
		},
	} {
		t.Run(reason, func(t *testing.T) {
			w := newWorld(t)
			change(w, w.inCloudFormation())
			w.refused(w.task(tasks.Migrate, tasks.HandoverInput{}, w.app()), reason)
			w.isWithCloudFormation()
			w.importsUnlocked()
		})
	}
}

func TestAMigrationContinuesAfterAFailedDelete(t *testing.T) {
	w := newWorld(t)
	w.inCloudFormation()
	w.cfn.Refuses = "the role can't be assumed"
	w.refused(w.task(tasks.Migrate, tasks.HandoverInput{}, w.app()), "the role can't be assumed")
	w.refused(w.deploy(w.app()), "slipway migrate")
	w.succeeded(w.task(tasks.Migrate, tasks.HandoverInput{}, w.app()))
	w.isSafe()
	w.isWithSlipway()
}

func TestAnExportEndsWithTheAppsTemplatesAndCanBeMigratedBack(t *testing.T) {
	w := newWorld(t)
	w.deployed(w.app())
	w.succeeded(w.task(tasks.Export, tasks.HandoverInput{Name: "Theirs"}, w.app()))
	w.isWithCloudFormation()
	for _, s := range w.cfn.Existing() {
		if body := string(s.Body); strings.Contains(body, "Retain") || strings.Contains(body, "SlipwayExport") {
			t.Errorf("stack %s has the template %s, want that of the app", s.Name, body)
		}
	}
	w.refused(w.deploy(w.app()), "--cfn-stack-name Theirs")
	w.succeeded(w.task(tasks.Migrate, tasks.HandoverInput{Name: "Theirs"}, w.app()))
	w.isSafe()
	w.isWithSlipway()
}

func TestAFailedExportLeavesTheStackWithSlipway(t *testing.T) {
	w := newWorld(t)
	w.deployed(w.app())
	w.refused(w.task(tasks.Export, tasks.HandoverInput{}, w.stack("App", innerTemplate())), "the app differs from what is deployed")

	w.cfn.Add("App-Inner", nil, nil)
	w.refused(w.task(tasks.Export, tasks.HandoverInput{}, w.app()), "CloudFormation has a stack App-Inner already")
	w.must(w.cfn.Delete(t.Context(), "App-Inner"))

	w.cfn.Refuses = "the bucket can't be read"
	w.refused(w.task(tasks.Export, tasks.HandoverInput{}, w.app()), "the bucket can't be read")
	w.isSafe()
	w.isWithSlipway()
}

func TestAnExportRecreatesACustomResourceOnlyWithConsent(t *testing.T) {
	w := newWorld(t)
	w.engine.Providers = &provider.Registry{Fallback: w.cloud, Custom: w.cloud}
	app := w.stack("App", resources(object{
		"Team": object{"Type": "Custom::Team", "Properties": object{"ServiceToken": "arn:aws:lambda:eu-west-1:111111111111:function:f"}},
		"Logs": with(bucket(""), "Properties", object{"BucketName": "logs", "Tags": []any{object{"Key": "owner", "Value": object{"Ref": "Team"}}}}),
	}))
	w.deployed(app)
	w.refused(w.task(tasks.Export, tasks.HandoverInput{Custom: true}, app), "--recreate-custom-resource Team")

	var first string
	w.cfn.Intercept = func(_ intercept.Call, do func() error) error {
		err := do()
		first = cmp.Or(first, string(w.cfn.Find("App").Body))
		return err
	}
	w.succeeded(w.task(tasks.Export, tasks.HandoverInput{Recreate: []string{"Team"}}, app))
	if strings.Contains(first, "Team") || !strings.Contains(first, `"team"`) {
		t.Errorf("the import has the template %s, want the custom resource's value in place of the resource", first)
	}
	if got := w.cfn.Find("App").IDs; got["Logs"] != "logs" || got["Team"] == "" || got["Team"] == "team" {
		t.Errorf("CloudFormation has %v, want the same bucket and a new custom resource", got)
	}
}
