package e2e

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/internal/testsupport/advice"
	"github.com/slipway-cdk/slipway/internal/testsupport/scripted"
	"github.com/slipway-cdk/slipway/internal/testsupport/standins/cloudformation"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// stagedWorld has the Stages Dev and Prod, in each of which the stack Api reads an output of the stack Data.
type stagedWorld struct {
	groupWorld
	cloudFormation *cloudformation.StandIn
}

// outputsIn lets the sandbox read the output that each stack in CloudFormation has.
type outputsIn struct{ cloudFormation *cloudformation.StandIn }

func (o outputsIn) CloudFormationOutputs(_ context.Context, _, _, _, stack string) (outputs map[string]any, _ error) {
	for _, s := range o.cloudFormation.Existing() {
		if s.Name == stack {
			outputs = map[string]any{"Name": "jobs"}
		}
	}
	return outputs, nil
}

func (outputsIn) CloudFormationExports(context.Context, string, string) (map[string]any, error) {
	return map[string]any{}, nil
}

func (outputsIn) StateBucketOf(context.Context, string, string, string, string) (objectstore.Store, error) {
	return nil, nil
}

// newStagedWorld deploys both Stages, and hands the named stacks to CloudFormation.
func newStagedWorld(t *testing.T, inCloudFormation ...string) stagedWorld {
	cloud := &scripted.Cloud{Live: map[string]scripted.Resource{}}
	w := stagedWorld{openGroupWorld(t), cloudformation.New(cloud)}
	w.plane.Engine.CloudFormation = w.cloudFormation
	w.plane.Engine.Lookups.ExternalStacks = outputsIn{w.cloudFormation}
	testfiles.Write(t, w.dir, "cdk.json", fmt.Sprintf(`{"app": %q}`, w.app))
	t.Chdir(w.dir)

	templates := w.synthStages("Jobs", 30)
	w.expect(command.ExitDone, "deploy ** --yes")

	resources, err := advice.Resources(t.Context(), w.plane)
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range resources {
		cloud.Live[r.PhysicalID] = scripted.Resource{}
	}

	for _, name := range inCloudFormation {
		r := resources[slices.IndexFunc(resources, func(r advice.Deployed) bool { return r.Stack.Name == name })]
		w.cloudFormation.Add(name, []byte(templates[name]), map[string]string{r.LogicalID: r.PhysicalID}).Outputs = map[string]string{"Name": "jobs"}
		w.expect(command.ExitDone, "state rm --yes --force "+name)
	}
	return w
}

func (w stagedWorld) synthStages(queue string, timeout int) map[string]string {
	stacks := []testfiles.Stack{{ID: "Data"}, {ID: "Api", DependsOn: []string{"Data"}}}
	templates := map[string]string{}
	for _, stage := range []string{"Dev", "Prod"} {
		const outputs = `"Outputs": {"Name": {"Value": {"Fn::Sub": "jobs"}}}`
		templates[stage+"-Data"] = fmt.Sprintf(`{`+outputs+`, "Resources": {%q: {"Type": "AWS::SQS::Queue", "Properties": {"VisibilityTimeout": %d},
			"Metadata": {"aws:cdk:path": "%s/Data/%[1]s/Resource"}}}}`, queue, timeout, stage)
		templates[stage+"-Api"] = fmt.Sprintf(`{`+outputs+`, "Resources": {"Log": {"Type": "AWS::Logs::LogGroup", "Properties": {"Tags": [
			{"Key": "queue", "Value": {"Fn::GetStackOutput": {"StackName": "%s-Data", "OutputName": "Name"}}}]}}}}`, stage)
	}
	testfiles.WriteStages(w, w.app, map[string][]testfiles.Stack{"Dev": stacks, "Prod": stacks}, templates)
	return templates
}

// production returns the states of the Stage Prod, and the stacks that CloudFormation has of it.
func (w stagedWorld) production() map[string]string {
	found, err := advice.States(w.Context(), w.plane, func(s addrs.StackRef) bool { return strings.HasPrefix(s.Name, "Prod") })
	if err != nil {
		w.Fatal(err)
	}
	for _, s := range w.cloudFormation.Existing() {
		if strings.HasPrefix(s.Name, "Prod") {
			found[s.Name] = string(s.Body)
		}
	}
	return found
}

var stacksOfStage = regexp.MustCompile(`Dev is a Stage(?s:.*)Name one of its stacks: Dev/Data, Dev/Api\.`)

