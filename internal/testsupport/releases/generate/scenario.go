//go:build releasedata

package main

import (
	"encoding/json"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/releases"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
)

const (
	withPassword      = " --parameters Password=" + releases.Password
	deployInterrupted = "deploy interrupted --yes" + withPassword
)

// deployStacks runs the commands that are common to --local, --direct and the control plane. They leave behind deployed stacks, a rollback
// journal, a destroyed stack with a retained resource, a saved plan, a rehearsal (an estimate of a deploy), a cancelled rollout, a
// rollout whose step waits for its own approval, and a rollout that waits for its second approval.
func (u *user) deployStacks(beforeDestroy func()) {
	var partnerRole, approvalTimeout string
	if u.mode == releases.Direct {
		partnerRole = " --role-arn " + releases.Role(releases.PartnerAccount)
		// The timeout is 100 years, so that the approval never expires. The test that resumes this rollout can't set the clock.
		approvalTimeout = " --approval-timeout 876000h"
	}
	u.run("deploy network web europe planned retained --yes --parameters network:Size=large --json-into events.jsonl" + withPassword)
	u.run("deploy partner partner-web --exclusively --yes" + withPassword + partnerRole)
	u.fail("deploy failed --yes --disable-validation --no-rollback")
	u.fail("deploy rolled-back --yes --disable-validation")
	beforeDestroy()
	u.run("destroy retained --yes --delete-retained=false")
	u.run("plan planned --parameters Size=large --out plan.json")
	u.run("rehearse planned --parameters Size=large")
	u.run("state list")
	u.run("deploy shop-pr-1 --preview pr-1 --expires 3d --yes")

	// The failed deploy would have removed an export. It keeps its claim on the export until it is rolled back.
	u.run("deploy claimant --yes")
	u.fail("deploy claimant --yes --disable-validation --no-rollback --parameters Size=large")
	u.leaveMarks()
	u.deployMeasuredRef()
	u.moveResources()
	u.moveConstructs()
	u.importExtraItems()
	u.reportOrphan()
	u.retainReadStore()
	u.leaveStaleReader()
	u.reuseReplacedResource()
	u.readAcrossAccounts(partnerRole)
	if u.mode == releases.ControlPlane {
		u.rotateByRollouts()
		u.deployEarlierApp()
	}
	if u.mode == releases.Local {
		u.displaceAVersion()
	}
	u.revertAVersion()
	u.overtakeStep()
	u.rejectRollout()
	u.awaitStepApproval(approvalTimeout)

	// This rollout will be cancelled. Its only step waits for an approval, so it deploys nothing.
	u.write("project/cancelled.yaml", "environments: {}\nsteps: [{type: com.gitlab.cd.steps.approval}]\n")
	u.run("rollout run cancelled.yaml --environments environments.json --until-approval")
	cancelled := u.newestRollout()
	u.run("cancel " + cancelled)
	u.fail("runs watch " + cancelled)

	u.run("rollout run flow.yaml --environments environments.json --until-approval --message launch" + approvalTimeout)
	waiting := u.newestRollout()
	u.run("runs approve " + waiting + " --comment passed")
	u.run("runs watch " + waiting + " --until-approval")
	if u.mode != releases.ControlPlane {
		u.stopBackgroundProcess()
	}
}

// revertAVersion rolls out two versions of the stack "versioned", and reverts the second one, which leaves a retained resource.
func (u *user) revertAVersion() {
	u.write("project/trial.yaml", "environments: {trial: {services: {versioned: {}}}}\nsteps: [{type: com.slipway.steps.deploy, environment: trial}]\n")
	for _, size := range []string{"small", "large"} {
		trial := map[string]any{"account": fakeaws.Account, "region": fakeaws.Region, "parameters": map[string]string{"Size": size}}
		u.write("project/trial.json", toJSON(map[string]any{"trial": trial}))
		u.run("rollout run trial.yaml --environments trial.json")
	}
	u.run("rollout revert trial")
}

// newestRollout returns the ID of the rollout that was started last.
func (u *user) newestRollout() string {
	var newest []struct{ ID string }
	check(json.Unmarshal([]byte(u.run("rollout list --limit 1 --json")), &newest))
	return newest[0].ID
}

