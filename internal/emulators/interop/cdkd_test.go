//go:build emulators

package interop

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/unfinished"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

func newCdkdWorld(t *testing.T) *world {
	if os.Getenv("CDKD") == "" {
		t.Skip("CDKD does not name cdkd's program")
	}
	w := newWorld(t)
	w.env = append(w.env, "CDKD_NO_LIVE=1")
	return w
}

func (w *world) cdkd(line string) *exec.Cmd {
	return w.command("node", append([]string{os.Getenv("CDKD")}, strings.Fields(line)...)...)
}

// stackDiff is one stack in the diff output of Slipway or cdkd.
type stackDiff struct {
	Stack   string
	Changes []struct{ LogicalID, Action, ChangeType string }
	// Outputs and OutputChanges both list the changed outputs. Slipway sets Outputs, and cdkd sets OutputChanges.
	Outputs, OutputChanges []struct{ Name string }
	// Children is set only by cdkd.
	Children []stackDiff
}

// changeLines returns one line per change. It lists a stack's changed outputs only if none of the stack's resources change.
func changeLines(stacks []stackDiff) (lines []string) {
	for _, s := range stacks {
		for _, c := range s.Changes {
			lines = append(lines, s.Stack+" "+c.LogicalID+" "+c.Action+strings.ToLower(c.ChangeType))
		}
		if outputs := append(s.Outputs, s.OutputChanges...); len(s.Changes) == 0 && len(outputs) > 0 {
			lines = append(lines, fmt.Sprint(s.Stack, outputs))
		}
		lines = append(lines, changeLines(s.Children)...)
	}
	slices.Sort(lines)
	return lines
}

func (w *world) slipwayDiff() []string {
	w.Helper()
	out, _ := w.run(0, w.slipway("diff ** --json"))
	var doc struct{ Stacks []stackDiff }
	w.ok(json.Unmarshal([]byte(out), &doc))
	return changeLines(doc.Stacks)
}

func (w *world) cdkdDiff() []string {
	w.Helper()
	out, _ := w.run(0, w.cdkd("diff ** --recursive --json"))
	var stacks []stackDiff
	w.ok(json.Unmarshal([]byte(out), &stacks))
	return changeLines(stacks)
}

func (w *world) expect(got []string, want ...string) {
	w.Helper()
	if !slices.Equal(got, want) {
		w.Errorf("got %q, want %q", got, want)
	}
}

// tool is Slipway or cdkd, with the commands and flags in which they differ.
type tool struct {
	command   func(*world, string) *exec.Cmd
	diff      func(*world) []string
	orphan    string
	isSlipway bool
}

var tools = map[string]tool{
	"slipway": {(*world).slipway, (*world).slipwayDiff, "orphan App App/Subject", true},
	"cdkd":    {(*world).cdkd, (*world).cdkdDiff, "orphan App/Subject", false},
}

func TestNeitherToolSeesChangesAfterTheOthersDeploy(t *testing.T) {
	for _, app := range []string{"messaging", "function", "storage", "references", "exports", "nested"} {
		for _, pair := range [][2]string{{"slipway", "cdkd"}, {"cdkd", "slipway"}} {
			t.Run(app+"-by-"+pair[0], func(t *testing.T) {
				t.Parallel()
				newCdkdWorld(t).runLifecycle(app, tools[pair[0]], tools[pair[1]])
			})
		}
	}
}

func TestAnExportedReferenceIsNoChangeToEitherTool(t *testing.T) {
	for _, pair := range [][2]string{{"slipway", "cdkd"}, {"cdkd", "slipway"}} {
		w := newCdkdWorld(t)
		w.write("published", 1, 1, nil)
		for i, name := range pair {
			w.run(0, tools[name].command(w, "deploy --all --yes"))
			w.expect(tools[pair[1-i]].diff(w))
			w.mustRun("diff App --exclusively --fail")
		}
	}
}

func (w *world) runLifecycle(app string, actor, other tool) {
	step := func(line string, want ...string) {
		w.Helper()
		w.run(0, actor.command(w, line+" --yes"))
		w.expect(other.diff(w), want...)
	}
	w.write(app, 1, 1, nil)
	all := w.slipwayDiff()
	step("deploy --all")
	run := must2(w.states.LoadDeployments(w.Context(), "App", region)).Runs[0].RunID
	if printed, _ := w.run(0, other.command(w, "events App --run "+run)); !strings.Contains(printed, "Subject") {
		w.Errorf("the other tool tells of the deploy:\n%s", printed)
	}
	w.write(app, 2, 1, nil)
	step("deploy --all")
	w.write(app, 2, 2, nil)
	step("deploy --all --force-stateful-recreation")

	w.write(app, 2, 2, object{
		"Knob":   object{"Type": "AWS::SSM::Parameter", "Properties": object{"Name": "/knob", "Type": "String", "Value": "middle"}},
		"Added":  object{"Type": "AWS::SNS::Topic"},
		"Broken": object{"Type": "AWS::SNS::Topic", "DependsOn": []string{"Knob", "Added"}, "Properties": object{"DisplayName": "{{resolve:secretsmanager:missing}}"}},
	})
	w.run(1, actor.command(w, "deploy --all --no-rollback --yes"))
	if w.loadState("App").Resources["Added"] == nil {
		w.Fatal("the failed deploy has left nothing to undo")
	}
	w.write(app, 2, 2, nil)
	step("rollback App")

	w.parameter("/knob", "high")
	if app == "storage" && !actor.isSlipway {
		w.run(2, actor.command(w, "drift App --accept --yes")) // cdkd can't read its own rule and log group from the emulator.
		w.expect(other.diff(w))
	} else {
		step("drift App --accept")
	}
	w.expect([]string{fmt.Sprint(w.loadState("App").Resources["Knob"].ObservedProperties["Value"])}, "high")

	subject := w.loadState("App").Resources["Subject"].PhysicalID
	step(actor.orphan, "App Subject create")
	step("import App --resource Subject=" + subject)
	if actor.isSlipway {
		w.checkNoSecretsStored()
	}
	step("destroy --all", all...)
}

