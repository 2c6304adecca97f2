//go:build outsidedata

package intrinsic_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"sort"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/slipway-cdk/slipway/internal/testsupport/cputime"
	"github.com/slipway-cdk/slipway/internal/testsupport/outsidedata"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// corpusFiles lists real templates: the CloudFormation samples, and every stack of the assemblies.
func corpusFiles(t *testing.T) []string {
	t.Helper()
	root := outsidedata.Corpus(t)
	files, err := filepath.Glob(filepath.Join(root, "templates", "*.json"))
	if err != nil {
		t.Fatal(err)
	}
	err = filepath.WalkDir(filepath.Join(root, "assemblies"), func(path string, d os.DirEntry, err error) error {
		if err == nil && !d.IsDir() && strings.HasSuffix(path, ".template.json") {
			files = append(files, path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// expectedErrors maps the templates that must be rejected to a part of the expected error.
func expectedErrors() map[string]string {
	const (
		// CloudFormation rejects these templates too, with "'null' values are not allowed in templates".
		null = "Fn::GetAZs: null is not allowed here"
		// These templates use a module of Rain, the CloudFormation CLI tool, and have not been packaged with that tool.
		module = "the resource's Type is not a type name: found an object"
	)
	return map[string]string{
		"aws-cloudformation-templates--AutoScalingScheduledAction.json":         null,
		"aws-cloudformation-templates--ELBGuidedAutoScalingRollingUpgrade.json": null,
		"aws-cloudformation-templates--ELBStickinessSample.json":                null,
		"aws-cloudformation-templates--GitLabServer.json":                       module,
		"aws-cloudformation-templates--VSCodeServer.json":                       module,
		"aws-cloudformation-templates--date_example.json":                       "the template needs the macro Date",
		"aws-cloudformation-templates--example.json":                            "the template needs the macro S3Objects",
		"aws-cloudformation-templates--macro.json":                              "the template needs the macro AWS::Serverless-2016-10-31",
		"aws-cloudformation-templates--test.json":                               "the template needs the macro Explode",
		"sam--connector_dependson_replace.json":                                 "DependsOn: nothing in the template is called Foo",
		"sam--connector_hardcoded_props.json":                                   "nothing in the template is called Egg",
		"sam--layers_with_intrinsics.json":                                      "nothing in the template is called LayerRuntimeString",
		"sam--state_machine_with_schedule.json":                                 "nothing in the template is called KMSKeyArn",
		"sam--unsupported_resources.json":                                       "the resource has no Type",
	}
}

func TestEveryCorpusTemplateResolvesOrFailsAsExpected(t *testing.T) {
	files := corpusFiles(t)
	want := expectedErrors()
	var resolved, refused, resources, values int
	var table []string
	for _, file := range files {
		name := filepath.Base(file)
		start := cputime.Used()
		n, m, err := resolveWhole(t, file)
		if took := cputime.Used() - start; took > 10*time.Second {
			t.Errorf("%s took %s", name, took)
		}
		resources = resources + n
		values = values + m
		reason, expected := want[name]
		switch {
		case err == nil && expected:
			t.Errorf("%s resolves, but should be refused: %s", name, reason)
		case err == nil:
			resolved++
		case !expected || !strings.Contains(err.Error(), reason):
			t.Errorf("%s is refused for an unexpected reason:\n%v", name, err)
		default:
			refused++
			table = append(table, fmt.Sprintf("%-60s %s", name, strings.Split(err.Error(), "\n")[0]))
		}
	}
	sort.Strings(table)
	t.Logf("%d templates: %d resolve (%d resources, %d values), %d are refused\n%s", len(files), resolved, resources, values, refused, strings.Join(table, "\n"))
}

// resolveWhole parses, validates and resolves a template, with made-up values for its resources and for lookups in AWS. It checks that no
// intrinsic function remains in the result.
func resolveWhole(t *testing.T, file string) (resources, values int, err error) {
	t.Helper()
	data, err := os.ReadFile(file)
	if err != nil {
		return 0, 0, err
	}
	tmpl, err := template.Parse(data)
	if err != nil {
		return 0, 0, err
	}
	if err := template.Validate(tmpl).Err(); err != nil {
		return 0, 0, err
	}
	supplied := generatedParameters(tmpl)
	facts := map[string]any{}
	for _, name := range template.SSMParameters(tmpl, supplied) {
		facts[template.SSMFact(name)] = "ami-0123456789abcdef0"
	}
	params, ds := tmpl.BindParameters(supplied, facts)
	if err := ds.Err(); err != nil {
		return 0, 0, err
	}
	pseudo := intrinsic.PseudoFor("123456789012", "us-east-1", "Corpus")
	conditions, ds := intrinsic.EvaluateConditions(tmpl, params, pseudo)
	if err := ds.Err(); err != nil {
		return 0, 0, err
	}
	if err := intrinsic.CheckRules(tmpl, params, pseudo).Err(); err != nil {
		return 0, 0, err
	}
	scope := &intrinsic.Scope{Template: tmpl, Parameters: params, Conditions: conditions, Pseudo: pseudo, Resources: fakeResources(tmpl)}
	needs, ds := intrinsic.Needed(scope)
	if err := ds.Err(); err != nil {
		return 0, 0, err
	}
	scope.Imports = map[string]any{}
	for _, name := range needs.Imports {
		scope.Imports[name] = "imported"
	}
	scope.Zones = map[string][]string{}
	for _, region := range needs.Zones {
		scope.Zones[region] = []string{region + "a", region + "b", region + "c", region + "d", region + "e", region + "f"}
	}
	r := intrinsic.NewResolver(scope)
	var problems diag.Diagnostics
	edges := template.Dependencies(tmpl, conditions)
	for _, id := range tmpl.Order {
		if !tmpl.Live(id, conditions) {
			continue
		}
		resources++
		for path, v := range map[string]any{"Properties": tmpl.Resources[id].Properties, "Metadata": tmpl.Resources[id].Metadata} {
			out, err := r.Resolve(v, path)
			if err != nil {
				problems = append(problems, diag.From(intrinsic.InResource(err, id))...)
				continue
			}
			if leak := leftover(out, path); leak != "" {
				t.Errorf("%s: %s keeps a function at %s", file, id, leak)
			}
			values += leaves(out)
		}
		for _, e := range edges[id] {
			if tmpl.Resources[e.Target] == nil {
				t.Errorf("%s: %s waits for %s, which is no resource", file, id, e.Target)
			}
		}
	}
	for name, o := range tmpl.Outputs {
		if o.Condition != "" && !conditions[o.Condition] {
			continue
		}
		out, err := r.Resolve(o.Value, "Outputs."+name)
		if err != nil {
			problems = append(problems, diag.From(err)...)
		} else if leak := leftover(out, name); leak != "" {
			t.Errorf("%s: output keeps a function at %s", file, leak)
		}
	}
	return resources, values, problems.Err()
}

// fakeResources returns a fake deployed resource for each resource in the template. Each has a made-up physical ID, and a made-up value for
// every attribute that the template reads from it.
func fakeResources(tmpl *template.Template) map[string]intrinsic.Resource {
	out := map[string]intrinsic.Resource{}
	for id, r := range tmpl.Resources {
		out[id] = intrinsic.Resource{Type: r.Type, PhysicalID: strings.ToLower(id) + "-physical", Attributes: map[string]any{}}
	}
	note := func(ref template.Reference) {
		if r, ok := out[ref.Target]; ok && ref.Attribute != "" {
			r.Attributes[ref.Attribute] = fakeAttribute(r.Type, ref.Attribute)
		}
	}
	for id := range tmpl.Resources {
		for _, ref := range referencesOf(tmpl.Resources[id]) {
			note(ref)
		}
	}
	for _, ref := range tmpl.OutputReferences() {
		note(ref)
	}
	return out
}

func fakeAttribute(typ, name string) any {
	switch {
	case name == "Ipv6CidrBlocks":
		return []any{"2001:db8:1234:1a00::/56"}
	case strings.HasSuffix(name, "Ips") || name == "NameServers" || name == "DnsIpAddresses" || name == "DnsEntries" || strings.HasSuffix(name, "Addresses") || name == "CidrBlockAssociations":
		return []any{"first:value", "second:value", "third:value"}
	}
	return "a:b:c:d:e/" + name
}

func generatedParameters(tmpl *template.Template) map[string]string {
	out := map[string]string{}
	for name, p := range tmpl.Parameters {
		if p.Default == nil {
			out[name] = generatedValue(name, p)
		}
	}
	return out
}

// generatedValue finds a value that the parameter's constraints accept.
func generatedValue(name string, p *template.Parameter) string {
	candidates := []string{"item-1,item-2,item-3,item-4,item-5,item-6", "value", "7", "1024", "10.0.0.0/16", "Passw0rd!x", "example.com", "admin", "user@example.com", "1.2.3.4", "Abcdefg1", "a1b2c3d4e5f6", "123456789012", "ou-abcd-12345678", "o-abcdefghij", "arn:aws:iam::123456789012:role/x", "subnet-0123456789abcdef0", "vpc-0123456789abcdef0",
		"sg-0123456789abcdef0", "ami-0123456789abcdef0", "us-east-1a,us-east-1b,us-east-1c,us-east-1d,us-east-1e,us-east-1f", "us-east-1a", "Z0123456789ABC"}
	for _, a := range p.AllowedValues {
		candidates = append([]string{fmt.Sprint(a)}, candidates...)
	}
	if p.MinLength != nil {
		candidates = append(candidates, "Ab1!"+strings.Repeat("x", max(0, *p.MinLength-4)))
	}
	if p.Type == "String" || !p.IsList() {
		candidates = candidates[1:]
	}
	if _, err := regexp.Compile(p.AllowedPattern); err == nil && p.AllowedPattern != "" {
		for seed := range 20 {
			candidates = append(candidates, rapid.StringMatching(p.AllowedPattern).Example(seed))
		}
	}
	single := &template.Template{Parameters: map[string]*template.Parameter{name: p}}
	for _, c := range candidates {
		if _, ds := single.BindParameters(map[string]string{name: c}, nil); !ds.HasErrors() {
			return c
		}
	}
	return ""
}

// leftover returns the path of the first intrinsic function or Unknown that remains in a resolved value, or "".
func leftover(v any, path string) string {
	if intrinsic.IsIntrinsic(v) {
		return path
	}
	switch v := v.(type) {
	case intrinsic.Unknown, intrinsic.NoValue:
		return path
	case map[string]any:
		for k, x := range v {
			if p := leftover(x, path+"."+k); p != "" {
				return p
			}
		}
	case []any:
		for i, x := range v {
			if p := leftover(x, fmt.Sprintf("%s.%d", path, i)); p != "" {
				return p
			}
		}
	}
	return ""
}

func leaves(v any) int {
	switch v := v.(type) {
	case map[string]any:
		n := 0
		for _, x := range v {
			n += leaves(x)
		}
		return n
	case []any:
		n := 0
		for _, x := range v {
			n += leaves(x)
		}
		return n
	}
	return 1
}

// TestAttributesThatTheCorpusReadsAreAccepted uses diff.Check, as the planner does. It takes every condition as true, so that no resource
// or output is left out.
func TestAttributesThatTheCorpusReadsAreAccepted(t *testing.T) {
	read := 0
	for _, file := range corpusFiles(t) {
		data, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		tmpl, err := template.Parse(data)
		if err != nil {
			if reason, expected := expectedErrors()[filepath.Base(file)]; !expected || !strings.Contains(err.Error(), reason) {
				t.Errorf("%s can't be parsed: %v", file, err)
			}
			continue
		}
		in := diff.Input{Template: tmpl, Conditions: map[string]bool{}, Dependencies: map[string][]template.Reference{}}
		for name := range tmpl.Conditions {
			in.Conditions[name] = true
		}
		for _, id := range tmpl.Order {
			in.Dependencies[id] = referencesOf(tmpl.Resources[id])
		}
		if unknown := unknownAttributes(in); len(unknown) > 0 {
			t.Errorf("%s: unexpected error: %v", file, unknown)
		}
		// The number of misspelled attributes that the check rejects shows how many it has looked at.
		for _, references := range in.Dependencies {
			for i, ref := range references {
				if ref.Attribute != "" {
					references[i].Attribute = "Not" + ref.Attribute
				}
			}
		}
		read += len(unknownAttributes(in))
	}
	t.Logf("%d attributes are checked", read)
	if read < 500 {
		t.Errorf("only %d attributes are checked", read)
	}
}

func unknownAttributes(in diff.Input) diag.Diagnostics {
	return slices.DeleteFunc(diff.Check(in), func(d diag.Diagnostic) bool { return !strings.Contains(d.Summary, " has no attribute ") })
}

// referencesOf lists the references in a resource's values, in both branches of every Fn::If.
func referencesOf(r *template.Resource) (refs []template.Reference) {
	values := map[string]any{
		"Properties": r.Properties, "Metadata": r.Metadata, "UpdatePolicy": r.UpdatePolicy, "CreationPolicy": r.CreationPolicy,
		"DeletionPolicy": r.DeletionPolicy, "UpdateReplacePolicy": r.UpdateReplacePolicy,
	}
	for _, key := range template.Keys(values) {
		template.WalkReferences(values[key], key, func(ref template.Reference) { refs = append(refs, ref) })
	}
	return refs
}
