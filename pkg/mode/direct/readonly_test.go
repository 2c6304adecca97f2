package direct

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	gocmp "github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/internal/emulators/faultproxy"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/plancheck"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// comparison is the result of a diff.
type comparison struct {
	views []plan.StackView
	// unchecked has the summaries of the warnings about what was not checked.
	unchecked string
}

func (c comparison) counts() string { return plancheck.Count(c.views).String() }

// diffReadOnly plans stacks on a read-only Plane, whose requests to the given services are denied. It fails the test if the Plane sends a
// write to the state bucket, reads the files of a run or changes anything else.
func (l *laptop) diffReadOnly(stacks []*assembly.Stack, denied ...string) comparison {
	l.Helper()
	reader := l.colleague()
	reader.fault = func(_ int, r *http.Request) answer {
		ofRun := strings.Contains(r.URL.Path, "/slipway/runs/") || strings.Contains(r.URL.Path, "/slipway/log/")
		if writesToS3(r) || (ofRun && signedFor(r, "s3")) {
			l.Errorf("the diff sends %s %s", r.Method, r.URL.Path)
		}
		if !slices.ContainsFunc(denied, func(service string) bool { return signedFor(r, service) }) {
			return nil
		}
		return deny
	}
	before, err := l.cloud.Snapshot()
	l.must(err)
	reader.parameters = l.parameters
	c := reader.compare(stacks)
	after, err := l.cloud.Snapshot()
	l.must(err)
	if !bytes.Equal(before, after) {
		l.Errorf("the diff has changed the account (-before +after):\n%s", gocmp.Diff(string(before), string(after)))
	}
	return c
}

func signedFor(r *http.Request, service string) bool {
	return strings.Contains(r.Header.Get("Authorization"), "/"+service+"/")
}

func writesToS3(r *http.Request) bool {
	return signedFor(r, "s3") && r.Method != http.MethodGet && r.Method != http.MethodHead
}

// compare plans stacks on a read-only Plane.
func (l *laptop) compare(stacks []*assembly.Stack) (c comparison) {
	l.Helper()
	l.readOnly = true
	l.must(l.command(func(p plane.Plane) error {
		runID, err := p.Submit(l.Context(), &assembly.Assembly{}, stacks, run.Submission{
			Command: runlog.CommandPlan, Of: runlog.CommandDeploy, Options: request.Options{Lenient: true}, Parameters: l.parameters, Transient: true, ReadOnly: true,
		})
		if err != nil {
			return err
		}
		h, err := p.Wait(l.Context(), runID)
		if err := cmp.Or(err, failureOf(h)); err != nil {
			return err
		}
		for _, d := range h.Diagnostics {
			switch d.Code {
			case codes.NotChecked:
				c.unchecked += d.Summary + "\n"
			case "macro_stack_left":
				l.Errorf("the diff warns: %v", d)
			}
		}
		c.views, err = p.PlanViews(l.Context(), runID)
		return err
	}))
	return c
}

func deny(r *http.Request) (*http.Response, error) {
	var body []byte
	if r.Body != nil {
		body, _ = io.ReadAll(r.Body) // It is in memory.
	}
	w := httptest.NewRecorder()
	faultproxy.Deny(w, r, body, "not authorized")
	return w.Result(), nil
}

func (l *laptop) wantDiff(c comparison, counts, unchecked string) {
	l.Helper()
	if c.counts() != counts || !strings.Contains(c.unchecked, unchecked) || (unchecked == "") != (c.unchecked == "") {
		l.Errorf("the diff has %q and warns of %q, want %q and %q", c.counts(), c.unchecked, counts, unchecked)
	}
}

// withStream returns the stack App with one stream, whose name and tag are expressions. rest has the template's other sections.
func withStream(name, tag, rest string) []*assembly.Stack {
	return []*assembly.Stack{{ID: "App", Name: "App", Template: fmt.Appendf(nil,
		`{%s"Resources": {"A": {"Type": "AWS::Kinesis::Stream", "Properties": {"Name": %s, "Tags": [{"Key": "v", "Value": %s}]}}}}`, rest, name, tag)}}
}

func TestAReadOnlyPlaneComparesSecretsOnlyWithTheKey(t *testing.T) {
	const token = `"Parameters": {"Token": {"Type": "String", "NoEcho": true}},`
	const output = `"Outputs": {"Out": {"Value": {"Ref": "Token"}}},`
	const condition = `"Conditions": {"Is": {"Fn::Equals": [{"Ref": "Token"}, "one"]}},`
	onLaptop(t, []string{"A a 1"}, func(l *laptop) {
		give := func(value string) { l.parameters = map[string]map[string]string{"App": {"Token": value}} }
		app := withStream(`"a"`, `{"Ref": "Token"}`, token+output)
		give("one")
		l.wantDiff(l.diffReadOnly(app), "1 to update, 1 output to change, 0 unchanged", "") // There is no key yet.
		l.must(l.deployStacks(app))
		l.wantDiff(l.diffReadOnly(app), "no changes, 1 unchanged", "")
		give("two")
		l.wantDiff(l.diffReadOnly(app), "1 to update, 1 output to change, 0 unchanged", "")
		for _, parameters := range []map[string]map[string]string{l.parameters, nil} {
			l.parameters = parameters
			c := l.diffReadOnly(app, "ssm")
			l.wantDiff(c, "1 to update, 1 output to change, 0 unchanged", "A.Tags.0.Value, Outputs.Out")
			if risks := planrisk.Of(c.views); risks.MayDestroy() || !c.views[0].Changes[0].Speculative {
				l.Errorf("the change is %+v, want a possible update in place", c.views[0].Changes[0])
			}
		}

		give("one")
		app = withStream(`"a"`, `{"Fn::If": ["Is", "1", "2"]}`, token+condition)
		l.must(l.deployStacks(app))
		l.wantDiff(l.diffReadOnly(app, "ssm"), "no changes, 1 unchanged", "")
		l.parameters = nil
		l.wantDiff(l.diffReadOnly(app), "no changes, 1 unchanged", "")
		l.wantDiff(l.diffReadOnly(app, "ssm"), "1 stack not compared, 0 unchanged", "the condition Is needs the parameter Token or the key")
	})
}

