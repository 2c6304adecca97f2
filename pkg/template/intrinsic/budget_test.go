package intrinsic_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

const (
	valueTooLarge = "the value is too large: it would exceed the limit of 16 MiB for one value"
	tooMuchWork   = "the template takes too much work to evaluate: the values computed up to this point exceed the limit of 128 MiB for one template"
)

// wrapped wraps the expression "inner" n times in the expression "around", in which @ marks the insertion point.
func wrapped(n int, around, inner string) string {
	for range n {
		inner = strings.ReplaceAll(around, "@", inner)
	}
	return inner
}

// doubled is an expression that repeats a string 2^n times.
func doubled(n int, inner string) string {
	return wrapped(n, `{"Fn::Sub": ["${a}${a}", {"a": @}]}`, inner)
}

// numbered joins n copies of a text with commas. In each copy, # is replaced by the copy's number, starting at 1, and ^ by the previous
// number.
func numbered(n int, text string) string {
	copies := make([]string, n)
	for i := range copies {
		copies[i] = strings.NewReplacer("#", fmt.Sprint(i+1), "^", fmt.Sprint(i)).Replace(text)
	}
	return strings.Join(copies, ",")
}

// evaluateAll runs the evaluation passes over a template in the same order as the planner, and returns the first problems found.
func evaluateAll(t *testing.T, sections string) diag.Diagnostics {
	t.Helper()
	tmpl, err := template.Parse([]byte(`{"Parameters": {"Secret": {"Type": "String", "NoEcho": true}}, ` + sections + `}`))
	if err != nil {
		t.Fatal(err)
	}
	params := map[string]any{"Secret": "hunter2"}
	pseudo := intrinsic.PseudoFor("123456789012", "eu-west-1", "S")
	tmpl, ds := intrinsic.Expand(tmpl, params, pseudo)
	if ds != nil {
		return ds
	}
	conditions, ds := intrinsic.EvaluateConditions(tmpl, params, pseudo)
	if ds = append(ds, intrinsic.CheckRules(tmpl, params, pseudo)...); ds != nil {
		return ds
	}
	scope := &intrinsic.Scope{Template: tmpl, Parameters: params, Pseudo: pseudo, Conditions: conditions, Secret: func(name string) bool { return name == "Secret" }}
	if _, ds := intrinsic.Needed(scope); ds != nil {
		return ds
	}
	r := intrinsic.NewResolver(scope)
	for _, id := range tmpl.Order {
		if _, _, err := r.ResolvePropertiesMarked(tmpl.Resources[id].Properties, "Properties"); err != nil {
			return diag.From(intrinsic.InResource(err, id))
		}
	}
	return nil
}

func withProperty(v string) string {
	return `"Resources": {"Later": {"Type": "T"}, "R": {"Type": "T", "Properties": {"P": ` + v + `}}}`
}

