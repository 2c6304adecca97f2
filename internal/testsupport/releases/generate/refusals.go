//go:build releasedata

package main

import (
	"bytes"
	"context"
	"net/http"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// This file has the rollouts whose steps never begin, because they are refused, rejected or overtaken.

// awaitApprovalOnly starts a rollout whose only step waits for an approval, and returns its ID.
func (u *user) awaitApprovalOnly() string {
	u.write("project/trial.yaml", "environments: {}\nsteps: [{type: com.gitlab.cd.steps.approval}]\n")
	u.run("rollout run trial.yaml --environments environments.json --until-approval")
	return u.newestRollout()
}

// rejectRollout leaves the audit record of a rejected approval.
func (u *user) rejectRollout() {
	id := u.awaitApprovalOnly()
	u.run("runs reject " + id + " --comment untested")
	u.fail("runs watch " + id)
}

// overtakeStep leaves a rollout whose step was waiting for its approval when a newer rollout deployed its stack.
func (u *user) overtakeStep() {
	u.write("project/trial.json", toJSON(map[string]any{"race": map[string]any{"account": fakeaws.Account, "region": fakeaws.Region}}))
	rollOut := func(commit, approval string) string {
		u.writeStack("overtaken", `"App": `+app("overtaken", `"`+commit+`"`))
		u.write("project/trial.yaml", "supersede: true\nenvironments: {race: {services: {overtaken: {}}}}\n"+
			"steps: [{type: com.slipway.steps.deploy, environment: race, options: {requireApproval: "+approval+"}}]\n")
		u.run("rollout run trial.yaml --app apps/overtaken --environments trial.json --until-approval")
		return u.newestRollout()
	}
	older := rollOut("first", "any-change")
	rollOut("second", "never")

	await("the end of the older rollout", func() bool {
		shown, _ := u.command("runs show " + older).Output() // The exit code may be that of the rollout.
		return bytes.Contains(bytes.ToLower(shown), []byte("superseded"))
	})
	u.run("destroy --app apps/overtaken --yes")
}

// beginRejection rejects a waiting rollout, and leaves the run of the rejection before the planner has closed and recorded it.
func (a *account) beginRejection(u *user, id string) {
	a.holdingRefusal.Store(true)
	u.run("runs reject " + id + " --comment unrecorded")
	await("the planner to close the rejection", a.heldRefusal.Load)
}

// closesRefusal reports whether a request writes the audit record or the closed header of a rejection's run.
func closesRefusal(r *http.Request, body []byte) bool {
	closesHeader := strings.HasPrefix(r.Header.Get("X-Amz-Target"), "DynamoDB") && bytes.Contains(body, []byte(runlog.StatusClosed))
	return bytes.Contains(body, []byte(audit.RolloutStep)) && (closesHeader || strings.Contains(r.URL.Path, audit.Prefix))
}

// refuseRollouts leaves the records of a rollout, a retry and a revert that the control plane has refused.
func (a *account) refuseRollouts(ctx context.Context, u *user) {
	const rollOut = "rollout run trial.yaml --app apps/refused --environments trial.json --message unwanted"
	u.writeStack("refused", `"App": `+app("refused", `"created"`))
	u.write("project/trial.yaml", "environments: {elsewhere: {services: {refused: {}}}}\nsteps: [{type: com.slipway.steps.deploy, environment: elsewhere}]\n")
	u.write("project/trial.json", toJSON(map[string]any{"elsewhere": map[string]any{"account": "999999999999", "region": fakeaws.Region}}))

	// This rollout begins, and its step is refused.
	u.fail(rollOut)
	failed := u.newestRollout()

	// For a moment, no rule names the caller.
	policy := must(admission.ParsePolicy(must(a.state.Get(ctx, layout.PolicyKey)).Body))
	closed := policy
	closed.Rules = slices.DeleteFunc(slices.Clone(policy.Rules), func(r admission.Rule) bool { return len(r.Inboxes) == 0 })
	a.putPolicy(ctx, closed)
	u.fail(rollOut)
	u.fail("rollout retry " + failed)
	a.putPolicy(ctx, policy)

	// The environment has no earlier version.
	u.fail("rollout revert flow")
}
