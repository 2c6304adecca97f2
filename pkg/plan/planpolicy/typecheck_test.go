package planpolicy

import (
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
)

func TestMistakesAreReportedWithTheirCorrection(t *testing.T) {
	for _, c := range []struct{ source, says, corrected string }{
		{`changes.all(c, c.action != "Delete")`, `p:1:28: "Delete" is not a valid action`, `changes.all(c, c.action != "delete")`},
		{`changes.all(c, 'destroy' != c["action"])`, `not a valid action`, `changes.all(c, 'delete' != c["action"])`},
		{
			"// Löschen: \"Delete\"\nchanges.filter(c, c.deletionPolicy == \"Delete\" && c.action in [\"Delete\", \"replaced\"])", `p:2:`,
			"// Löschen: \"Delete\"\nchanges.filter(c, c.deletionPolicy == \"Delete\" && c.action in [\"delete\", \"replace\"])",
		},
		{`["remove"].all(a, !changes.exists(c, c.action == a))`, `not a valid action`, `["delete"].all(a, !changes.exists(c, c.action == a))`},
		{`!("Delete" in changes.map(c, c.action))`, `not a valid action`, `!("delete" in changes.map(c, c.action))`},
		{`changes.all(c, !(c.action in {"Delete": 1}))`, `not a valid action`, `changes.all(c, !(c.action in {"delete": 1}))`},
		{`changes.filter(c, c.stateful).all(d, d.retained)`, `there is no field "retained"`, `changes.filter(c, c.stateful).all(d, d.retain)`},
		{`changes.filter(c, has(c.statefull))`, `there is no field`, `changes.filter(c, has(c.stateful))`},
		{`changes.filter(c, c.?logicalID.orValue("") == "Db")`, `there is no field`, `changes.filter(c, c.?logicalId.orValue("") == "Db")`},
		{`broadened.filter(b, "too" in b)`, `there is no field`, `broadened.filter(b, "to" in b)`},
		{`changes[0].changes.all(p, p.?replacement.orValue("") != "Always")`, `not a valid replacement`, `changes[0].changes.all(p, p.?replacement.orValue("") != "always")`},
		{`stack.Name != "Prod"`, `the fields are account, name, region`, `stack.name != "Prod"`},
		{`command != "delete"`, `not a valid command`, `command != "destroy"`},
		{`outputs.all(o, o.kind != "delete")`, `not a valid kind`, `outputs.all(o, o.kind != "remove")`},
		{`changes.all(c, c.deletionPolicy == "retain")`, `not a valid deletionPolicy`, `changes.all(c, c.deletionPolicy == "Retain")`},
		{`changes.filter(c, c.type == "AWS::Dynamodb::Table")`, `case-sensitive`, `changes.filter(c, c.type == "AWS::DynamoDB::Table")`},
		{`changes.filter(c, c.stateful == "true")`, `stateful (a bool) is never equal to a string`, `changes.filter(c, c.stateful == true)`},
		{`!("delete" in changes)`, `an object is never equal to a string`, ``},
		{`changes.filter(c, c.deletionPolicy)`, `must be a bool`, ``},
		{`changes.filter(c, c.changes.path == "Name")`, `changes (a list) has no field "path"`, ``},
		{`changes.filter(c, c.action == "import")`, `the values are "create", "update", "replace", "delete", "none"`, ``},
		{`changes.filter(c, c.owner == "me" && c.action == "Delete")`, `there is no field "owner"`, ``},
		{`size(changes)`, `the result is a number`, ``},
	} {
		found := diag.From(Check(plan.Policy{Name: "p", CEL: c.source}))
		if len(found) != 1 || !strings.Contains(found[0].Detail, c.says) || !strings.Contains(found[0].Detail, c.source) {
			t.Errorf("%s: %v, want %q and the expression", c.source, found, c.says)
			continue
		}
		if _, corrected, _ := strings.Cut(found[0].Next, "\n"); corrected != c.corrected {
			t.Errorf("%s: corrected to %q, want %q", c.source, corrected, c.corrected)
		}
	}
}

