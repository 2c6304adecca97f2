package planner

import (
	"context"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"slices"
	"strings"
	"testing"
	"text/tabwriter"

	"github.com/slipway-cdk/slipway/internal/testsupport/golden"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// rulesBySituation has the cells of each rule's line in the golden file, by phase.
var rulesBySituation = map[string][][]string{
	"beforeLoading": cellsOf(beforeLoading), "afterLoading": cellsOf(afterLoading), "ofState": cellsOf(ofState), "ofIdentity": cellsOf(ofIdentity),
	"ofTemplate": cellsOf(ofTemplate), "ofComparison": cellsOf(ofComparison), "ofRecreations": cellsOf(ofRecreations), "ofParts": cellsOf(ofParts),
	"ofPreview": cellsOf(ofPreview), "ofEachChange": cellsOf(ofEachChange), "ofChanges": cellsOf(ofChanges), "ofNeeds": cellsOf(ofNeeds),
	"ofImports": cellsOf(ofImports), "ofOutputs": cellsOf(ofOutputs), "ofHandlers": cellsOf(ofHandlers), "ofParameters": cellsOf(ofParameters),
	"beforeDestroy": cellsOf(beforeDestroy), "ofRemovals": cellsOf(ofRemovals), "ofDeletes": cellsOf(ofDeletes), "ofNested": cellsOf(ofNested),
	"ofFamily": cellsOf(ofFamily), "ofOrder": cellsOf(ofOrder), "ofApp": cellsOf(ofApp), "ofPlans": cellsOf(ofPlans),
	"ofLiveValues":   cellsOf(ofLiveValues),
	"ofDestinations": cellsOf(ofDestinations), "ofNewStack": cellsOf(ofNewStack), "ofTargets": cellsOf(ofTargets), "ofAccount": cellsOf(ofAccount),
	"ofSlots": cellsOf(ofSlots), "underLock": cellsOf(underLock), "ofApproval": cellsOf(ofApproval), "ofPolicies": cellsOf(ofPolicies),
	"ofAssets": cellsOf(ofAssets), "ofMoves": cellsOf(ofMoves), "ofHistory": cellsOf(ofHistory), "ofDenials": cellsOf(ofDenials),
	"ofReplay": cellsOf(ofReplay), "ofLosses": cellsOf(ofLosses), "ofOwnLosses": cellsOf(ofOwnLosses),
	"ofRequest": cellsOf(ofRequest), "ofReaders": cellsOf(ofReaders), "ofOmitted": cellsOf(ofOmitted), "ofDestroyed": cellsOf(ofDestroyed),
}

const legend = `Each command has four columns: the plan of the deployment for an outermost stack (D) and a nested one (d), and the own run of
an outermost stack (R) and a nested one (r). The last column says what the rule's errors are in a diff.

`

func cellsOf[T any](p phase[T]) (lines [][]string) {
	columns := []struct {
		mark string
		at   situation
	}{
		{"D", situation{pass: deploymentPass}}, {"d", situation{pass: deploymentPass, nested: true}},
		{"R", situation{pass: ownRunPass}}, {"r", situation{pass: ownRunPass, nested: true}},
	}
	for _, r := range p {
		cells := []string{r.code}
		inDiff := "-"
		for _, command := range []runlog.Command{runlog.CommandDeploy, runlog.CommandDestroy, runlog.CommandRollback} {
			var marks []string
			for _, column := range columns {
				at := column.at
				at.command = command
				mark := "."
				if r.applies(at) {
					mark = column.mark
				}
				marks = append(marks, mark)
				at.displayed = true
				if at.pass == deploymentPass && r.applies(at) {
					inDiff = map[bool]string{true: "warnings", false: "errors"}[r.lenient]
				}
			}
			cells = append(cells, strings.Join(marks, " "))
		}
		lines = append(lines, append(cells, inDiff))
	}
	return lines
}

// declaredPhases returns the names of the phases in rules.go, in their order.
func declaredPhases(t *testing.T) (names []string) {
	file, err := parser.ParseFile(token.NewFileSet(), "rules.go", nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	ast.Inspect(file, func(n ast.Node) bool {
		if spec, ok := n.(*ast.ValueSpec); ok {
			if literal, ok := spec.Values[0].(*ast.CompositeLit); ok {
				if _, isPhase := literal.Type.(*ast.IndexExpr); isPhase {
					names = append(names, spec.Names[0].Name)
				}
			}
		}
		return true
	})
	return names
}

func TestTheRulesBySituation(t *testing.T) {
	phases := declaredPhases(t)
	if listed := slices.Sorted(maps.Keys(rulesBySituation)); !slices.Equal(listed, slices.Sorted(slices.Values(phases))) {
		t.Fatalf("rules.go has the phases %v, and this test lists %v", phases, listed)
	}
	var text strings.Builder
	text.WriteString(legend)
	table := tabwriter.NewWriter(&text, 0, 0, 3, ' ', 0)
	fmt.Fprintln(table, "phase\trule\tdeploy\tdestroy\trollback\tdiff")
	for _, name := range phases {
		for _, cells := range rulesBySituation[name] {
			fmt.Fprintln(table, name+"\t"+strings.Join(cells, "\t"))
			name = ""
		}
	}
	if err := table.Flush(); err != nil {
		t.Fatal(err)
	}
	golden.Check(t, "testdata/rules.txt", text.String())
}

func TestAPhaseJudgesItsRules(t *testing.T) {
	finds := pure(func(int) diag.Diagnostics { return diag.Errorf("a problem", "") })
	fails := func(err error) func(int, context.Context) (diag.Diagnostics, error) {
		return func(int, context.Context) (diag.Diagnostics, error) { return nil, err }
	}
	inDiff := situation{command: runlog.CommandDeploy, displayed: true}
	for name, test := range map[string]struct {
		rules phase[int]
		at    situation
		want  string
	}{
		"a rule gives its code":                    {phase[int]{{code: "a", judge: finds}, {code: "b", judge: finds}}, inDiff, "error a, error b"},
		"a diagnostic keeps its own code":          {phase[int]{{code: "a", judge: fails(diag.Errorf("", "").WithCode("own"))}}, inDiff, "error own"},
		"a lenient rule warns in a diff":           {phase[int]{{code: "a", lenient: true, judge: finds}}, inDiff, "warning a"},
		"a lenient rule refuses a deploy":          {phase[int]{{code: "a", lenient: true, judge: finds}}, situation{}, "error a"},
		"a rule that can't judge refuses a diff":   {phase[int]{{code: "a", lenient: true, judge: fails(diag.Errorf("", ""))}}, inDiff, "error a"},
		"a rule can be skipped after an error":     {phase[int]{{code: "a", judge: finds}, {code: "b", ifValid: true, judge: finds}}, inDiff, "error a"},
		"a rule is skipped in other situations":    {phase[int]{{code: "a", in: destroy | rollback, judge: finds}}, inDiff, ""},
		"an exception must match in each respect":  {phase[int]{{code: "a", except: []situations{deploy | inNested}, judge: finds}}, inDiff, "error a"},
		"a transient error ends the phase at once": {phase[int]{{code: "a", judge: fails(errors.New("throttled"))}, {code: "b", judge: finds}}, inDiff, "throttled"},
	} {
		var diags diag.Diagnostics
		var got []string
		if err := test.rules.judge(t.Context(), test.at, 0, &diags); err != nil {
			got = append(got, err.Error())
		}
		for _, d := range diags {
			got = append(got, string(d.Severity)+" "+d.Code)
		}
		if got := strings.Join(got, ", "); got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}
