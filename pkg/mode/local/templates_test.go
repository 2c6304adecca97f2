//go:build outsidedata

package local

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/slipway-cdk/slipway/internal/testsupport/cputime"
	"github.com/slipway-cdk/slipway/internal/testsupport/outsidedata"
	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// planCap is how much processor time planning one template may take.
const planCap = 10 * time.Second

// refusedTemplates maps the templates whose plan must fail to a substring of the expected error.
func refusedTemplates() map[string]string {
	const (
		// CloudFormation rejects these templates too, because null values are not allowed in templates.
		null = "Fn::GetAZs: null is not allowed here"
		// These templates use a module of Rain, the CloudFormation CLI tool, and have not been packaged with that tool.
		module = "the resource's Type is not a type name: found an object"
		// These templates use the directive {"Rain::Embed": file} of the Rain CLI, and have not been packaged with that tool.
		embed = "must be a string"
		// The summary names a write-only property, because the CLI adds neither its name nor its value.
		embeddedCode = "Properties.Code.ZipFile: Code.ZipFile: " + embed
	)
	return map[string]string{
		// CloudFormation also rejects this template with its default parameters.
		"cfn-lint--vpc-management":                                         "which is not created",
		"aws-cloudformation-templates--AutoScalingScheduledAction":         null,
		"aws-cloudformation-templates--ELBGuidedAutoScalingRollingUpgrade": null,
		"aws-cloudformation-templates--ELBStickinessSample":                null,
		"aws-cloudformation-templates--GitLabServer":                       module,
		"aws-cloudformation-templates--VSCodeServer":                       module,
		"aws-cloudformation-templates--apigateway_lambda_integration":      "LambdaFunction " + embeddedCode,
		"aws-cloudformation-templates--log-setup-management":               "TargetAccountLogging Properties.TemplateBody: " + embed,
		"aws-cloudformation-templates--python":                             "TransformFunction " + embeddedCode,
		"aws-cloudformation-templates--date_example":                       "needs the macro Date",
		"aws-cloudformation-templates--example":                            "needs the macro S3Objects",
		"aws-cloudformation-templates--macro":                              "needs the macro AWS::Serverless-2016-10-31",
		"aws-cloudformation-templates--test":                               "needs the macro Explode",
		// The next templates are output of the SAM translator. Its input had a dangling reference or a resource without a type.
		"sam--connector_dependson_replace":                            "DependsOn: nothing in the template is called Foo",
		"sam--connector_hardcoded_props":                              "nothing in the template is called Egg",
		"sam--layers_with_intrinsics":                                 "nothing in the template is called LayerRuntimeString",
		"sam--schema_validation_3":                                    "unknown resource type AWS::Foo::Bar",
		"sam--state_machine_with_schedule":                            "nothing in the template is called KMSKeyArn",
		"sam--unsupported_resources":                                  "the resource has no Type",
		"aws-cloudformation-templates--VPCPeering-Requester.main.cfn": "the template of the nested stack is not in the cloud assembly",
		// The template's own placeholder, subnet-abc123, is too short for AWS.
		"sam--function_with_file_system_config": "needs at least 15 characters, has 13",
		// This template comes from a test of the SAM translator, and has made-up property values that are not valid.
		"sam--graphqlapi_api_cache": "must be one of",
	}
}

// undeployable lists the templates that can be planned but fail to deploy in the sandbox, each with a substring of the expected error.
func undeployable() map[string]string {
	return map[string]string{
		// The template defines two resolvers for the same field.
		"sam--graphqlapi_resolver_function_with_lambda_datasource": "already exists",
	}
}

// templateTrip is a test fixture that plans, deploys and destroys one template.
type templateTrip struct {
	t     *testing.T
	plane *Plane
	asm   *assembly.Assembly
	// given is a cloud assembly that provides the SSM parameters and exports that the template under test reads. It is nil if the template
	// reads none.
	given *assembly.Assembly

	planned, deployed string // the outcomes of the plan and of the deploy, for the test's summary table
}