// awaitStepApproval leaves a rollout whose only step waits for an approval, because its own plan deletes a secret.
func (u *user) awaitStepApproval(approvalTimeout string) {
	kept := `"App": ` + app("guarded", `"created"`)
	u.writeStack("guarded", kept+`, "Secret": `+secret("guarded", `"SecretString": "test"`))
	u.run("deploy --app apps/guarded --yes")
	u.writeStack("guarded", kept)
	u.write("project/trial.yaml", "supersede: true\nenvironments: {guarded: {services: {guarded: {}}}}\n"+
		"steps: [{type: com.slipway.steps.deploy, environment: guarded, options: {requireApproval: stateful}}]\n")
	u.write("project/trial.json", toJSON(map[string]any{"guarded": map[string]any{"account": fakeaws.Account, "region": fakeaws.Region}}))
	u.run("rollout run trial.yaml --app apps/guarded --environments trial.json --until-approval" + approvalTimeout)
}

// rotateByRollouts generates three values of a secret, which have 10, 11 and 12 characters. The last two are versions of rollouts.
func (u *user) rotateByRollouts() {
	u.run("deploy rotated --yes --parameters Length=10")
	u.write("project/trial.yaml", "environments: {vault: {services: {rotated: {}}}}\n"+
		"steps: [{type: com.slipway.steps.deploy, environment: vault, options: {allowChange: [stateful=rotated/Secret]}}]\n")
	for _, length := range []string{"11", "12"} {
		vault := map[string]any{"account": fakeaws.Account, "region": fakeaws.Region, "parameters": map[string]string{"Length": length}}
		u.write("project/trial.json", toJSON(map[string]any{"vault": vault}))
		u.run("rollout run trial.yaml --environments trial.json")
	}
}

// deployEarlierApp deploys a group with the stack "departed", which the app no longer has. The waiting rollout prunes that group at its end.
func (u *user) deployEarlierApp() {
	artifacts := map[string]any{}
	for _, name := range []string{"tidy", "departed"} {
		u.write("project/earlier/"+name+".template.json", `{"Resources": {"App": `+app(name, `"created"`)+`}}`)
		artifacts[name] = map[string]any{"type": "aws:cloudformation:stack", "properties": map[string]string{"templateFile": name + ".template.json"}}
	}
	u.write("project/earlier/manifest.json", toJSON(map[string]any{"version": "48.0.0", "artifacts": artifacts}))
	u.run("deploy --all --app earlier --group shop-home --yes")
	check(os.RemoveAll(u.path("project/earlier")))
}

// stopBackgroundProcess stops the process that `runs approve` has started, which would otherwise wait for the next approval. It finds
// the process through a file whose name starts with the process ID. Each background process has such a file, and removes it when it exits.
func (u *user) stopBackgroundProcess() {
	dir := u.path("cache/slipway/processes")
	if u.mode == releases.Local {
		dir = u.path("project/.slipway/processes")
	}
	time.Sleep(time.Second) // Give the process time to record that it is waiting.
	for _, file := range must(os.ReadDir(dir)) {
		pid, _, _ := strings.Cut(file.Name(), "-")
		check(syscall.Kill(must(strconv.Atoi(pid)), syscall.SIGINT))
	}
	await("the background process to exit", func() bool { return len(must(os.ReadDir(dir))) == 0 })
}

func useLocal(u *user) {
	u.deployStandaloneApps()
	u.deployStacks(func() {})
	u.deployService()
	u.run("deploy packaged --yes --build")
	u.run("deploy own-stack --yes --cloudformation AWS::AppConfig::Application")
	u.saveRiskyPlan()
	u.saveSkippedSnapshot()
	u.saveResetSetting()
	u.reviseTask()
	u.recreateAPIFunction()
	u.exhaustDelete()
	u.changeUnfinishedNested()
	u.leaveUnfinished()
	u.run("sandbox set-alarm errors ALARM --after-deploy --region eu-west-1 --account " + releases.StagingAccount)

	// These must be the last commands, because any later command would recover the interrupted runs.
	waiting := u.awaitUnfinishedDatabase()
	u.kill(deployInterrupted+" --sandbox-speed 1 --json-into interrupted.jsonl", func() {
		await("the second resource", func() bool {
			events, _ := os.ReadFile(u.path("project/interrupted.jsonl")) // Ignore the error, because the command may not have created the file yet.
			for line := range strings.Lines(string(events)) {
				if strings.Contains(line, `"logicalId":"Second"`) && strings.Contains(line, `"physicalId"`) {
					return true
				}
			}
			return false
		})
		time.Sleep(3 * time.Second) // Give the run time to start creating the database.
	})
	stop(waiting, os.Kill)
	u.finish()
}
