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
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/engine/waits"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestStoppingLeavesAnUnfinishedResourceThatIsNotAFailure(t *testing.T) {
	inEachIncident(t, pendingStream, func(in hangingShop) {
		deploy := in.hang(deployIncident)
		in.run(exitDone, "cancel Shop")
		out := deploy.ends(exitFailed).has("unfinished create Shop/Slow", "CANCELLED", "1 unfinished").lacks("FAILED", "Error")
		if n := strings.Count(out.text, "`slipway rollback"); n != 1 {
			in.Errorf("the rollback is advised %d times, want once", n)
		}

		in.run(exitDone, "events Shop").has("unfinished create Slow").lacks("FAILED")
		in.run(exitDone, "diagnose Shop").has("Root cause: the run was cancelled", "1 unfinished").lacks("could not")
		show := in.run(exitDone, "runs show Shop").has("UNFINISHED", "`slipway rollback").lacks("FAILED")
		in.run(exitFailed, "runs watch Shop --json").has(`"unfinished": [`, `"unfinished": 1`)
		in.run(exitDone, "diff Shop --app app").has("the deploy takes over its wait")

		again := in.start(show.advised("deploy") + " --yes")
		again.waits()
		in.stall(false)
		again.ends(exitDone)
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

		deploy.ends(exitFailed).has("unfinished create", "1 operation failed").lacks("Error:", "StackFailed")
		in.run(exitDone, "diagnose Shop").has("Root cause: could not create Seed").lacks("Also:")
	})
}

func TestStoppingKeepsAHandlersWaitUntilTheAdvisedForceUnlock(t *testing.T) {
	inEachIncident(t, silentHandler, func(in hangingShop) {
		deploy := in.hang(deployIncident)
		in.run(exitFailed, deployIncident).has("`slipway cancel ").lacks("force-unlock")
		unlock := in.run(exitDone, "cancel Shop").has("the create of Shop/Seed").advised("force-unlock")
		deploy.waits().has("the handler may still be working", unlock)
		in.run(exitDone, "runs show Shop").has("the handler may still be working", unlock)
		in.run(exitFailed, deployIncident).has("is locked", "Shop/Seed", unlock).lacks("slipway cancel")

		in.run(exitFailed, "rollback Shop --yes").has(unlock)
		if in.mode == "" {
			in.run(exitFailed, "force-unlock Shop").has("`slipway force-unlock Shop --direct --state-bucket=team-state`")
		}

		in.start(unlock).ends(exitDone).has("Unlocked stack Shop", "Shop/Seed (Custom::Seed) may still be running in its handler")
		in.stall(false)
		in.run(exitDone, deployIncident)
		deploy.ends(exitFailed)
	})
}

func TestStoppingByForceShowsWhatTheRecoveryWaitsFor(t *testing.T) {
	inEachIncident(t, silentHandler, func(in hangingShop) {
		deploy := in.hang(deployIncident)
		in.start("force-unlock Shop" + directMode).ends(exitDone)
		in.stall(false)

		in.run(exitDone, deployIncident).has("waits for the create of Shop/Seed")
		deploy.ends(exitFailed)
	})
}

func TestStoppingByForceNamesWhatAnOperationLeaves(t *testing.T) {
	for want, op := range map[string]runlog.Op{
		"may leave a running canary":                        {Action: "update", PhysicalID: "live", Leaves: "a running canary"},
		"may leave a resource that the state does not list": {Action: "create"},
		"may go on in AWS":                                  {Action: "create", PhysicalID: "live"},
	} {
		printed{t, leftBehindByOperation(waits.Wait{Op: op})}.has(want)
	}
}

func TestStoppingDoesNotPromiseToGiveUpADeleteByCloudControl(t *testing.T) {
	const exception = "except for a delete that Cloud Control has accepted"
	notice := func(action string) printed {
		return printed{t, keptWaitsNotice([]waits.Wait{{Op: runlog.Op{Action: action}}}, "you", "`slipway force-unlock Shop`")}
	}

	notice("delete").has(exception)
	notice("create").lacks(exception)
}

func TestStoppingARollout(t *testing.T) {
	inEachIncident(t, pendingStream, func(in hangingShop) {
		testfiles.Write(in, ".", "flow.yaml", `steps: [{type: deploy, environment: staging}]`)
		testfiles.Write(in, ".", "environments.yaml", `staging: {account: "123456789012", region: us-east-1}`)
		rollout := in.hang("rollout run flow.yaml --environments environments.yaml --app app")
		out := rollout.output().has("The rollout waits for the create of Shop/Slow")

		in.run(exitDone, "cancel "+regexp.MustCompile(`\b\d{18}\b`).FindString(out.text))
		rollout.ends(exitFailed).has("cancelled")
		in.run(exitDone, "runs show Shop").has("UNFINISHED")
	})
}

func TestStoppingWithSIGTERMThenFollowingTheAdvice(t *testing.T) {
	t.Parallel()
	for command, want := range map[string]string{"rollback": "good", "deploy": "fixed"} {
		t.Run(command, func(t *testing.T) {
			t.Parallel()
			p := newProject(t)
			version := func(image string) {
				p.write("line.template.json", `{"Resources": {
					"Task": {"Type": "AWS::ECS::TaskDefinition", "Properties": {"Family": "`+image+`", "ContainerDefinitions": [{"Name": "web", "Image": "`+image+`"}]}},
					"Web": {"Type": "AWS::ECS::Service", "Properties": {"TaskDefinition": {"Ref": "Task"}}}}}`)
			}
			version("good")
			p.piped(exitDone, "deploy --yes --full-wait --app app")

			version("bad")
			x := p.begin(slow("deploy", "--full-wait", "--verbose", "--sandbox-speed", "1")...)
			x.until("updating line/Web")
			if err := x.cmd.Process.Signal(syscall.SIGTERM); err != nil {
				t.Fatal(err)
			}
			x.end(exitInterrupted)
			out := printed{t, x.stderr.String() + x.stdout.String()}.has("unfinished update line/Web", "1 unfinished").lacks("FAILED")

			version("fixed")
			p.piped(exitDone, out.advised(command)+" --yes")
			var live []views.SandboxEntry
			p.slipway(&live, "sandbox", "list")
			i := slices.IndexFunc(live, func(r views.SandboxEntry) bool { return r.Type == "AWS::ECS::Service" })
			if got := fmt.Sprint(live[i].Properties["TaskDefinition"]); !strings.Contains(got, "/"+want+":") {
				t.Errorf("the service runs %s, want the version %s", got, want)
			}
		})
	}
}
