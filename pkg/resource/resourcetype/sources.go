package resourcetype

import (
	"strconv"
	"strings"
)

// SourceKind classifies a piece of evidence for CloudFormation's behavior by its strength. For example, the code of CloudFormation's
// handler is stronger than documentation.
type SourceKind int

// The kinds of evidence for CloudFormation's behavior, from the weakest to the strongest.
const (
	// NoSource means that there is no evidence for the chosen behavior.
	NoSource SourceKind = iota
	// Documentation is AWS's API reference or a registry schema.
	Documentation
	// Peer is evidence from a third party: another tool has observed the behavior on AWS, or a user has reported it publicly.
	Peer
	// Recording is a test whose expected behavior was verified on real AWS accounts.
	Recording
	// Handler is the source code of CloudFormation's own resource handler.
	Handler
)

// String returns the name that the manual uses for this kind of evidence, such as "documentation only".
func (k SourceKind) String() string {
	return [...]string{"no source", "documentation only", "a peer's measurement", "a recording", "AWS's handler"}[k]
}

// Source is a piece of evidence for how a resource type behaves, such as a page of AWS's documentation or a test that ran on AWS.
// pkg/providers/conformance/testdata/evidence.md is generated from these values.
type Source struct {
	Kind SourceKind
	// Name describes the behavior for which this Source is evidence, such as "a delete leaves the role". In the field Removal.Source, Name
	// instead describes the evidence itself, such as "AWS's handler".
	Name string
	URL  string
	// OfCloudFormation is true if the source shows what CloudFormation does, and not only what the service's API allows.
	OfCloudFormation bool
}

// about returns a copy of s whose Name is what. The argument describes the behavior for which s is evidence, such as "a delete leaves the
// role".
func (s Source) about(what string) Source {
	s.Name = what
	return s
}

// ofAPIOnly returns a copy of the source that counts as evidence for what the service's API does, but not for what CloudFormation does. Use
// it if CloudFormation's handler does not call the API operation that the source is about.
func (s Source) ofAPIOnly() Source {
	s.OfCloudFormation = false
	return s
}

// These constants are common arguments for Source.about. Each describes a behavior that tests verified on real AWS accounts have confirmed.
const (
	notFoundError  = "the error for a resource that does not exist"
	inUseError     = "the error for a delete while it is in use"
	nameTakenError = "the error for a name that is taken"
	protectedError = "the error for deletion protection"
	roleError      = "the error for a role that the service can't use"
)

const (
	github            = "https://github.com/"
	roadmap           = "aws-cloudformation/cloudformation-coverage-roadmap/issues/"
	templateReference = "https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/"
	registry          = templateReference + "resource-type-schemas.html"
)

// handler returns a Source that points to the code of a CloudFormation resource handler, in the given folder of the service's repository.
func handler(service, folder string) Source {
	return Source{Handler, "AWS's handler", github + "aws-cloudformation/aws-cloudformation-resource-providers-" + service + "/tree/HEAD/" + folder, true}
}

// recorded returns a Source for a test in AWS's emulator evaluation suite. The argument check names the test: "folder/name" stands for the
// file behavioral/folder/check_name.py. The tests of pkg/providers/services replay the behavior that the test recorded.
func recorded(commit, check string) Source {
	file := strings.Replace(check, "/", "/check_", 1) + ".py"
	return Source{Recording, "a recording", github + "aws/aws-emulator-evaluation-suite/blob/" + commit + "/behavioral/" + file, false}
}

// recordedStack returns a Source for a LocalStack test that deploys a stack. The test must have been validated on AWS.
func recordedStack(test string) Source {
	return Source{Recording, "a recording of CloudFormation", github + "localstack/localstack/blob/8b9a79f0/tests/aws/services/" + test, true}
}

// compared returns a Source for a comment in a resource provider of cdkd (another tool that deploys CDK apps). The comment must describe a
// comparison with CloudFormation, because cdkd's own behavior is not evidence of CloudFormation's.
func compared(file string, line int) Source {
	return comparedAt("8ee42359", "src/provisioning/providers/"+file+"-provider.ts#L"+strconv.Itoa(line))
}

// comparedAt is like compared, for any file of cdkd at a commit. The path is relative to the root of the repository.
func comparedAt(commit, path string) Source {
	return Source{Peer, "cdkd's comparison with CloudFormation", github + "go-to-k/cdkd/blob/" + commit + "/" + path, true}
}

// reported returns a Source for an issue or pull request in which a user describes CloudFormation's behavior.
func reported(thread string) Source {
	return Source{Peer, "a report about CloudFormation", github + thread, true}
}

// documentedDefault returns a Source for a CloudFormation reference page that gives a property's default value. Such a page does not prove
// that an update resets a removed property to that default.
func documentedDefault(page string) Source {
	return Source{Documentation, "the documented default", templateReference + "aws-resource-" + page + ".html", false}
}

// replaces returns a Source for an update API that overwrites the whole configuration. Such an API resets any setting omitted from the
// request.
func replaces(operation, reference string) Source {
	return Source{Documentation, operation + " resets what it is not sent", "https://docs.aws.amazon.com/" + reference + "/API_" + operation + ".html", true}
}

var (
	schemaDefault = Source{Documentation, "the default in the handler's schema", registry, true}

	// removal is the Source to cite if a setting's reset value is not its default, but a value that tells the API to remove something. The
	// thing removed can be a grant, a rule, a list entry or a reference to another resource.
	removal = Source{Documentation, "it removes a grant, rule, list entry or reference", "", false}
	// unknown is the Source to cite if it is not known what CloudFormation does when a setting is removed from the template. Slipway then
	// keeps the setting's value. The behavior is never known for types that Cloud Control does not support, because their CloudFormation
	// handlers are not public.
	unknown = Source{Name: NoSource.String()}
)

// measuredIn is an entry of cdkd's changelog that reports what CloudFormation does.
func measuredIn(commit, entry string) Source {
	return comparedAt(commit, "changelog.d/entries/"+entry+".md")
}

// measuredRemovals is cdkd's record of what AWS's handlers do when a top-level property is removed.
var measuredRemovals = comparedAt("ee196ac45d", "docs/_generated/property-removals.json")