func TestRealTemplatesPlanOrAreRefusedAndDeploy(t *testing.T) {
	files, err := filepath.Glob(filepath.Join(outsidedata.Corpus(t), "templates", "*.json"))
	if err != nil {
		t.Fatal(err)
	}
	if len(files) == 0 {
		t.Fatal("the corpus has no templates")
	}
	files = sample.Of(t, files)
	var table strings.Builder
	var planned, refused, deployed int
	for _, file := range files {
		name := strings.TrimSuffix(filepath.Base(file), ".json")
		t.Run(name, func(t *testing.T) {
			trip := templateTrip{t: t, plane: openPlane(t, Options{Dir: t.TempDir()})}
			if trip.run(file, refusedTemplates()[name], undeployable()[name]) {
				planned++
			} else {
				refused++
			}
			if trip.deployed == deployedWhole {
				deployed++
			}
			fmt.Fprintf(&table, "%-96s %-22s %s\n", name, trip.planned, trip.deployed)
		})
	}
	t.Logf("%d templates: %d planned, %d refused; %d of the planned were deployed and destroyed\n%s", len(files), planned, refused, deployed, table.String())
}

const deployedWhole = "deployed, destroyed"

// run plans a template and deploys it. If planning is expected to fail, mustRefuse is a substring of its error. If the deploy is expected
// to fail, mustFail is a substring of its error. Otherwise these arguments are "".
func (trip *templateTrip) run(file, mustRefuse, mustFail string) (planned bool) {
	t := trip.t
	body, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	trip.prepare(body)
	h := trip.plan()
	if missing := missingExports(h); len(missing) > 0 {
		trip.export(missing)
		h = trip.plan()
	}
	if h.Result != runlog.ResultSucceeded {
		why := describeRun(t, trip.plane, h)
		trip.planned = "refused: " + strings.TrimSpace(strings.SplitN(why, "\n", 3)[1])
		if mustRefuse == "" || !strings.Contains(why, mustRefuse) {
			t.Errorf("it is refused, but not for the reason expected (%q):\n%s", mustRefuse, why)
		}
		return false
	}
	if mustRefuse != "" {
		t.Errorf("it is planned, but should be refused: %s", mustRefuse)
	}
	trip.planned = fmt.Sprintf("planned %d resources", trip.changes(h))
	trip.deployed = trip.deployAndDestroy(trip.changes(h))
	if (mustFail == "") != (trip.deployed == deployedWhole) || !strings.Contains(trip.deployed, mustFail) {
		t.Errorf("the expected failure is %q, got: %s", mustFail, trip.deployed)
	}
	return true
}

func (trip *templateTrip) plan() runlog.Header {
	began := cputime.Used()
	h := submit(trip.t, trip.plane, trip.asm, run.Submission{Command: runlog.CommandPlan, Of: runlog.CommandDeploy})
	if took := cputime.Used() - began; took > planCap {
		trip.t.Errorf("planning took %s", took)
	}
	return h
}

// changes returns the number of changes in the plan that the given run has computed.
func (trip *templateTrip) changes(h runlog.Header) int {
	views, err := trip.plane.engine.PlanViews(context.Background(), h.RunID)
	if err != nil {
		trip.t.Fatal(err)
	}
	return len(views[0].Changes)
}

// deployAndDestroy deploys a template that is expected to create "want" resources, and then destroys it. It returns the outcome as text,
// such as "failed: REASON".
func (trip *templateTrip) deployAndDestroy(want int) string {
	t := trip.t
	p := trip.plane
	h := submit(t, p, trip.asm, run.Submission{Command: runlog.CommandDeploy})
	if h.Result != runlog.ResultSucceeded {
		return "failed: " + oneLine(describeRun(t, p, h))
	}
	if h.Counts.Created != want {
		t.Errorf("the plan said %d resources, the deploy made %d", want, h.Counts.Created)
	}
	if again := trip.plan(); again.Result != runlog.ResultSucceeded {
		t.Errorf("the same template again is refused: %s", describeRun(t, p, again))
	} else if n := trip.changes(again); n != 0 {
		t.Errorf("the same template again would change %d resources", n)
	}
	for _, asm := range []*assembly.Assembly{trip.asm, trip.given} {
		if asm == nil {
			continue
		}
		h = submit(t, p, asm, run.Submission{Command: runlog.CommandDestroy, Options: request.Options{DeleteRetained: true, RemoveProtection: true}})
		if h.Result != runlog.ResultSucceeded {
			return "deployed, not destroyed: " + oneLine(describeRun(t, p, h))
		}
	}
	left, err := p.Sandbox().List(context.Background(), sandbox.Filter{})
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range left {
		t.Errorf("destroy has left %s %s", r.Type, r.Identifier)
	}
	return deployedWhole
}

