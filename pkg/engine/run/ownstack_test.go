package run_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/internal/testsupport/standins/cloudformation"
	"github.com/slipway-cdk/slipway/pkg/providers/lastresort"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// meshType has neither handlers nor an SDK provider.
const meshType = "AWS::AppMesh::Mesh"

func mesh(name any, egress string) object {
	return object{"Type": meshType, "Properties": object{"MeshName": name, "Spec": object{"EgressFilter": object{"Type": egress}}}}
}

// ownStacks is a CloudFormation whose stacks have one resource each.
type ownStacks struct{ *cloudformation.StandIn }

// withCloudFormation gives a world the real provider of the last resort, and no other provider for App Mesh.
func withCloudFormation(w *world) *ownStacks {
	f := &ownStacks{cloudformation.New(w.cloud.Cloud)}
	w.cloud.lastResort = lastresort.Provider{Connect: func(string, string, bool) lastresort.Service { return f }}
	return f
}

func withMesh(t *testing.T) (*world, *ownStacks) {
	w := newWorld(t)
	f := withCloudFormation(w)
	w.succeeded(w.deploy(one("Mesh", mesh("one", "DROP_ALL"))), says("a CloudFormation stack of its own"))
	return w, f
}

// retains checks the number of stacks, and that each of them would keep its resource.
func (f *ownStacks) retains(t *testing.T, stacks int) {
	t.Helper()
	equal(t, stacks, len(f.Existing()), "there are %d stacks")
	for _, s := range f.Existing() {
		if r := cloudformation.Parse(s.Body).Resources["Resource"]; r.DeletionPolicy != "Retain" || r.UpdateReplacePolicy != "Retain" {
			t.Errorf("expected both policies to be Retain, got %s", s.Body)
		}
	}
}

func TestATypeWithoutHandlersSurvivesEveryCrash(t *testing.T) {
	sample.Slow(t)
	failing := func(r object) object { return object{"Mesh": r, "Bad": topic(object{"DisplayName": ref("Mesh")})} }
	for name, c := range map[string]struct {
		resources object
		result    runlog.Result
		// want is the mesh afterwards.
		want object
	}{
		"update":                    {object{"Mesh": mesh("one", "ALLOW_ALL")}, runlog.ResultSucceeded, mesh("one", "ALLOW_ALL")},
		"replace":                   {object{"Mesh": mesh("two", "DROP_ALL")}, runlog.ResultSucceeded, mesh("two", "DROP_ALL")},
		"create and delete":         {object{"Other": mesh("two", "DROP_ALL")}, runlog.ResultSucceeded, mesh("two", "DROP_ALL")},
		"rollback of an update":     {failing(mesh("one", "ALLOW_ALL")), runlog.ResultFailed, mesh("one", "DROP_ALL")},
		"rollback of a replacement": {failing(mesh("two", "DROP_ALL")), runlog.ResultFailed, mesh("one", "DROP_ALL")},
	} {
		t.Run(name, func(t *testing.T) {
			var f *ownStacks
			atEveryCrash(t, func() (w *world, submit func() *machine) {
				w, f = withMesh(t)
				return w, func() *machine { return w.submitDeploy(resources(c.resources)) }
			}, func(w *world, h runlog.Header) {
				w.is(c.result, h)
				if c.result == runlog.ResultFailed {
					w.rollback() // It reverts what the killed run has done.
				}
				f.retains(t, 1)
				same(w, "the resources", []string{f.Existing()[0].IDs["Resource"]}, w.cloud.exists())
				same(w, "the mesh", c.want["Properties"], any(w.cloud.live[w.cloud.exists()[0]].Properties))
				w.succeeded(w.destroy(), lives(0))
				f.retains(t, 0)
			})
		})
	}
}

