package diff

import (
	"path"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

const selectByTag = `Select the resources by a tag of your own. "stackNameTag" in cdk.json tags each resource with its stack's name.`

// needsStack warns about a resource that relies on its stack existing in CloudFormation, such as a pipeline that deploys its own stack.
// Slipway creates no CloudFormation stack, so such a resource won't work. Pass the resource's resolved properties.
func needsStack(in *Input, r *template.Resource, properties map[string]any, pseudo intrinsic.Pseudo) diag.Diagnostics {
	stack := pseudo.StackName
	useSlipway := diag.Say("Have the pipeline run ", diag.Slipway("deploy"), ", or leave this stack to CloudFormation.")
	warn := func(property, what string, next ...any) diag.Diagnostics {
		return diag.Diagnostics{{
			Severity: diag.Warning, Code: "needs_cloudformation_stack", LogicalID: r.LogicalID, Path: "Properties." + property,
			Summary: r.LogicalID + " " + what,
			Detail:  "CloudFormation does not know the stacks that Slipway deploys",
		}}.WithNext(next...)
	}
	switch resourcetype.Of(r.Type).StackUse {
	case resourcetype.DeploysInBuildSpec:
		// If the buildspec refers to another resource, its resolved value is still unknown. So search the unresolved template value too.
		specs := []any{valueAt(properties, "Source.BuildSpec"), valueAt(r.Properties, "Source.BuildSpec")}
		if hasText(specs, func(spec string) bool { return runsCDKDeploy(spec, stack) }) {
			return warn("Source.BuildSpec", "runs `cdk deploy` on its own stack, which would create a second copy of it",
				useSlipway, " In CDK Pipelines, set selfMutation to false.")
		}
	case resourcetype.DeploysInActions:
		if hasActionOnStack(properties, stack) {
			return warn("Stages", "deploys its own stack with CloudFormation, which would create a second copy of it", useSlipway)
		}
	case resourcetype.AssociatesStack:
		if properties["ResourceType"] == "CFN_STACK" && namesStack(properties["Resource"], stack) {
			return warn("Resource", "associates its own stack, which AppRegistry will not find",
				"Remove the association, and give the resources the application's awsApplication tag.")
		}
	case resourcetype.GroupsByStack:
		if groupsStack(properties, stack) {
			return warn("ResourceQuery", "groups the resources of its own stack, which Resource Groups will not find", selectByTag)
		}
	case resourcetype.FiltersByStack:
		if namesStack(valueAt(properties, "ResourceCollectionFilter.CloudFormation.StackNames"), stack) {
			return warn("ResourceCollectionFilter", "selects its own stack, which DevOps Guru will not find", selectByTag)
		}
	}
	// A property may select resources by the aws:cloudformation: tags, which Slipway does not add. The filter may be meant for other stacks
	// that CloudFormation does deploy. So warn only once, in the deploy that adds the filter.
	was := in.recorded(r.LogicalID)
	for _, name := range template.Keys(properties) {
		if usesStackTag(r.Properties[name]) && (was == nil || !usesStackTag(was.Properties[name])) {
			return warn(name, "relies on an aws:cloudformation: tag, which Slipway's resources don't get", selectByTag)
		}
	}
	// The ARN may only serve as a unique text, so this too is a single warning.
	for _, name := range template.Keys(properties) {
		if gainsOwnARN(name, r, properties, was, pseudo) {
			return warn(name, "names the ARN of its own stack, which no request to CloudFormation will find",
				"If something reads, changes or watches the stack by that ARN, give it the values in SSM parameters, or select by a tag of your own.")
		}
	}
	return nil
}

func valueAt(v any, dotted string) any {
	found, _ := jsonvalue.At(v, strings.Split(dotted, "."))
	return found
}

// hasText reports whether a key or a string at any depth of v matches. It skips the IAM condition key aws:TagKeys, which lists the tags
// that a request may set and selects no resource.
func hasText(v any, matches func(string) bool) bool {
	switch v := v.(type) {
	case string:
		return matches(v)
	case []any:
		return slices.ContainsFunc(v, func(item any) bool { return hasText(item, matches) })
	case map[string]any:
		for key, value := range v {
			if key != "aws:TagKeys" && (matches(key) || hasText(value, matches)) {
				return true
			}
		}
	}
	return false
}

func usesStackTag(v any) bool {
	return hasText(v, func(text string) bool {
		return strings.Contains(text, "aws:cloudformation:stack-") || strings.Contains(text, "aws:cloudformation:logical-id")
	})
}

// namesStack reports whether v contains the stack's name or ID at any depth.
func namesStack(v any, stack string) bool {
	return hasText(v, func(text string) bool { return text == stack || strings.Contains(text, ":stack/"+stack+"/") })
}

// groupsStack reports whether an AWS::ResourceGroups::Group selects its members by their belonging to this CloudFormation stack. That is
// the default for a group without a query or a configuration. It is also the default for a stack-based query that has no StackIdentifier.
func groupsStack(properties map[string]any, stack string) bool {
	if properties["ResourceQuery"] == nil {
		return properties["Configuration"] == nil
	}
	identifier := valueAt(properties, "ResourceQuery.Query.StackIdentifier")
	return valueAt(properties, "ResourceQuery.Type") == "CLOUDFORMATION_STACK_1_0" && (identifier == nil || namesStack(identifier, stack))
}

func hasActionOnStack(pipeline map[string]any, stack string) bool {
	stages, _ := pipeline["Stages"].([]any)
	for _, stage := range stages {
		actions, _ := valueAt(stage, "Actions").([]any)
		for _, action := range actions {
			if valueAt(action, "ActionTypeId.Provider") == "CloudFormation" && namesStack(valueAt(action, "Configuration.StackName"), stack) {
				return true
			}
		}
	}
	return false
}

// cdkDeploy matches a `cdk deploy` command in a JSON or YAML buildspec. The capture group contains the arguments after "deploy".
var cdkDeploy = lazy.Regexp(`\bcdk(?:@\S+)? (?:[^"\n;&|]* )?deploy\b((?:\\"|[^"\n;&|])*)`)

// runsCDKDeploy reports whether a buildspec runs `cdk deploy` either on the given stack or without any stack argument.
func runsCDKDeploy(spec, stack string) bool {
	for _, command := range cdkDeploy().FindAllStringSubmatch(spec, -1) {
		// A command of exactly this form is the self-mutation step of CDK Pipelines, which always deploys the pipeline's own stack. The
		// code below could miss it, because it looks for the stack's name and this command has the stack's construct path.
		if strings.HasPrefix(command[0], "cdk -a ") && strings.HasSuffix(command[0], " --require-approval=never --verbose") {
			return true
		}
		namesOthers := false
		afterFlag := false
		for _, word := range strings.Fields(command[1]) {
			if own, _ := path.Match(strings.Trim(word, `\"'`), stack); own {
				return true
			}
			isFlag := strings.HasPrefix(word, "-")
			namesOthers = namesOthers || !isFlag && !afterFlag
			afterFlag = isFlag && !strings.Contains(word, "=")
		}
		if !namesOthers {
			return true
		}
	}
	return false
}
