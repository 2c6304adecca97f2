package run_test

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state/ownstack"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func described(text any) object {
	return object{"Type": "AWS::EC2::TransitGateway", "Properties": object{"Description": text}}
}

// withDeadEnd returns a world with a resource of which Cloud Control rejects every update.
func withDeadEnd(t *testing.T) (*world, *ownStacks) {
	t.Helper()
	w := newWorld(t)
	f := withCloudFormation(w)
	w.succeeded(w.deploy(one("It", described("old")), viaCloudControl))
	w.cloud.script("update It", script{fails: fails(provider.KindInvalid)})
	return w, f
}

// hasOnly checks that the resource is the original one with a description, that it is on its usual route, and that no stack is left.
func (w *world) hasOnly(f *ownStacks, description string) {
	w.Helper()
	r := w.record("App").Resources["It"]
	same(w, "the resources", []string{"It-1"}, w.cloud.exists())
	same(w, "the live description", any(description), w.cloud.live["It-1"].Properties["Description"])
	same(w, "the description in the state", any(description), r.Properties["Description"])
	same(w, "the route", string(provider.RouteCloudControl), r.ProvisionedBy)
	same(w, "the mark", nil, ownstack.Of(r))
	equal(w, 0, len(f.Existing()), "%d stacks are left")
}

func (w *world) tells(h runlog.Header, want string) {
	w.Helper()
	if story := w.story(h.RunID); !strings.Contains(story, want) {
		w.Errorf("the events lack %q:\n%s", want, story)
	}
}

func TestCloudFormationRepeatsARejectedUpdate(t *testing.T) {
	w, f := withDeadEnd(t)

	h := w.succeeded(w.deploy(one("It", described("new"))), did(counts{Updated: 1}))

	w.tells(h, "CloudFormation has made this update, because Cloud Control has rejected it")
	w.hasOnly(f, "new")
	w.succeeded(w.deploy(one("It", described("new"))), did(counts{Unchanged: 1}))
}

func TestARollbackImportsOnlyToUndoWhatCloudFormationHasMade(t *testing.T) {
	failing := resources(object{"It": described("new"), "Bad": topic(object{"DisplayName": ref("It")})})
	noRollback := func(o *request.Options) { o.NoRollback = true }

	for name, deploy := range map[string]func(w *world){
		"automatic": func(w *world) { w.failed(w.deploy(failing)) },
		"from the journal": func(w *world) {
			w.failed(w.deploy(failing, noRollback))
			w.succeeded(w.rollback())
		},
	} {
		t.Run(name, func(t *testing.T) {
			w, f := withDeadEnd(t)
			w.cloud.script("create Bad", script{fails: fails(provider.KindInvalid)})

			deploy(w)

			w.hasOnly(f, "old")
		})
	}

	t.Run("after an update by Cloud Control", func(t *testing.T) {
		w, f := withDeadEnd(t)
		w.cloud.script("update It", script{})
		w.cloud.script("create Bad", script{fails: fails(provider.KindInvalid)})
		w.failed(w.deploy(failing, noRollback))
		w.cloud.script("update It", script{fails: fails(provider.KindInvalid)})

		w.is(runlog.ResultPartial, w.rollback())

		equal(t, 0, f.ChangeSets(), "there are %d change sets")
	})
}

func TestAnUpdateThatCloudFormationCannotMakeKeepsTheErrorOfCloudControl(t *testing.T) {
	for want, arrange := range map[string]func(f *ownStacks){
		"not supported (CloudFormation could not make the update either: CloudFormation needs a new resource": func(f *ownStacks) { f.Replaces = "Conditional" },
		"not supported (if CloudFormation accepts this change, pass --cloudformation": func(f *ownStacks) {
			f.Intercept = func(intercept.Call, func() error) error {
				return diag.Diagnostics{{Severity: diag.Error, Summary: "AWS refuses it", Detail: "AccessDenied: no"}}
			}
		},
		"the handler says no": func(f *ownStacks) {
			f.Intercept = func(c intercept.Call, do func() error) error {
				if c.Name == "SetStackPolicy" {
					f.Refuses = "the handler says no"
				}
				return do()
			}
		},
	} {
		w, f := withDeadEnd(t)
		arrange(f)

		w.tells(w.failed(w.deploy(one("It", described("new")))), want)

		w.hasOnly(f, "old")
	}
}

func TestTheExactRouteSurvivesEveryCrash(t *testing.T) {
	sample.Slow(t)
	var f *ownStacks
	atEveryCrash(t, func() (w *world, submit func() *machine) {
		w, f = withDeadEnd(t)
		return w, func() *machine { return w.submitDeploy(one("It", described("new"))) }
	}, func(w *world, h runlog.Header) {
		w.is(runlog.ResultSucceeded, h)
		w.hasOnly(f, "new")
	})
}

func TestAnUnrecognizedRejectionFailsSoon(t *testing.T) {
	for message, isBrief := range map[string]bool{
		"The expiry must lie within a year":     true,
		"The role can't write to the bucket":    false,
		"Source-1 is not in a suitable state":   false,
		"The specified network does not exist":  false,
		"The KMS key is in an unsuitable state": false,
	} {
		w := newWorld(t)
		w.cloud.script("create It", script{fails: func(int) *provider.Error {
			return &provider.Error{Kind: provider.KindInvalid, Code: "BadRequest", Message: message}
		}})

		h := w.failed(w.deploy(resources(object{"Source": topic(nil), "It": topic(object{"DisplayName": ref("Source")})})))

		if took := h.FinishedAt.Sub(h.StartedAt); (took.Seconds() <= 20) != isBrief {
			t.Errorf("%q fails after %s", message, took)
		}
	}
}