func TestAFailedCreateLeavesNoStack(t *testing.T) {
	w := newWorld(t)
	f := withCloudFormation(w)
	f.Refuses = "the mesh is not valid"
	h := w.failed(w.deploy(one("Mesh", mesh("one", "DROP_ALL"))), lives(0))
	f.retains(t, 0)
	if story := w.story(h.RunID); !strings.Contains(story, "the mesh is not valid") {
		t.Errorf("expected CloudFormation's reason, got:\n%s", story)
	}
	f.Refuses = "Rate exceeded (RequestToken: 1, HandlerErrorCode: Throttling)"
	w.succeeded(w.deploy(one("Mesh", mesh("one", "DROP_ALL"))), lives(1))
	f.retains(t, 1)
}

func TestAFailedDeleteOfAnOwnStackCanBeRepeated(t *testing.T) {
	w, f := withMesh(t)
	f.Refuses = "the mesh has nodes"
	w.holds(w.destroy(), lives(1))
	w.succeeded(w.destroy(), lives(0))
}

func TestCloudFormationReplacesNothingThatThePlanDidNotShow(t *testing.T) {
	for _, replaces := range []string{"True", "Conditional"} {
		w, f := withMesh(t)
		f.Replaces = replaces
		unchanged := w.asNow()
		w.failed(w.deploy(one("Mesh", mesh("one", "ALLOW_ALL"))), unchanged, lives(1))
	}
}

func TestARetainedResourceStaysInItsStack(t *testing.T) {
	w, f := withMesh(t)
	w.strays = true
	w.succeeded(w.deploy(one("Mesh", with(mesh("one", "DROP_ALL"), object{"DeletionPolicy": "Retain"}))))
	w.succeeded(w.destroy(), lives(1), says("stays in the CloudFormation stack "+f.Stacks[0].Name))
	f.retains(t, 1)
}

func TestAMissingStackDoesNotCountAsADeletedResource(t *testing.T) {
	w, f := withMesh(t)
	f.Stacks[0].Status = "DELETE_COMPLETE"
	w.destroy()
	if w.record("App").Resources["Mesh"] == nil {
		t.Error("expected the mesh to stay in the state, because its stack has retained it")
	}
}

func TestAResourceThatCannotBeImportedIsRefusedInThePlan(t *testing.T) {
	w, f := withMesh(t)
	w.editUnderSidecar(func(rec *state.Record) { rec.Resources["Mesh"].Extensions = state.ResourceExtensions{} })
	w.failed(w.deploy(one("Mesh", mesh("one", "ALLOW_ALL"))), says("CloudFormation can't import"))
	equal(t, 1, f.ChangeSets(), "there are %d change sets")
}

func TestANewReaderGetsAnAttributeOfAnOwnStack(t *testing.T) {
	w, f := withMesh(t)
	template := resources(object{"Mesh": mesh("one", "DROP_ALL"), "Reader": topic(object{"DisplayName": att("Mesh", "Uid")})})
	w.succeeded(w.deploy(template), did(counts{Created: 1, Updated: 1}))
	w.hasProperty("Reader", "DisplayName", "Uid-of-"+f.Stacks[0].IDs["Resource"])
	w.succeeded(w.deploy(template), did(counts{Unchanged: 2}))
}

func TestSecretsStayOutOfAnOwnStacksTemplateAndOutputs(t *testing.T) {
	w := secretWorld(t)
	f := withCloudFormation(w)
	template := with(hidden(nil, nil), object{
		"Resources": object{"Mesh": mesh(ref("Password"), "DROP_ALL")},
		"Outputs":   object{"Name": object{"Value": att("Mesh", "MeshName")}},
	})
	w.succeeded(w.deployWith(template, map[string]string{"Password": firstPassword}))
	body := string(f.Stacks[0].Body)
	if strings.Contains(body, firstPassword) || strings.Contains(body, "Fn::GetAtt") || !strings.Contains(body, `"NoEcho":true`) {
		t.Errorf("expected a NoEcho parameter and no output of the name, got %s", body)
	}
	same(w, "the parameters", []string{firstPassword}, slices.Collect(maps.Values(f.Stacks[0].Parameters)))
	if stored := string(encoded(w.record("App"))); strings.Contains(stored, firstPassword) {
		t.Errorf("expected no secret in the state, got %s", stored)
	}
}