func TestValuesThatGrowAreRefused(t *testing.T) {
	const (
		large     = "R Properties.P: " + valueTooLarge
		slow      = "R Properties.P: " + tooMuchWork
		loops     = `"Transform": "AWS::LanguageExtensions", `
		previous  = `{"Fn::FindInMap": ["M", "k", "v^"]}`
		equalsBig = `{"Fn::Equals": [@, "x"]}`
	)
	huge := doubled(40, `"x"`)
	eightMiB := doubled(23, `"x"`)
	mapped := func(each string) string {
		return `"Mappings": {"M": {"k": {"v0": "x", ` + numbered(60, `"v#": `+strings.ReplaceAll(each, "@", previous)) + `}}}, ` +
			withProperty(`{"Fn::FindInMap": ["M", "k", "v60"]}`)
	}
	for _, c := range []struct{ name, sections, want string }{
		{"Fn::Sub doubles a string", withProperty(huge), large},
		{"Fn::Sub doubles a secret", withProperty(doubled(40, `{"Ref": "Secret"}`)), large},
		{"Fn::Sub doubles an unknown value", withProperty(doubled(40, `{"Ref": "Later"}`)), large},
		{"an unknown value passes through other functions",
			withProperty(wrapped(30, doubled(1, `{"Fn::Base64": {"Fn::Join": ["", [{"Fn::ToJsonString": [@]}]]}}`), `{"Ref": "Later"}`)), large},
		{"the variables of Fn::Sub are large together", withProperty(`{"Fn::Sub": ["x", {` + numbered(3, `"a#": `+eightMiB) + `}]}`), large},
		{"Fn::Join repeats its delimiter", withProperty(wrapped(40, `{"Fn::Join": [@, ["a", "b", "c"]]}`, `"x"`)), large},
		{"Fn::Join repeats its delimiter for Fn::Cidr", withProperty(wrapped(5, `{"Fn::Join": [@, {"Fn::Cidr": ["10.0.0.0/8", 256, 8]}]}`, `"x"`)), large},
		{"Fn::Split makes an item of every byte", withProperty(`{"Fn::Split": ["x", ` + eightMiB + `]}`), large},
		{"Fn::Base64 adds a third", withProperty(wrapped(100, `{"Fn::Base64": @}`, `"x"`)), large},
		{"Fn::ToJsonString doubles the escapes", withProperty(wrapped(40, `{"Fn::ToJsonString": [@]}`, `"x"`)), large},
		{"a list is large although its items fit", withProperty(`[` + numbered(3, eightMiB) + `]`), large},
		{"a string has very many dynamic references", withProperty(doubled(17, `"{{resolve:ssm:a}}"`)), large},
		{"mappings double a list", mapped(`[@, @]`), slow},
		{"mappings double the work for a small result", mapped(`{"Fn::Select": [0, [@, @]]}`), slow},
		{"a mapping refers to itself", mapped(`{"Fn::FindInMap": ["M", "k", "v60"]}`), slow},
		{"many resources fit one by one", `"Resources": {` + numbered(20, `"R#": {"Type": "T", "Properties": {"P": `+eightMiB+`}}`) + `}`, "R6 Properties.P: " + tooMuchWork},
		{"an output is large", withProperty(`1`) + `, "Outputs": {"O": {"Value": ` + huge + `}}`, "Outputs.O.Value: " + valueTooLarge},
		{"conditions are large", withProperty(`1`) + `, "Conditions": {` + numbered(3, `"C#": `+wrapped(1, equalsBig, huge)) + `}`, "Conditions.C1: " + valueTooLarge},
		{"many rules fit one by one", withProperty(`1`) + `, "Rules": {` + numbered(9, `"R#": {"RuleCondition": `+wrapped(1, equalsBig, eightMiB)+`, "Assertions": [{"Assert": true}]}`) + `}`,
			"Rules.R8.RuleCondition: " + tooMuchWork},
		{"the collection of a loop is large", loops + `"Resources": {"Fn::ForEach::L": ["X", [` + huge + `], {"R${X}": {"Type": "T"}}]}`,
			"Resources.Fn::ForEach::L.1.0: " + valueTooLarge},
		{"a loop repeats a large item", loops + `"Resources": {"Fn::ForEach::L": ["X", [` + eightMiB + `], {"R` + strings.Repeat("${X}", 9) + `": {"Type": "T"}}]}`,
			"Resources.Fn::ForEach::L.R" + strings.Repeat("${X}", 9) + ": the loops make the template too large: they produce more than 64 MiB"},
		{"a loop makes one resource large", loops + withProperty(`{"Fn::ForEach::L": ["X", [`+numbered(200, `"#"`)+`], {"K${X}": "`+strings.Repeat("x", 100_000)+`"}]}`),
			"Resources.R: " + valueTooLarge},
		{"a loop produces too many resources", loops + `"Resources": {"Fn::ForEach::L": ["X", [` + numbered(12_001, `"#"`) + `], {"R${X}": {"Type": "T"}}]}`,
			"Resources.Fn::ForEach::L.R${X}: the template has too many resources: its loops produce more than the limit of 12000"},
		{"a loop produces too many objects", loops + withProperty(`{"Fn::ForEach::L": ["X", [`+numbered(501, `"#"`)+`], {"K${X}": [`+numbered(1000, `{}`)+`]}]}`),
			"Resources.R.Properties.P.Fn::ForEach::L.K${X}.0: the loops make the template too large: they produce more than 400000 objects"},
	} {
		t.Run(c.name, func(t *testing.T) {
			ds := evaluateAll(t, c.sections)
			if len(ds) != 1 || ds.Error() != c.want || ds[0].Next == "" {
				t.Errorf("got %d problems: %.500s\nwant %s", len(ds), ds.Error(), c.want)
			}
		})
	}
}

func TestLargeButReasonableTemplatesAreEvaluated(t *testing.T) {
	items := func(item string) string { return `{"Fn::Split": [",", ` + doubled(17, `"`+item+`,"`) + `]}` }
	for name, sections := range map[string]string{
		"a value of 8 MiB": withProperty(doubled(23, `"x"`)),
		"conditions that refer twice to the one before": withProperty(`1`) + `, "Conditions": {"C0": {"Fn::Equals": [1, 1]}, ` +
			numbered(200, `"C#": {"Fn::And": [{"Condition": "C^"}, {"Condition": "C^"}]}`) + `}`,
		"a rule that compares two long lists": withProperty(`1`) + `, "Rules": {"R": {"Assertions": [{"Assert": {"Fn::EachMemberIn": [` + items("") + `, ` + items("a") + `]}}]}}`,
		"10,000 resources with a secret in a script of 1 KB": `"Resources": {` + numbered(10_000,
			`"R#": {"Type": "T", "Properties": {"P": {"Fn::Base64": {"Fn::Join": ["", ["`+strings.Repeat("x", 1000)+`", {"Ref": "Secret"}]]}}}}`) + `}`,
	} {
		t.Run(name, func(t *testing.T) {
			if ds := evaluateAll(t, sections); ds != nil {
				t.Errorf("unexpected diagnostics: %.500s", ds.Error())
			}
		})
	}
}

func TestAValueThatIsTooLargeDoesNotFailTheNextOne(t *testing.T) {
	r := intrinsic.NewResolver(&intrinsic.Scope{Parameters: map[string]any{"P": strings.Repeat("x", 1<<20)}})
	if _, err := r.Resolve(map[string]any{"Fn::Sub": strings.Repeat("${P}", 16)}, "A"); err == nil || err.Error() != "A: "+valueTooLarge {
		t.Fatalf("the problem is %v", err)
	}
	v, err := r.Resolve(map[string]any{"Fn::Sub": strings.Repeat("${P}", 15)}, "B")
	if s, _ := v.(string); err != nil || len(s) != 15<<20 {
		t.Fatalf("got %d bytes and %v", len(s), err)
	}
}