// Release 0.2.0 accepted all the policies in this test. CEL's own checker would reject many of them if the input's types were declared to
// it.
func TestCorrectPoliciesOfEarlierReleasesKeepTheirResults(t *testing.T) {
	view := plan.StackView{
		Stack: "Prod", Command: "deploy",
		Changes: []diff.Change{
			{LogicalID: "Db", Type: "AWS::RDS::DBCluster", Action: diff.ActionDelete, Stateful: true},
			{LogicalID: "Q", Type: "AWS::SQS::Queue", Action: diff.ActionUpdate, Changes: []diff.PropertyChange{{Path: "DelaySeconds", Old: 1, New: 2}}},
		},
		Outputs:   []diff.OutputChange{{Name: "Url", Kind: "remove"}},
		Broadened: []diff.Broadening{{LogicalID: "P", Allows: "s3:*", On: "*", Holder: "Roles: r"}},
	}
	properties := map[string]map[string]any{"Q": {"action": "Delete", "type": "aws::sqs::queue"}}
	for source, objections := range map[string]int{
		`changes.filter(c, c["action"] == "delete")`:                                               1,
		`changes.filter(c, c.stateful) + ["reason"] + outputs`:                                     3,
		`command == "destroy" ? ["no"] : changes`:                                                  2,
		`command == "rollback" || stack["name"] == "Prod" && "region" in stack`:                    0,
		`broadened.filter(b, !has(b.to) && !("if" in b) && b.on == "*")`:                           1,
		`(outputs + broadened).filter(x, has(x.allows) || x.kind == "remove")`:                     2,
		`changes.filter(c, c.changes.exists(p, p.?replacement.orValue("never") == "never"))`:       1,
		`changes.filter(c, c.changes.exists(p, p.new > p.old && !has(p.cause)))`:                   1,
		`changes.filter(c, c.properties.?action.orValue("") == "Delete")`:                          1,
		`changes.filter(c, has(c.properties.type) && c.properties.type == "aws::sqs::queue")`:      1,
		`changes.filter(c, c.type in ["AWS::Future::Thing", "Custom::Mine", "AWS::SQS::Queue"])`:   1,
		`changes.filter(c, c.action + "d" == "deleted" && c.deletionPolicy == "")`:                 1,
		`changes.filter(c, {"delete": true}[?c.action].orValue(false))`:                            1,
		`changes.filter(c, c.exists(key, key == "retain") && c.retain != null)`:                    2,
		`changes.map(c, {"logicalId": c.logicalId, "reason": "r"}).filter(c, c.reason == "r")`:     2,
		`changes.filter(c, outputs.exists(c, c.kind == "remove") && c.stateful)`:                   1,
		`changes.filter(c, (c.stateful ? "data" : c.action) == "data")`:                            1,
		`changes[?0].optMap(c, c.action == "delete").orValue(false) && changes[1].changes != []`:   0,
		`["to", "on"].filter(field, broadened.exists(b, field in b && b[field].startsWith("*")))`:  1,
		`changes.filter(c, c.action.startsWith("del")).map(c, c.logicalId).filter(i, i != "Test")`: 1,
	} {
		found := Judge(t.Context(), []plan.Policy{{Name: "p", CEL: source}}, view, properties)
		if len(found) != objections || objections > 0 && !strings.Contains(found[0].Summary, "does not allow") {
			t.Errorf("%s: %v, want %d objections", source, found, objections)
		}
	}
}

func TestTheManualDescribesEveryFieldAndItsPoliciesPassTheCheck(t *testing.T) {
	body, err := os.ReadFile("../../../docs/reference/plan-policies.md")
	if err != nil {
		t.Fatal(err)
	}
	var described func(*valueType)
	described = func(v *valueType) {
		if v == nil {
			return
		}
		described(v.item)
		for name, field := range v.fields {
			described(field)
			if !strings.Contains(string(body), "`"+name+"`") {
				t.Errorf("the manual does not describe the field %s", name)
			}
		}
	}
	described(typeOf(reflect.TypeFor[input](), ""))
	guides, err := filepath.Glob("../../../docs/*.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range guides {
		guide, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		body = append(body, guide...)
	}
	examples := regexp.MustCompile("(?s)```cel\n(.*?)```").FindAllSubmatch(body, -1)
	if len(examples) == 0 {
		t.Error("the manual has no example")
	}
	for _, example := range examples {
		if err := Check(plan.Policy{Name: "example", CEL: string(example[1])}); err != nil {
			t.Error(err)
		}
	}
}
