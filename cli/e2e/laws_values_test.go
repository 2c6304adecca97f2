package e2e

import (
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/testsupport/planlaws"
	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
)

// valueEdit changes one value of the resource It. The opposite edit is harmless, unless the value names a table.
type valueEdit struct {
	level, typeName, properties string
	from, to                    string
}

// reader returns the resource with an expression as its value. The tag gives a deploy another reason to update it.
func (e valueEdit) reader(expression, tag string) string {
	properties := strings.ReplaceAll(e.properties, "VALUE", expression)
	return fmt.Sprintf(`"It": {"Type": %q, "Properties": {%s, "Tags": [{"Key": "tag", "Value": %q}]}}`, e.typeName, properties, tag)
}

func inlinePolicy(statement string) string {
	return trusting("lambda.amazonaws.com") + `, "Policies": [{"PolicyName": "p", "PolicyDocument": {"Statement": [` + statement + `]}}]`
}

var (
	lowerRetention = valueEdit{"stateful", "AWS::Logs::LogGroup", `"RetentionInDays": VALUE`, "365", "7"}
	moreActions    = valueEdit{"broadening", "AWS::IAM::Role", inlinePolicy(`{"Effect": "Allow", "Action": VALUE, "Resource": "*"}`), "s3:GetObject", "s3:*"}
	anotherTable   = valueEdit{"stateful", "AWS::Lambda::Function", function + `, "Environment": {"Variables": {"TABLE": VALUE}}`, "orders", "drafts"}
)

var riskyEdits = map[string]valueEdit{
	"a lower retention":     lowerRetention,
	"more actions":          moreActions,
	"another table":         anotherTable,
	"an earlier expiration": {"stateful", "AWS::S3::Bucket", expiring("VALUE", "7"), "365", "30"},
	"no more versions":      {"stateful", "AWS::S3::Bucket", `"VersioningConfiguration": {"Status": VALUE}`, "Enabled", "Suspended"},
	"a switch to API keys":  {"broadening", "AWS::AppSync::GraphQLApi", `"Name": "api", "AuthenticationType": VALUE`, "AWS_IAM", "API_KEY"},
	"a narrower Deny":       {"broadening", "AWS::IAM::Role", inlinePolicy(`{"Effect": "Deny", "Action": VALUE, "Resource": "*"}`), "s3:*", "s3:PutObject"},
}

// valueForm is a way in which a value reaches a resource of the stack App. In the templates, TEXT stands for the value, and READER for
// the resource.
type valueForm struct {
	expression string
	// data is the template of an earlier stack, and inner that of a nested one. outside is deployed on its own.
	app, data, inner, outside string
	// needsUpdate is true if a new value alone causes no update. unknown is true if the plan can't tell that a value is harmless.
	needsUpdate, unknown bool
}

const (
	ssmSetting   = `"Setting": {"Type": "AWS::SSM::Parameter", "Properties": {"Name": "/value", "Type": "String", "Value": TEXT}}`
	ssmReference = `"{{resolve:ssm:/value}}"`
	settingValue = `{"Fn::GetAtt": ["Setting", "Value"]}`
	innerOutput  = `{"Fn::GetAtt": ["Inner", "Outputs.OutV"]}`
	// changingInner is a nested stack whose template has another URL for each value, as in a CDK app.
	changingInner = `"Inner": {"Type": "AWS::CloudFormation::Stack", "Metadata": {"aws:asset:path": "inner.json"},
		"Properties": {"TemplateURL": "https://s3.amazonaws.com/assets/HASH.json"}}`
)

func withParameter(declaration string) string {
	return `{"Parameters": {"V": {` + declaration + `}}, "Resources": {READER}}`
}

var (
	typedParameter   = valueForm{expression: refTo("V"), app: withParameter(`"Type": "AWS::SSM::Parameter::Value<String>", "Default": "/value"`), outside: templateWith(ssmSetting)}
	dynamicReference = valueForm{expression: ssmReference, app: templateWith("READER"), outside: templateWith(ssmSetting), needsUpdate: true}
)

