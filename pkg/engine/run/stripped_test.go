package run_test

import (
	"context"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// stripRoles makes the delete of a role remove its policies, and then fail.
func stripRoles(w *world) {
	w.cloud.around = func(_ context.Context, verb string, req provider.Request, do try) (provider.Progress, error) {
		if verb != "delete" || req.LogicalID != "Role" {
			return do()
		}
		delete(w.cloud.live[req.PhysicalID].Properties, "Policies")
		return provider.Progress{}, &provider.Error{Kind: provider.KindDependencyViolation, Message: "the role is in use"}
	}
}

func TestARollbackSendsNoDeleteForTheRoleOfARetainedProfile(t *testing.T) {
	w := newWorld(t)
	stripRoles(w)
	profile := with(typed("IAM::InstanceProfile", object{"Roles": []any{ref("Role")}}), object{"DeletionPolicy": "Retain"})

	w.failed(w.deploy(resources(object{"Role": namedRole("web", "p"), "Profile": profile, "Bad": failingAfter("Profile")})), says("stays in AWS as an orphan"))

	same(w, "the deletes of the role", 0, len(w.cloud.steps("delete Role")))
}

func TestADeployRestoresWhatAFailedDeleteHasRemoved(t *testing.T) {
	withRole := func(more object) object {
		return resources(with(object{"Filler": showing("x"), "Role": namedRole("web", "p")}, more))
	}
	retainedUser := with(showing(ref("Role")), object{"DeletionPolicy": "Retain"})

	for name, strip := range map[string]func(*world){
		"a rollback keeps the role": func(w *world) {
			w.failed(w.deploy(withRole(object{"User": retainedUser, "Bad": failingAfter("User")})), says("stays in AWS as an orphan"))
		},
		"a cleanup fails": func(w *world) {
			w.succeeded(w.deploy(withRole(nil)))
			w.deploy(one("Filler", showing("x")))
		},
	} {
		w := newWorld(t, name)
		stripRoles(w)
		strip(w)

		w.succeeded(w.deploy(withRole(nil)))

		update := lastCall(w, "update Role")
		same(w, "the previous policies", nil, update.previous["Policies"])
		same(w, "the policies are sent", true, update.properties["Policies"] != nil)
	}
}