// typeAndFollow runs a command, and then the commands that it advises. None of them may touch production.
func (w stagedWorld) typeAndFollow(args ...string) advice.Outcome {
	w.Helper()
	before := w.production()

	out := w.typeIn(append(args, "--local")...)
	for _, quoted := range advice.Commands(out.Text) {
		words, err := advice.Split(quoted)
		if err != nil {
			w.Fatal(err)
		}
		if followed := w.typeIn(words[1:]...); followed.Code != command.ExitDone {
			w.Errorf("%s advises %s, which fails:\n%s", args, quoted, followed.Text)
		}
	}

	if strings.Contains(out.Text, "--all") {
		w.Errorf("%s advises --all:\n%s", args, out.Text)
	}
	if !maps.Equal(before, w.production()) {
		w.Errorf("%s or its advice has changed production:\n%s", args, out.Text)
	}
	return out
}

// lineFor fills in a command's usage. It returns nil if the command takes no stack.
func lineFor(cmd *cobra.Command, stack, file string) []string {
	usage := strings.Fields(cmd.Use)[1:]
	if len(usage) == 0 || !regexp.MustCompile(`STACK|RUN|RESOURCE`).MatchString(usage[0]) {
		return nil
	}

	line := append(strings.Fields(cmd.CommandPath())[1:], stack)
	for _, word := range usage[1:] {
		if !strings.HasPrefix(word, "[") {
			line = append(line, cmp.Or(map[string]string{"FILE": file, "TO": "Tasks"}[word], "Jobs"))
		}
	}
	if cmd.Name() == "plan" {
		line = append(line, "-o", file)
	}
	return line
}

func TestEachCommandTakesAStageOrNamesItsStacks(t *testing.T) {
	var visit func(*cobra.Command)
	visit = func(cmd *cobra.Command) {
		for _, sub := range cmd.Commands() {
			visit(sub)
		}
		if lineFor(cmd, "", "") == nil || cmd.Hidden {
			return
		}

		t.Run(strings.TrimPrefix(cmd.CommandPath(), "slipway "), func(t *testing.T) {
			w := newStagedWorld(t)
			pulled, _ := w.execute("state", "pull", "Dev-Data")
			testfiles.Write(t, w.dir, "file.json", pulled)
			file := filepath.Join(w.dir, "file.json")
			if cmd.Name() != "export" { // It needs an unchanged app.
				w.synthStages("Jobs", 60)
			}
			if cmd.Name() == "revert" { // It needs an earlier version.
				w.expect(command.ExitDone, "deploy Dev/* --yes")
			}

			out := w.typeAndFollow(lineFor(cmd, "Dev", file)...)
			switch {
			case stacksOfStage.MatchString(out.Text) && cmd.Name() == "console": // With a stack, it would open a browser.
			case stacksOfStage.MatchString(out.Text):
				if named := w.typeAndFollow(lineFor(cmd, "Dev/Data", file)...); regexp.MustCompile(`Error: .*(is a Stage|not been deployed|not found)`).MatchString(named.Text) {
					t.Errorf("the advised stack is refused too:\n%s", named.Text)
				}
			case out.Code != command.ExitDone && out.Code != command.ExitInterrupted, !strings.Contains(cmd.Use, "[STACK"):
				t.Errorf("the command has neither taken the Stage nor named its stacks:\n%s", out.Text)
			}
		})
	}
	visit(command.Tree())
}

func TestTheWaysToMigrateAStageSpareTheOther(t *testing.T) {
	for _, lines := range []string{
		"migrate Dev", "migrate Dev/**", "migrate Dev-Data Dev-Api", "migrate --all !Prod", "migrate !Prod/*",
		"migrate Dev-Data", "diff Dev", "migrate Dev-Api; diff Dev",
	} {
		t.Run(lines, func(t *testing.T) {
			w := newStagedWorld(t, "Dev-Api", "Dev-Data", "Prod-Api", "Prod-Data")

			for line := range strings.SplitSeq(lines, ";") {
				w.typeAndFollow(strings.Fields(line)...)
			}
			w.wantStacks("Dev-Api", "Dev-Data")
		})
	}
}

func TestAMigrationAddsNoDependency(t *testing.T) {
	w := newStagedWorld(t, "Dev-Api", "Dev-Data", "Prod-Api", "Prod-Data")

	w.expect(command.ExitDone, "migrate */Api --yes --app "+w.app)
	w.wantStacks("Dev-Api", "Prod-Api")
}

func TestAnEntryKeepsTheResourceOfAStageThatLags(t *testing.T) {
	w := stagedWorld{groupWorld: openGroupWorld(t)}
	t.Chdir(w.app)
	w.synthStages("Jobs", 30)
	w.expect(command.ExitDone, "deploy ** --yes")
	w.synthStages("Jobs", 60)
	w.expect(command.ExitDone, "deploy Dev --yes")
	w.synthStages("Tasks", 60)

	w.expect(command.ExitDone, "refactor --dry-run", "Dev/Data/Jobs", "to Dev/Data/Tasks", "drop Prod/Data/Jobs")
	w.expect(command.ExitDone, "refactor --write", "!still drop", "!not certain")
	w.expect(command.ExitDone, "diff Prod --fail-on stateful", "1 to move")
}