func valueForms() map[string]valueForm {
	strong := referenceKind{}
	weak := referenceKind{weak: true}
	alone := templateWith("READER")
	parent := templateWith("READER", changingInner)
	passing := func(value string) string {
		return templateWith(strings.Replace(changingInner, `"TemplateURL"`, `"Parameters": {"V": `+value+`}, "TemplateURL"`, 1))
	}
	child := withParameter(`"Type": "String"`)

	return map[string]valueForm{
		"a literal":                        {expression: "TEXT", app: alone},
		"a parameter":                      {expression: refTo("V"), app: withParameter(`"Type": "String", "Default": TEXT`)},
		"an SSM-typed parameter":           typedParameter,
		"an SSM reference":                 dynamicReference,
		"an SSM reference to the app":      {expression: ssmReference, app: alone, data: templateWith(ssmSetting), needsUpdate: true},
		"an SSM reference in an input":     {expression: refTo("V"), app: passing(ssmReference), inner: child, outside: templateWith(ssmSetting), needsUpdate: true},
		"an import":                        {expression: strong.read("Data", "V"), app: alone, data: strong.passing("Data", "V", "TEXT", spareTopic)},
		"a weak reference":                 {expression: weak.read("Data", "V"), app: alone, data: weak.passing("Data", "V", "TEXT", spareTopic)},
		"a nested stack's input":           {expression: refTo("V"), app: passing("TEXT"), inner: child},
		"a nested stack's output":          {expression: innerOutput, app: parent, inner: weak.passing("", "V", "TEXT", spareTopic)},
		"an attribute":                     {expression: settingValue, app: templateWith("READER", ssmSetting), unknown: true},
		"an attribute in an import":        {expression: strong.read("Data", "V"), app: alone, data: strong.passing("Data", "V", settingValue, ssmSetting), unknown: true},
		"an attribute in a weak reference": {expression: weak.read("Data", "V"), app: alone, data: weak.passing("Data", "V", settingValue, ssmSetting), unknown: true},
		"an attribute in a nested output":  {expression: innerOutput, app: parent, inner: weak.passing("", "V", settingValue, ssmSetting), unknown: true},
	}
}

// deployOutside deploys a stack of another app into the same sandbox.
func (w groupWorld) deployOutside(template string) {
	w.Helper()
	w.app = newInProcess(w.T, "{}").app
	w.synth("Outside", template)
	w.expect(0, deployAll)
}

// putValue sets the SSM parameter /value from outside the app.
func (w groupWorld) putValue(value string) {
	w.Helper()
	w.deployOutside(strings.ReplaceAll(templateWith(ssmSetting), "TEXT", strconv.Quote(value)))
}

// synthValue writes an app in which a value reaches the resource of an edit.
func (w groupWorld) synthValue(f valueForm, e valueEdit, value string) {
	w.Helper()
	hash := fmt.Sprintf("%x", value)
	tag := "same"
	if f.needsUpdate {
		tag = hash
	}
	fill := func(template string) string {
		template = strings.ReplaceAll(template, "READER", e.reader(f.expression, tag))
		return strings.NewReplacer("TEXT", strconv.Quote(value), "HASH", hash).Replace(template)
	}

	if f.outside != "" {
		w.deployOutside(fill(f.outside))
	}
	w.write("inner.json", fill(f.inner))

	stacks := []string{"App", fill(f.app)}
	if f.data != "" {
		stacks = []string{"Data", fill(f.data), "App<Data", fill(f.app)}
	}
	if e == anotherTable {
		stacks = append(stacks, "Tables", templateWith(unprotectedTable("orders"), strings.Replace(unprotectedTable("drafts"), `"Table"`, `"Drafts"`, 1)))
	}
	w.synth(stacks...)
}

// deployAsPlanned deploys the app, and checks that each update was in the plan. It returns the levels that the plan has reached.
func (w groupWorld) deployAsPlanned() map[string]bool {
	w.Helper()
	text, _ := w.execute("diff", "--all", "--json", "--app", w.app)
	var planned views.DiffDocument
	if err := json.NewDecoder(strings.NewReader(text)).Decode(&planned); err != nil {
		w.Fatal(err, text)
	}

	events := filepath.Join(w.dir, "events.json")
	w.expect(0, deployAll+anyLoss+" --json-into "+events, "!was not in the plan")
	if planlaws.CheckUpdates(w, planned.Stacks, events) == 0 {
		w.Error("the deploy has updated nothing")
	}
	return map[string]bool{"stateful": planned.Stateful, "broadening": planned.PermissionsBroadened}
}

func TestARiskyEditReachesItsLevelInEveryForm(t *testing.T) {
	t.Parallel()
	forms := valueForms()
	for i, editName := range slices.Sorted(maps.Keys(riskyEdits)) {
		for j, formName := range slices.Sorted(maps.Keys(forms)) {
			// There are more edits than the stride, so a sample still has every edit and every form.
			if !sample.Has(t, i+j, len(riskyEdits)) {
				continue
			}
			e, f := riskyEdits[editName], forms[formName]
			t.Run(editName+" as "+formName, func(t *testing.T) {
				w := newGroupWorld(t)
				w.synthValue(f, e, e.from)
				w.expect(0, deployAll)

				w.synthValue(f, e, e.to)
				if !w.deployAsPlanned()[e.level] {
					t.Errorf("the edit passes the level %s", e.level)
				}
				if f.unknown || e == anotherTable {
					return
				}

				w.synthValue(f, e, e.from)
				if w.deployAsPlanned()[e.level] {
					t.Errorf("the opposite edit reaches the level %s", e.level)
				}
			})
		}
	}
}