func must2[T any](v T, _ string, err error) T { return must(v, err) }

// added lists the JSON fields that each version of the state format introduces. The fields in "record" go at the top level of the stack's
// state. The fields in "resource" go into the entry of the test's resource "Jobs".
var added = map[int]struct{ record, resource string }{
	9:  {record: `{"exportNames": []}`},
	10: {resource: `{"observedBaselineRefused": true, "observedBaselineRefusalReason": "unverifiable-parameter"}`},
	11: {resource: `{"noEchoAttributeNames": ["Token"]}`},
	12: {resource: `{"referenceProvenance": {"{{resolve:ssm:/secure}}": {"region": "us-east-1", "versions": ["1"]}}}`},
	13: {`{"stackInstanceId": "11111111-2222-4333-8444-555555555555"}`, `{"nameGeneration": 2}`},
	14: {resource: `{"unsettledProperties": ["RedrivePolicy"]}`},
	15: {resource: `{"unsettledItems": {"RedrivePolicy": ["maxReceiveCount"]}}`},
	16: {record: `{"stackIdFromInstance": true}`},
	17: {resource: `{"noEchoValueMacs": {"Tags": {"Word": "kms-hmac-sha256:arn:aws:kms:us-east-1:111111111111:key/1:AAAA"}}}`},
	18: {resource: `{"referenceProvenance": {"{{resolve:ssm:/secure}}": {"region": "us-east-1", "versions": ["1"], "versionsSent": true}}}`},
}

// This test does not need the cdkd releases that write these formats. It adds each format's fields to a state of the oldest one.
func TestNewerFormatsKeepTheirVersionAndTheirFields(t *testing.T) {
	w := newWorld(t)
	w.env = append(w.env, state.FormatVariable+"=8")
	w.write("messaging", 1, 1, nil)
	w.mustRun("deploy --all --yes")
	key, subject := w.states.StateKey("App", region), w.loadState("App").Resources["Subject"].PhysicalID
	stored := func() (record, jobs object) {
		w.ok(json.Unmarshal(must(w.states.Objects.Get(t.Context(), key)).Body, &record))
		return record, record["resources"].(object)["Jobs"].(object)
	}
	for version := 9; version < 9+len(added); version++ {
		record, jobs := stored()
		for v := 9; v <= version; v++ {
			w.ok(json.Unmarshal([]byte(cmp.Or(added[v].record, "{}")), &record))
			w.ok(json.Unmarshal([]byte(cmp.Or(added[v].resource, "{}")), &jobs))
		}
		record["version"] = float64(version)
		must(w.states.Objects.Put(t.Context(), key, must(json.Marshal(record)), objectstore.Condition{}))

		w.mustRun("orphan App Subject --yes", "import App --yes --resource Subject="+subject)
		after, jobsAfter := stored()
		for _, member := range []string{"version", "exportNames", "stackInstanceId", "stackIdFromInstance"} {
			w.expect([]string{fmt.Sprint(member, after[member])}, fmt.Sprint(member, record[member]))
		}
		w.expect([]string{fmt.Sprint(jobsAfter)}, fmt.Sprint(jobs))
		if version < 14 {
			w.expect(w.slipwayDiff())
		} else {
			w.expect(w.slipwayDiff(), "App Jobs update")
		}

		w.write("messaging", version, version, nil)
		w.parameter("/knob", strconv.Itoa(version))
		w.mustRun("deploy --all --yes --force-stateful-recreation", "drift App --accept --yes", "diff --fail")
		if got := w.loadState("App").Version; got != min(version, state.DefaultVersion) {
			t.Errorf("format %d has become %d", version, got)
		}
	}
	w.mustRun("destroy --all --yes")
}

func TestCdkdOpensAStateWithAnUnfinishedResource(t *testing.T) {
	w := newCdkdWorld(t)
	w.write("messaging", 1, 1, nil)
	w.mustRun("deploy --all --yes")

	record, etag, err := w.states.Load(t.Context(), "App", region)
	w.ok(err)
	record.Resources["Jobs"].UnsettledProperties = []string{"RedrivePolicy"}
	unfinished.Mark(record.Resources["Jobs"], provider.Unfinished{})
	must(w.states.Save(t.Context(), record, etag))

	w.expect(w.slipwayDiff(), "App Jobs update")
	w.run(0, w.cdkd("deploy --all --yes"))
	w.mustRun("deploy --all --yes", "diff --fail")
	w.expect(w.cdkdDiff())
}
