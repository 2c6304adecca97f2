//go:build outsidedata

package local

import (
	"cmp"
	"flag"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/outsidedata"
	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

var allUpgrades = flag.Bool("all-upgrades", false, "also deploy the upgrades whose first version has no stateful resource")

// refusedUpgrades can't be deployed in one step, in CloudFormation either. The value is a part of the error.
var refusedUpgrades = map[string]string{
	"aws-ec2-alpha--route-v2--4b90bfc3ce": "takes the name of",
	"aws-ecs-patterns--ec2--healthchecks-multiple-application-load-balanced-ecs-service--ff21c6913c": "nothing in the template is called",
	"aws-redshift-alpha--database-columnid--373b009fee":                                              "would overlap a deployed subnet",
	"aws-signer--aws-signer--signing-profile--0a6d102921":                                            "ProfileName: must match",
}

// The judge is the deploy itself: what it has taken out of the state, and what it has replaced.
func TestTheLevelsStopTheUpgradesThatLoseAResource(t *testing.T) {
	folder := filepath.Join(outsidedata.Corpus(t), "cdk-tests", "upgrades")
	upgrades := must(os.ReadDir(folder))(t)
	if len(upgrades) == 0 {
		t.Fatal("the corpus has no upgrades")
	}
	options := request.Options{SkipAssets: true, ForceStatefulRecreation: true, Replace: true, AllowHandlerChange: true}
	for _, upgrade := range sample.Of(t, upgrades) {
		t.Run(upgrade.Name(), func(t *testing.T) {
			first := filepath.Join(folder, upgrade.Name(), "before")
			if !*allUpgrades && !namesStatefulType(t, first) {
				t.Skip("it has no data to lose")
			}
			t.Parallel()
			p := openPlane(t, Options{Dir: t.TempDir()})
			if h := deployWith(t, p, readAssembly(t, first), options); h.Result != runlog.ResultSucceeded {
				t.Fatalf("the first version: %s", describeRun(t, p, h))
			}
			before := entriesOf(t, p)
			second := readAssembly(t, filepath.Join(folder, upgrade.Name(), "after"))
			h := submit(t, p, second, run.Submission{Command: runlog.CommandPlan, Of: runlog.CommandDeploy, Options: options})
			var risks planrisk.Risks
			if h.Result == runlog.ResultSucceeded {
				risks = planrisk.Of(must(p.PlanViews(t.Context(), h.RunID))(t))
				h = submit(t, p, second, run.Submission{Command: runlog.CommandDeploy, PlanRun: h.RunID, Options: options})
			}
			outcome := describeRun(t, p, h)
			if want := cmp.Or(refusedUpgrades[upgrade.Name()], string(runlog.ResultSucceeded)); !strings.Contains(outcome, want) {
				t.Fatalf("the second version: %s, want %q", outcome, want)
			}

			lost := lostSince(t, p, before, h.RunID)
			after := entriesOf(t, p)
			if len(lost) > 0 && !risks.MayDestroy() {
				t.Errorf("the plan is not destructive, and the deploy has deleted or replaced %q", lost)
			}
			stateful := slices.DeleteFunc(slices.Clone(lost), func(name string) bool {
				return !diff.Stateful(before[name]) || losesNoData(name, before, after)
			})
			var reasons []string
			for _, risk := range risks.Stateful {
				reasons = append(reasons, risk.LogicalID+" "+risk.Reason)
			}
			if len(stateful) > 0 && !risks.MayLoseData() {
				t.Errorf("the level stateful passes, and the deploy has deleted or replaced %q", stateful)
			}
			t.Logf("destructive=%t lost=%d stateful=%t lostStateful=%d %s",
				risks.MayDestroy(), len(lost), risks.MayLoseData(), len(stateful), strings.Join(reasons, "; "))
		})
	}
}

// No upgrade of the corpus deletes only a log group, so this test shows that the judge would count one.
func TestTheJudgeOfTheLevelsExemptsOnlyRetainedLogs(t *testing.T) {
	for policy, want := range map[string]bool{"": false, "Delete": false, "Retain": true} {
		logs := map[string]*state.Resource{"Logs": {ResourceType: "AWS::Logs::LogGroup", DeletionPolicy: policy, UpdateReplacePolicy: policy}}

		if got := losesNoData("Logs", logs, nil); got != want {
			t.Errorf("the removal of a log group with the policy %q is exempt: %t", policy, got)
		}
		if got := losesNoData("Logs", logs, logs); got != want {
			t.Errorf("the replacement of a log group with the policy %q is exempt: %t", policy, got)
		}
	}
}

// losesNoData reports whether a stateful resource that a deploy has removed or replaced is one that the level does not count. The resources
// of a nested stack have entries of their own, and nothing but the deploys writes to a parameter here.
func losesNoData(name string, before, after map[string]*state.Resource) bool {
	was := before[name]
	switch was.ResourceType {
	case "AWS::CloudFormation::Stack":
		return after[name] == nil
	case "AWS::SSM::Parameter":
		return true
	case "AWS::Logs::LogGroup":
		if after[name] != nil {
			return after[name].UpdateReplacePolicy == "Retain"
		}
		return diff.Retained(was.DeletionPolicy)
	}
	return false
}

// namesStatefulType reports whether any template of an assembly, nested or not, has a stateful resource.
func namesStatefulType(t *testing.T, dir string) (found bool) {
	typeName := regexp.MustCompile(`AWS::\w+::\w+`)
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || !strings.Contains(entry.Name(), ".template.") {
			return err
		}
		text := strings.ReplaceAll(string(must(os.ReadFile(path))(t)), "AWS::SSM::Parameter::Value", "")
		found = found || slices.ContainsFunc(typeName.FindAllString(text, -1), func(name string) bool {
			return diff.Stateful(&state.Resource{ResourceType: name})
		})
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}

// entriesOf returns the resources of all stacks by "stack/logical ID".
func entriesOf(t *testing.T, p *Plane) map[string]*state.Resource {
	entries := map[string]*state.Resource{}
	bucket := stackstate.New(p.States(), p.Log())
	for _, at := range must(bucket.List(t.Context()))(t) {
		files := bucket.Of(at)
		record, _, err := files.Load(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		for id, r := range record.Resources {
			entries[files.Name+"/"+id] = r
		}
	}
	return entries
}

// lostSince returns the keys of the resources that a deployment has removed or replaced, even under the same physical ID.
func lostSince(t *testing.T, p *Plane, before map[string]*state.Resource, deployment string) (lost []string) {
	replaced := map[string]bool{}
	for _, h := range must(p.Log().ListRuns(t.Context(), runlog.Filter{Root: deployment}))(t) {
		for _, op := range must(p.Log().Ops(t.Context(), h.RunID))(t) {
			if op.Action == plan.ActionReplace && op.Status == runlog.OpSucceeded {
				replaced[h.Stack.Name+"/"+op.LogicalID] = true
			}
		}
	}
	after := entriesOf(t, p)
	for name, was := range before {
		if is := after[name]; is == nil || is.PhysicalID != was.PhysicalID || replaced[name] {
			lost = append(lost, name)
		}
	}
	slices.Sort(lost)
	return lost
}