func oneLine(s string) string { return strings.Join(strings.Fields(s), " ") }

// prepare wraps a template in an assembly, and supplies a value for every parameter without a default. It also creates the SSM parameters
// that the template refers to.
func (trip *templateTrip) prepare(body []byte) {
	parameters := map[string]string{}
	resources := map[string]any{}
	if tmpl, err := template.Parse(body); err == nil {
		for name, param := range tmpl.Parameters {
			if param.Default == nil {
				parameters[name] = valueFor(trip.t, name, param)
			}
		}
		maps.Copy(resources, secretsOf(tmpl))
		for i, name := range template.SSMParameters(tmpl, parameters) {
			resources[fmt.Sprintf("Parameter%d", i)] = map[string]any{"Type": "AWS::SSM::Parameter", "Properties": map[string]any{"Name": name, "Type": "String", "Value": "ami-0123456789abcdef0"}}
		}
	}
	trip.asm = assemblyOf(trip.t, "Template", body, parameters)
	if len(resources) > 0 {
		trip.deployPrerequisites(map[string]any{"Resources": resources})
	}
}

// secretsOf returns resource definitions for the secrets that a template's dynamic references use.
func secretsOf(tmpl *template.Template) map[string]any {
	out := map[string]any{}
	for _, id := range tmpl.Order {
		refs, _ := intrinsic.DynamicReferences(tmpl.Resources[id].Properties, "Properties")
		for _, ref := range refs {
			if ref.Service != "secretsmanager" || strings.Contains(ref.Name, "${") {
				continue
			}
			id := "Secret" + fmt.Sprintf("%x", ref.Name)
			text := fmt.Sprintf(`{%q: "Passw0rd-for-this"}`, ref.JSONKey)
			out[id] = map[string]any{"Type": "AWS::SecretsManager::Secret", "Properties": map[string]any{"Name": ref.Name, "SecretString": text}}
		}
	}
	return out
}

var missingExport = regexp.MustCompile(`^no stack exports (.+)$`)

// missingExports returns the names of the exports that a template imports but that don't exist. It takes them from the errors of the run
// that planned the template.
func missingExports(h runlog.Header) []string {
	var names []string
	for _, d := range h.Diagnostics {
		if m := missingExport.FindStringSubmatch(d.Summary); m != nil {
			names = append(names, m[1])
		}
	}
	return names
}

// export deploys a helper stack with an export for each of the given names, so that the template under test can import them.
func (trip *templateTrip) export(names []string) {
	outputs := map[string]any{}
	for i, name := range names {
		outputs[fmt.Sprintf("Export%d", i)] = map[string]any{"Value": byType(name, "String")[0], "Export": map[string]any{"Name": name}}
	}
	trip.deployPrerequisites(map[string]any{"Resources": map[string]any{"Handle": map[string]any{"Type": "AWS::CloudFormation::WaitConditionHandle"}}, "Outputs": outputs})
}

func (trip *templateTrip) deployPrerequisites(tmpl map[string]any) {
	body, err := json.Marshal(tmpl)
	if err != nil {
		trip.t.Fatal(err)
	}
	trip.given = assemblyOf(trip.t, "Given", body, nil)
	if h := submit(trip.t, trip.plane, trip.given, run.Submission{Command: runlog.CommandDeploy}); h.Result != runlog.ResultSucceeded {
		trip.t.Fatalf("what the template needs does not deploy: %s", describeRun(trip.t, trip.plane, h))
	}
}

// assemblyOf is an assembly of one stack.
func assemblyOf(t *testing.T, stack string, body []byte, parameters map[string]string) *assembly.Assembly {
	t.Helper()
	manifest := testfiles.Manifest(testfiles.Stack{ID: stack, Template: "template.json", Parameters: parameters})
	asm, err := assembly.Read(testfiles.Dir(t, map[string]string{"manifest.json": manifest, "template.json": string(body)}))
	if err != nil {
		t.Fatal(err)
	}
	return asm
}

