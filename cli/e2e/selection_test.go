package e2e

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
)

// inEachMode runs a test with direct access to the state, and as the caller of a control plane.
func inEachMode(t *testing.T, k deployedProject, test func(deployedProject)) {
	t.Run("with the state", func(t *testing.T) {
		k.T = t
		test(k)
	})
	t.Run("through a control plane", func(t *testing.T) {
		k.T = t
		k.open = func(ctx context.Context, g command.GlobalFlags) (plane.Plane, error) {
			p, err := command.OpenPlane(ctx, g)
			return asControlPlane{p}, err
		}
		test(k)
	})
}

// expectWithout runs a command that must succeed, say some texts and not say another.
func (k deployedProject) expectWithout(line, unwanted string, says ...string) {
	k.Helper()
	if text := k.expectRun(line, command.ExitDone, says...); strings.Contains(text, unwanted) {
		k.Errorf("%s has printed %q:\n%s", line, unwanted, text)
	}
}

// logGroupAsOutput returns a template with a log group that is named after its stack, and with that name as an output.
func logGroupAsOutput(stack, output string) string {
	return fmt.Sprintf(`{"Resources": {"Log": {"Type": "AWS::Logs::LogGroup", "Properties": {"LogGroupName": "of-%s"}}},
		"Outputs": {%q: {"Value": {"Ref": "Log"}}}}`, stack, output)
}

func TestGlobsAndStagesSelectDeployedStacks(t *testing.T) {
	k := deployedProject{newInProcess(t, `{}`)}
	var artifacts []string
	for path, output := range map[string]string{
		"Tools": "Test", "Dev/Api": "ApiLog", "Dev/Web": "WebLog", "Prod/Api": "ProdLog", "Prod/Web": "ProdLog", "Test/Api": "TestLog",
	} {
		name := strings.ReplaceAll(path, "/", "-")
		k.write(name+".json", logGroupAsOutput(name, output))
		artifacts = append(artifacts, fmt.Sprintf(`%q: {"type": "aws:cloudformation:stack", "displayName": %q, "properties": {"templateFile": "%[1]s.json"}}`, name, path))
	}
	k.write("manifest.json", `{"version": "48.0.0", "artifacts": {`+strings.Join(artifacts, ",")+`}}`)
	k.expectRun("deploy Tools Dev/* Prod/Api --yes --app @", command.ExitDone)

	inEachMode(t, k, func(k deployedProject) {
		for _, dev := range []string{"Dev", "Dev/*", "Dev-*", "123456789012/Dev/*"} {
			k.expectWithout("outputs --env --app @ "+dev, "Prod", "ApiLog=of-Dev-Api\nWebLog=of-Dev-Web\n")
			k.expectWithout("logs --app @ "+dev, "Prod", "of-Dev-Api", "of-Dev-Web")
			k.expectWithout("drift --app @ "+dev, "Prod", "Dev-Api (", "Dev-Web (")
		}
		for _, line := range []string{"outputs", "logs", "drift"} {
			k.expectRun(line+" Prod --app @", command.ExitDone, "Prod-Api", "not deployed: Prod-Web")
			k.expectRun(line+" Test/* --app @", command.ExitFailed, "none of the selected stacks is deployed")
		}
		k.expectRun("drift --app @", command.ExitDone, "Tools (", "Dev-Web (", "Prod-Api (", "Leaving out the stacks that are not deployed")
		if text := k.expectRun("drift Dev Dev-Api --app @", command.ExitDone); strings.Count(text, "Dev-Api (") != 1 {
			k.Errorf("a stack that is selected twice is not checked once:\n%s", text)
		}
		k.expectWithout("drift Prod --revert --yes --app @", "Dev-", "Prod-Api (", "can't be read: Prod-Web")
		k.expectRun("drift Nowhere/* --app @", command.ExitFailed, `no stack matches "Nowhere/*"`, "Dev/Api")
		k.expectRun("outputs Dev/*", command.ExitFailed, "there is no app")
		k.expectRun("outputs Dev WebLog --app @", command.ExitDone, "of-Dev-Web\n")
		k.expectRun("outputs Dev ProdLog --app @", command.ExitFailed, `no stack of Dev has an output "ProdLog"`)
		k.expectRun("outputs Prod ProdLog --app @", command.ExitFailed, "several stacks have an output")
		k.expectRun("outputs Prod --env --app @", command.ExitDone, "Prod_Api_ProdLog=of-Prod-Api")
		k.expectRun("diagnose Dev/* --app @", command.ExitFailed, "matches several stacks")

		// These selections mean what they meant in release 0.6.0.
		k.expectRun("outputs --env --app @", command.ExitDone, "\nProdLog=of-Prod-Api")
		k.expectRun("outputs Test --app @", command.ExitDone, "of-Tools\n")
		k.expectWithout("logs * --app @", "Dev-", "of-Tools")
	})
}

func TestAPreviewSelectsItsOwnStacks(t *testing.T) {
	k := deployedProject{newInProcess(t, `{}`)}
	for _, name := range []string{"Api", "Api-mine", "Data"} {
		k.write(name+".json", logGroupAsOutput(name+".", strings.TrimSuffix(name, "-mine")+"Log"))
	}
	k.write("synth.sh", `case $CDK_CONTEXT_JSON in *mine*) name=Api-mine;; *) name=Api;; esac
cp "$(dirname "$0")"/*.json "$CDK_OUTDIR"
echo '{"version": "48.0.0", "artifacts": {"Data": {"type": "aws:cloudformation:stack", "properties": {"templateFile": "Data.json"}},
  "Api": {"type": "aws:cloudformation:stack", "properties": {"templateFile": "'$name'.json", "stackName": "'$name'"}}}}' >"$CDK_OUTDIR/manifest.json"
`)
	t.Chdir(k.dir)
	t.Setenv("SLIPWAY_APP", "sh cdk.out/synth.sh")
	k.expectRun("deploy --all --yes -o out", command.ExitDone)
	k.expectRun("deploy Api --preview mine --yes -o out", command.ExitDone)

	k.expectWithout("drift --preview mine", "Data", "Api-mine (")
	k.expectWithout("drift --all --preview mine --revert --yes", "Data")
	k.expectRun("drift --preview yours", command.ExitFailed, "preview yours has no stacks")
	inEachMode(t, k, func(k deployedProject) {
		k.expectRun("outputs --env --preview mine", command.ExitDone, "ApiLog=of-Api-mine.\nDataLog=of-Data.\n")
		k.expectWithout("logs --preview mine", "of-Api.", "of-Api-mine.")
		// Api is both the name of the permanent stack and the path of the preview's stack.
		k.expectRun("outputs Api", command.ExitDone, "of-Api.")
		k.expectRun("outputs Api --preview mine", command.ExitDone, "of-Api-mine.")
		k.expectRun("outputs ApiLog --preview mine", command.ExitDone, "of-Api-mine.")
		k.expectWithout("logs Api --preview mine", "of-Api.", "of-Api-mine.")
		k.expectRun("drift Api --preview mine", command.ExitDone, "Api-mine (")
		k.expectRun("outputs Web --preview mine", command.ExitFailed, `no stack matches "Web"`, "`slipway list --preview=mine")
		k.expectRun("outputs --preview=", command.ExitFailed)
	})
	k.expectRun("list --preview mine --long -o out", command.ExitDone, "Api-mine")
}
