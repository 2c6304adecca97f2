package command

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/testsupport/clitest"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/waits"
)

func TestStoppingLeavesAnUnfinishedResourceThatIsNotAFailure(t *testing.T) {
	inEachIncident(t, pendingStream, func(in hangingShop) {
		deploy := in.hang(deployIncident)
		in.run(ExitDone, "cancel Shop")
		out := deploy.ends(ExitFailed).Has("unfinished create Shop/Slow", "CANCELLED", "1 unfinished").Lacks("FAILED", "Error")
		if n := strings.Count(out.Text, "`slipway rollback"); n != 1 {
			in.Errorf("the rollback is advised %d times, want once", n)
		}

		in.run(ExitDone, "events Shop").Has("unfinished create Slow").Lacks("FAILED")
		in.run(ExitDone, "diagnose Shop").Has("Root cause: the run was cancelled", "1 unfinished").Lacks("could not")
		show := in.run(ExitDone, "runs show Shop").Has("UNFINISHED", "`slipway rollback").Lacks("FAILED")
		in.run(ExitFailed, "runs watch Shop --json").Has(`"unfinished": [`, `"unfinished": 1`)
		in.run(ExitDone, "diff Shop --app app").Has("the deploy takes over its wait")

		again := in.start(advisedIn(show, "deploy") + " --yes")
		again.waits()
		in.stall(false)
		again.ends(ExitDone)
	})
}

func TestStoppingAfterAFailureBlamesOnlyThatFailure(t *testing.T) {
	const nested = `"In": {"Type": "AWS::CloudFormation::Stack", "Metadata": {"aws:asset:path": "in.json"},
		"Properties": {"TemplateURL": "https://s3.amazonaws.com/b/in.json"}},
		"Seed": {"Type": "Custom::Seed", "Properties": {"ServiceToken": "arn:aws:sns:us-east-1:123456789012:handler", "ServiceTimeout": "90"}}`

	inEachIncident(t, nested, func(in hangingShop) {
		testfiles.Write(in, "app", "in.json", `{"Resources": {`+pendingStream+`}}`)
		deploy := in.hang(deployIncident)
		time.Sleep(time.Minute)
		in.stall(false)

		deploy.ends(ExitFailed).Has("unfinished create", "1 operation failed").Lacks("Error:", "StackFailed")
		in.run(ExitDone, "diagnose Shop").Has("Root cause: could not create Seed").Lacks("Also:")
	})
}

func TestStoppingKeepsAHandlersWaitUntilTheAdvisedForceUnlock(t *testing.T) {
	inEachIncident(t, silentHandler, func(in hangingShop) {
		deploy := in.hang(deployIncident)
		in.run(ExitFailed, deployIncident).Has("`slipway cancel ").Lacks("force-unlock")
		unlock := advisedIn(in.run(ExitDone, "cancel Shop").Has("the create of Shop/Seed"), "force-unlock")
		deploy.waits().Has("the handler may still be working", unlock)
		in.run(ExitDone, "runs show Shop").Has("the handler may still be working", unlock)
		in.run(ExitFailed, deployIncident).Has("is locked", "Shop/Seed", unlock).Lacks("slipway cancel")

		in.run(ExitFailed, "rollback Shop --yes").Has(unlock)
		if in.mode == "" {
			in.run(ExitFailed, "force-unlock Shop").Has("`slipway force-unlock Shop --direct --state-bucket=team-state`")
		}

		in.start(unlock).ends(ExitDone).Has("Unlocked stack Shop", "Shop/Seed (Custom::Seed) may still be running in its handler")
		in.stall(false)
		in.run(ExitDone, deployIncident)
		deploy.ends(ExitFailed)
	})
}

