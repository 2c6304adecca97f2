package constructnames

import (
	"cmp"
	"regexp"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/construct"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/uniqueid"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// The CDK names what carries a value between stacks after the value's resource and attribute (aws-cdk-lib/core/lib/private/refs.ts):
//
//	ExportsOutputFnGetAttOrdersA9B65338Arn4AEF841C   an export, with the logical ID and the attribute
//	PublishOutputRefOrdersA9B65338D3E7C34F           an output for Fn::GetStackOutput
//	WebAuthTopic2599465FRef                          an output of a nested stack, with the ID of the whole construct path
//	referencetoWebJobs7C5264BFArn                    a parameter of a nested stack
//
// These names lack the dots of an attribute such as Endpoint.Address.
var (
	sharedOutput = lazy.Regexp(`^(?:Exports|Publish)Output(Ref|FnGetAtt|Fn)(\w*)[0-9A-F]{8}$`)
	nestedOutput = lazy.Regexp(`^\w*[0-9A-F]{8}[A-Za-z]\w*$`)

	// unknownValue matches the placeholder that diff.Redact writes for a value that is unknown at plan time.
	unknownValue = lazy.Regexp(`\(known after deploy: ([^()]*)\)`)
	braced       = lazy.Regexp(`\$\{([^{}]*)\}`)
)

const (
	parameterPrefix = "referenceto"
	// unknownParameter begins the reference to a parameter whose value the parent does not know yet.
	unknownParameter = "parameter:"
)

// IsSharedOutput reports whether the CDK has generated an output for an export or for Fn::GetStackOutput.
func IsSharedOutput(name string) bool { return sharedOutput().MatchString(name) }

// GeneratedOutput reports whether the CDK has added an output to a stack, to pass a value to another stack.
func (x *Index) GeneratedOutput(stack, name string) bool {
	if IsSharedOutput(name) {
		return true
	}
	outermost := state.OutermostStack(stack)
	root := cmp.Or(x.root(stack), x.root(outermost), uniqueid.Alphanumeric(outermost))
	// The app's own output ends with its hash, if it has one.
	return stack != outermost && strings.HasPrefix(name, root) && nestedOutput().MatchString(name) && !uniqueid.HasHash(name)
}

// Reference names a value that the stack reader uses, such as "Worker/Role.Arn" or "OrdersData/Orders.Arn". ref is an element of
// intrinsic.Unknown.Refs. An export or output that the app has named keeps its name, as in "export DbHost".
func (x *Index) Reference(reader addrs.StackRef, ref string) string {
	if name, ok := strings.CutPrefix(ref, intrinsic.ExportPrefix); ok {
		return cmp.Or(x.export(reader, name), "export "+name)
	}
	if key, ok := strings.CutPrefix(ref, intrinsic.OutputPrefix); ok {
		parts := strings.Split(key, "|") // See intrinsic.StackOutput.Key.
		if len(parts) < 3 {
			return ref
		}
		producer := addrs.StackRef{Account: reader.Account, Region: parts[1], Name: parts[0]}
		if role := strings.Split(parts[len(parts)-1], ":"); len(role) > 4 {
			producer.Account = role[4]
		}
		return cmp.Or(x.Output(producer, parts[2]), "output "+parts[2]+" of stack "+parts[0])
	}
	id, _, _ := strings.Cut(ref, ".")
	return cmp.Or(x.PassedIn(reader, ref), x.Label(reader, id)+ref[len(id):])
}

// References writes the references in a text as the CDK does: "${OrdersData/Orders.Arn}".
func (x *Index) References(reader addrs.StackRef, text string) string {
	each := func(text string, pattern *regexp.Regexp, name func(string) string) string {
		return pattern.ReplaceAllStringFunc(text, func(match string) string {
			return "${" + strings.Join(collections.Map(strings.Split(pattern.FindStringSubmatch(match)[1], ", "), name), ", ") + "}"
		})
	}
	// The planner has already put the labels of the stack's own resources in braces.
	text = each(text, braced(), func(ref string) string { return x.inStack(reader, cmp.Or(x.Passed(ref), ref)) })
	return each(text, unknownValue(), func(ref string) string { return x.Reference(reader, ref) })
}

// IsRenamedOutput reports whether the CDK has generated two outputs for the same value of a resource, under its old and its new logical ID.
func IsRenamedOutput(oldName, oldID, newName, newID string) bool {
	before := sharedOutput().FindStringSubmatch(oldName)
	after := sharedOutput().FindStringSubmatch(newName)
	if before == nil || after == nil || before[1] != after[1] {
		return false
	}
	attribute, ofResource := strings.CutPrefix(before[2], oldID)
	return ofResource && after[2] == newID+attribute
}

// Output names the value of an output that the CDK has generated for other stacks. It returns "" for any other output.
func (x *Index) Output(producer addrs.StackRef, name string) string {
	return x.output(name, func(id string) construct.Origin { return x.Origin(producer, id) })
}

func (x *Index) output(name string, originOf func(logicalID string) construct.Origin) string {
	m := sharedOutput().FindStringSubmatch(name)
	if m == nil || m[1] == "Fn" { // The value is that of another function, such as Fn::Join.
		return ""
	}
	function := m[1]
	subject := m[2]
	if origin, attribute := x.inUniqueID(subject); strings.Contains(subject, "Outputs") && fullPath(origin) != "" {
		return withAttribute(fullPath(origin), attribute) // The stack passes on an output of its nested stack.
	}
	for end := len(subject); end > 0; end-- {
		if path := fullPath(originOf(subject[:end])); path != "" && (function == "Ref") == (end == len(subject)) {
			return withAttribute(path, subject[end:])
		}
	}
	return ""
}

// export is like Output for the name of an export, which the CDK writes as "Stack:Output".
func (x *Index) export(reader addrs.StackRef, name string) string {
	stack, output, _ := strings.Cut(name, ":")
	return x.Output(addrs.StackRef{Account: reader.Account, Region: reader.Region, Name: stack}, output)
}

// PassedIn names the value of a generated parameter of a nested stack, or of a reference such as "Nested.Outputs.Name" to a generated
// output. It returns "" for anything else.
func (x *Index) PassedIn(stack addrs.StackRef, ref string) string {
	return x.inStack(stack, x.Passed(ref))
}

// Passed is like PassedIn, but names the resource by the label of its origin.
func (x *Index) Passed(ref string) string {
	name, found := strings.CutPrefix(strings.TrimPrefix(ref, unknownParameter), parameterPrefix)
	if !found {
		_, name, _ = strings.Cut(ref, ".Outputs.")
	}
	origin, attribute := x.inUniqueID(name)
	if label := origin.Label(""); label != "" {
		return withAttribute(label, attribute)
	}
	return ""
}

// inUniqueID finds the resource whose path has a hash in name, and returns the rest of the name. A value that passes through several
// stacks has several hashes, and the last one is that of its own resource.
func (x *Index) inUniqueID(name string) (origin construct.Origin, attribute string) {
	for end := len(name) - 1; end > uniqueid.HashLength; end-- {
		if !uniqueid.HasHash(name[:end]) {
			continue
		}
		if origin := x.withHash(name[end-uniqueid.HashLength : end]); origin.ConstructPath != "" {
			return origin, name[end:]
		}
	}
	return construct.Origin{}, ""
}

func withAttribute(resource, attribute string) string {
	if attribute == "" || attribute == "Ref" {
		return resource
	}
	if output, ok := strings.CutPrefix(attribute, "Outputs"); ok && output != "" {
		return resource + ".Outputs." + output
	}
	return resource + "." + attribute
}
