package synth

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/model/resourcetype"
	"github.com/slipway-cdk/slipway/internal/util/lazy"
	"github.com/slipway-cdk/slipway/pkg/diag"
)

// remoteLocation matches a URL or a dynamic reference.
var remoteLocation = lazy.Regexp(`^(?i:s3[an]?|https?)://|\{\{resolve:`)

// localPaths returns an error for each property of a template that names a local file, which CloudFormation can't deploy either. file is
// the template's name for messages. A malformed template has no such errors, because the planner reports it.
func localPaths(file string, body []byte) (diags diag.Diagnostics) {
	var root map[string]any
	_ = json.Unmarshal(body, &root)
	next := "Upload the files with `aws cloudformation package --template-file " + file + " --s3-bucket BUCKET --output-template-file packaged.yaml`"
	if transform, _ := json.Marshal(root["Transform"]); strings.Contains(string(transform), "AWS::Serverless-") {
		next = "Upload the files with `sam build --template-file " + file + "` and `sam package --resolve-s3 --output-template-file packaged.yaml`"
	}
	check := func(value any, id, path string) {
		if location, isText := value.(string); isText && !remoteLocation().MatchString(location) {
			diags = append(diags, diag.Diagnostic{
				Severity: diag.Error, Code: "invalid_template", LogicalID: id, Path: path, Summary: "the template refers to the local path " + location,
				Detail: "Slipway uploads only the assets of a CDK app", Next: next + ", and pass packaged.yaml to --app.",
			})
		}
	}
	check(valueAt(root, "Globals.Function.CodeUri"), "", "Globals.Function.CodeUri")
	resources, _ := root["Resources"].(map[string]any)
	for _, id := range slices.Sorted(maps.Keys(resources)) {
		typeName, _ := valueAt(resources[id], "Type").(string)
		for _, property := range resourcetype.Packaged(typeName) {
			check(valueAt(resources[id], "Properties."+property), id, "Properties."+property)
		}
		if valueAt(resources[id], "Properties.ImageUri") == nil { // SAM builds a function's image from this directory.
			check(valueAt(resources[id], "Metadata.DockerContext"), id, "Metadata.DockerContext")
		}
		eachInclude(resources[id], func(location any) { check(location, id, "") })
	}
	return diags
}

// eachInclude calls found with the Location of each AWS::Include transform in a value.
func eachInclude(value any, found func(location any)) {
	switch value := value.(type) {
	case []any:
		for _, item := range value {
			eachInclude(item, found)
		}
	case map[string]any:
		if valueAt(value, "Fn::Transform.Name") == "AWS::Include" {
			found(valueAt(value, "Fn::Transform.Parameters.Location"))
		}
		for _, key := range slices.Sorted(maps.Keys(value)) {
			eachInclude(value[key], found)
		}
	}
}

// valueAt returns the value at a dotted path, or nil.
func valueAt(value any, path string) any {
	for key := range strings.SplitSeq(path, ".") {
		object, _ := value.(map[string]any)
		value = object[key]
	}
	return value
}