func TestStoppingByForceShowsWhatTheRecoveryWaitsFor(t *testing.T) {
	inEachIncident(t, silentHandler, func(in hangingShop) {
		deploy := in.hang(deployIncident)
		in.start("force-unlock Shop" + directMode).ends(ExitDone)
		in.stall(false)

		in.run(ExitDone, deployIncident).Has("waits for the create of Shop/Seed")
		deploy.ends(ExitFailed)
	})
}

func TestStoppingByForceNamesWhatAnOperationLeaves(t *testing.T) {
	for want, op := range map[string]runlog.Op{
		"may leave a running canary":                        {Action: "update", PhysicalID: "live", Leaves: "a running canary"},
		"may leave a resource that the state does not list": {Action: "create"},
		"may go on in AWS":                                  {Action: "create", PhysicalID: "live"},
	} {
		clitest.Output(t, leftBehindByOperation(waits.Wait{Op: op})).Has(want)
	}
}

func TestStoppingDoesNotPromiseToGiveUpADeleteByCloudControl(t *testing.T) {
	const exception = "except for a delete that Cloud Control has accepted"
	notice := func(action string) clitest.Printed {
		return clitest.Output(t, keptWaitsNotice([]waits.Wait{{Op: runlog.Op{Action: plan.Action(action)}}}, "you", diag.Slipway("force-unlock", "Shop")).Plain)
	}

	notice("delete").Has(exception)
	notice("create").Lacks(exception)
}

func TestStoppingARollout(t *testing.T) {
	inEachIncident(t, pendingStream, func(in hangingShop) {
		testfiles.Write(in, ".", "flow.yaml", `steps: [{type: deploy, environment: staging}]`)
		testfiles.Write(in, ".", "environments.yaml", `staging: {account: "123456789012", region: us-east-1}`)
		rollout := in.hang("rollout run flow.yaml --environments environments.yaml --app app")
		out := rollout.output().Has("The rollout waits for the create of Shop/Slow")

		in.run(ExitDone, "cancel "+regexp.MustCompile(`\b\d{18}\b`).FindString(out.Text))
		rollout.ends(ExitFailed).Has("cancelled")
		in.run(ExitDone, "runs show Shop").Has("UNFINISHED")
	})
}

func TestStoppingWithSIGTERMThenFollowingTheAdvice(t *testing.T) {
	t.Parallel()
	for command, want := range map[string]string{"rollback": "good", "deploy": "fixed"} {
		t.Run(command, func(t *testing.T) {
			t.Parallel()
			p := clitest.NewProject(t)
			version := func(image string) {
				p.Write("line.template.json", `{"Resources": {
					"Task": {"Type": "AWS::ECS::TaskDefinition", "Properties": {"Family": "`+image+`", "ContainerDefinitions": [{"Name": "web", "Image": "`+image+`"}]}},
					"Web": {"Type": "AWS::ECS::Service", "Properties": {"TaskDefinition": {"Ref": "Task"}}}}}`)
			}
			version("good")
			p.Piped(ExitDone, "deploy --yes --full-wait --app app")

			version("bad")
			x := p.Begin(clitest.Slow("deploy", "--full-wait", "--verbose", "--sandbox-speed", "1")...)
			x.Until("updating line/Web")
			if err := x.Cmd.Process.Signal(syscall.SIGTERM); err != nil {
				t.Fatal(err)
			}
			x.End(ExitInterrupted)
			out := clitest.Output(t, x.Stderr()+x.Stdout()).Has("unfinished update line/Web", "1 unfinished").Lacks("FAILED")

			version("fixed")
			p.Piped(ExitDone, advisedIn(out, command)+" --yes")
			var live []views.SandboxEntry
			p.Slipway(&live, "sandbox", "list")
			i := slices.IndexFunc(live, func(r views.SandboxEntry) bool { return r.Type == "AWS::ECS::Service" })
			if got := fmt.Sprint(live[i].Properties["TaskDefinition"]); !strings.Contains(got, "/"+want+":") {
				t.Errorf("the service runs %s, want the version %s", got, want)
			}
		})
	}
}
