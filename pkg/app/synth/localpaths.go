package synth

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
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
	checkField := func(object any, id, path string) {
		value, _ := jsonvalue.Field(object, strings.Split(path, ".")...)
		check(value, id, path)
	}
	checkField(root, "", "Globals.Function.CodeUri")
	resources, _ := root["Resources"].(map[string]any)
	for _, id := range slices.Sorted(maps.Keys(resources)) {
		resource, _ := resources[id].(map[string]any)
		typeName, _ := resource["Type"].(string)
		for _, property := range resourcetype.Packaged(typeName) {
			checkField(resource, id, "Properties."+property)
		}
		if image, _ := jsonvalue.Field(resource, "Properties", "ImageUri"); image == nil { // SAM builds a function's image from this directory.
			checkField(resource, id, "Metadata.DockerContext")
		}
		for _, node := range jsonvalue.Nodes(resources[id]) {
			if name, _ := jsonvalue.Field(node, "Fn::Transform", "Name"); name == "AWS::Include" {
				location, _ := jsonvalue.Field(node, "Fn::Transform", "Parameters", "Location")
				check(location, id, "")
			}
		}
	}
	return diags
}