func TestAReadOnlyPlaneSaysWhichLookupsAndMacrosAreDenied(t *testing.T) {
	const transform = `"Transform": "Macro",`
	const notCompared = "1 stack not compared, 0 unchanged"
	onLaptop(t, []string{"A a 1"}, func(l *laptop) {
		for _, c := range []struct{ tag, rest, denied, counts, unchecked string }{
			{`"2"`, transform, "", "1 to update, 0 unchanged", ""},
			{`"2"`, transform + strings.Repeat(" ", 60_000), "", "1 to update, 0 unchanged", ""},
			{`"1"`, transform, "cloudformation", notCompared, "the role may not run its macros"},
			{`{"Ref": "P"}`, `"Parameters": {"P": {"Type": "AWS::SSM::Parameter::Value<String>", "Default": "/p"}},`, "ssm", notCompared, "SSM parameter /p"},
			{`{"Fn::Select": [0, {"Fn::GetAZs": ""}]}`, "", "ec2", notCompared, "availability zones"},
			{`{"Fn::ImportValue": "Theirs"}`, "", "cloudformation", notCompared, "Theirs"},
		} {
			found := l.diffReadOnly(withStream(`"a"`, c.tag, c.rest), strings.Fields(c.denied)...)
			l.wantDiff(found, c.counts, c.unchecked)
			if c.counts == notCompared && !planrisk.Of(found.views).MayLoseData() {
				l.Errorf("a diff that warns of %q counts as safe", c.unchecked)
			}
		}
	})
}

func TestAReadOnlyPlaneUploadsOnlyALargeTemplateWithMacros(t *testing.T) {
	large := withStream(`"a"`, `"2"`, `"Transform": "Macro", "Metadata": {"Text": "`+strings.Repeat("x", 60_000)+`"},`)
	onLaptop(t, []string{"A a 1"}, func(l *laptop) {
		diff := func(mayUpload bool) comparison {
			reader := l.colleague()
			reader.fault = func(_ int, r *http.Request) answer {
				switch {
				case !writesToS3(r):
				case !strings.Contains(r.URL.Path, layout.Template.Prefix()):
					l.Errorf("the diff sends %s %s", r.Method, r.URL.Path)
				case !mayUpload:
					return deny
				}
				return nil
			}
			return reader.compare(large)
		}
		l.wantDiff(diff(false), "1 stack not compared, 0 unchanged", "too large to expand without an upload")
		l.wantDiff(diff(true), "1 to update, 0 unchanged", "")
	})
}

func TestAReadOnlyPlaneSaysIfItMayNotLookForAStackInCloudFormation(t *testing.T) {
	onLaptop(t, []string{"A a 1"}, func(l *laptop) {
		l.wantDiff(l.diffReadOnly(streamStack("New", "B b 1"), "cloudformation"), "1 to create, 0 unchanged", "whether CloudFormation already has this stack")
	})
}

func TestANestedStackThatIsNotCheckedCountsEvenIfItsParentIsUnchanged(t *testing.T) {
	onLaptop(t, []string{"A a 1"}, func(l *laptop) {
		child := withStream(`"b"`, `"1"`, `"Transform": "Macro",`)[0].Template
		l.cloud.With(func(c *fakeaws.Contents) {
			c.Buckets["templates"] = map[string]fakeaws.Object{"child.json": fakeaws.NewObject(child)}
		})
		parent, err := json.Marshal(map[string]any{"Resources": map[string]any{"Child": map[string]any{
			"Type": "AWS::CloudFormation::Stack", "Properties": map[string]any{"TemplateURL": "https://templates.s3." + fakeaws.Region + ".amazonaws.com/child.json"},
		}}})
		l.must(err)
		app := []*assembly.Stack{{ID: "Parent", Name: "Parent", Template: parent}}
		l.must(l.deployStacks(app))
		l.wantDiff(l.diffReadOnly(app), "no changes, 2 unchanged", "")
		c := l.diffReadOnly(app, "cloudformation")
		l.wantDiff(c, "1 stack not compared, 1 unchanged", "the role may not run its macros")
		if !planrisk.Of(c.views).MayLoseData() {
			l.Error("the diff counts as safe")
		}
	})
}

func TestAReadOnlyPlaneNeitherDeploysNorRecovers(t *testing.T) {
	withInterruptedDelete(t, func(l *laptop) {
		ended := filepath.Join(l.dir, "processes", "ended.lock")
		l.must(os.WriteFile(ended, nil, 0o600))
		l.readOnly = true
		l.must(l.diff("App", "A a 2"))
		if said := l.said.String(); !strings.Contains(said, "of stack App was interrupted") {
			l.Errorf("the plan has said %q, want it to name the interrupted run", said)
		}
		if err := l.deploy("App", "A a 3"); !errors.Is(err, errReadOnly) {
			l.Errorf("the deploy returns %v, want %v", err, errReadOnly)
		}
		l.want(1, "a 2", "b 1")

		p, err := Open(l.Context(), l.directOptions())
		l.must(err)
		if p.heartbeat.Alive(l.Context(), "ended") {
			l.Error("a process that has ended is alive")
		}
		l.must(p.Close())
		_, err = os.Stat(ended) // Without the file, the next deploy would wait until the heartbeat is old.
		l.must(err)
	})
}