// valueFor finds a value that the parameter's type and constraints accept.
func valueFor(t *testing.T, name string, p *template.Parameter) string {
	t.Helper()
	var candidates []string
	for _, a := range p.AllowedValues {
		candidates = append(candidates, fmt.Sprint(a))
	}
	candidates = append(candidates, byType(name, p.Type)...)
	if _, err := regexp.Compile(p.AllowedPattern); err == nil && p.AllowedPattern != "" {
		for seed := range 50 {
			candidates = append(candidates, rapid.StringMatching(p.AllowedPattern).Example(seed))
		}
	}
	for _, length := range []*int{p.MinLength, p.MaxLength} {
		if length != nil {
			candidates = append(candidates, "Ab1-"+strings.Repeat("x", max(0, *length-4)))
		}
	}
	alone := &template.Template{Parameters: map[string]*template.Parameter{name: p}}
	for _, c := range candidates {
		if _, ds := alone.BindParameters(map[string]string{name: c}, nil); !ds.HasErrors() {
			return c
		}
	}
	t.Fatalf("no value satisfies parameter %s", name)
	return ""
}

// byType returns candidate values for a parameter, based on the parameter's type and name.
func byType(name, typ string) []string {
	inner, isList := strings.CutPrefix(typ, "List<")
	inner = strings.TrimSuffix(inner, ">")
	ids := map[string]string{
		"AWS::EC2::VPC::Id": "vpc-0123456789abcdef%d", "AWS::EC2::Subnet::Id": "subnet-0123456789abcdef%d", "AWS::EC2::SecurityGroup::Id": "sg-0123456789abcdef%d",
		"AWS::EC2::Image::Id": "ami-0123456789abcdef%d", "AWS::EC2::Instance::Id": "i-0123456789abcdef%d", "AWS::EC2::Volume::Id": "vol-0123456789abcdef%d",
		"AWS::EC2::KeyPair::KeyName": "key-%d", "AWS::Route53::HostedZone::Id": "Z0123456789ABCDEF%d", "AWS::EC2::SecurityGroup::GroupName": "group-%d", "Number": "%d",
	}
	if inner == "AWS::EC2::AvailabilityZone::Name" {
		zones := []string{sandbox.DefaultRegion + "a", sandbox.DefaultRegion + "b", sandbox.DefaultRegion + "c"}
		if isList {
			return []string{strings.Join(zones, ","), strings.Join(zones[:2], ",")}
		}
		return zones[:1]
	}
	if pattern, ok := ids[inner]; ok {
		if !isList {
			return []string{fmt.Sprintf(pattern, 1)}
		}
		return []string{fmt.Sprintf(strings.Join([]string{pattern, pattern, pattern}, ","), 1, 2, 3)}
	}
	if typ == "CommaDelimitedList" {
		switch lower := strings.ToLower(name); {
		case strings.Contains(lower, "cidr"):
			return []string{"10.0.0.0/24,10.0.1.0/24,10.0.2.0/24,10.0.3.0/24"}
		case strings.Contains(lower, "subnet"):
			return []string{"subnet-0123456789abcdef0,subnet-0123456789abcdef1,subnet-0123456789abcdef2,subnet-0123456789abcdef3"}
		}
		return []string{"item-1,item-2,item-3,item-4"}
	}
	lower := strings.ToLower(name)
	for _, hint := range [][2]string{
		{"policy", "arn:aws:iam::aws:policy/ReadOnlyAccess"}, {"arn", "arn:aws:iam::123456789012:role/given"}, {"email", "user@example.com"}, {"cidr", "10.0.0.0/16"}, {"ip", "10.0.0.5"}, {"vpc", "vpc-0123456789abcdef0"}, {"bucket", "a-bucket-of-ours"},
		{"subnets", "subnet-0123456789abcdef0"}, {"subnet", "subnet-0123456789abcdef0"}, {"password", "Passw0rd-for-this"}, {"domain", "example.com"}, {"account", "123456789012"}, {"url", "https://example.com/"}, {"key", "key-1"}, {"orgid", "o-abcdefghij"},
	} {
		if strings.Contains(lower, hint[0]) {
			return []string{hint[1], "value", "10.0.0.0/16", "7", "admin"}
		}
	}
	return []string{"value", "7", "10.0.0.0/16", "Abcdefg1"}
}
