// Package evidence records where the SDK providers' beliefs about AWS come from: what happens to a setting that is removed from a
// template, which changes can't be read back, and what each type was compared with. It is data only, so that the planner can use it
// without the providers. docs/resource-types.md is generated from it.
package evidence

// Kind is how close a source is to what CloudFormation does.
type Kind int

// The kinds, from the weakest to the strongest.
const (
	// None is the kind of a decision that has no source.
	None Kind = iota
	// Documentation is AWS's API reference or a registry schema.
	Documentation
	// Peer is what another tool, or a user in a public report, has found on AWS.
	Peer
	// Recording is a check that was verified on real accounts.
	Recording
	// Handler is the source code of CloudFormation's own resource handler.
	Handler
)

// String returns the kind as the manual names it.
func (k Kind) String() string {
	return [...]string{"no source", "documentation only", "a peer's measurement", "a recording", "AWS's handler"}[k]
}

// Source is a document that somebody can open to check a belief.
type Source struct {
	Kind Kind
	// Name says what the source is, or what it says.
	Name string
	URL  string
	// OfCloudFormation is true if the source shows what CloudFormation does, and not only what the service's API allows.
	OfCloudFormation bool
}

func handler(service string) Source {
	return Source{Handler, "AWS's handler", "https://github.com/aws-cloudformation/aws-cloudformation-resource-providers-" + service, true}
}

// followed is the source for what cdkd does on AWS. The comments of its provider tell what was probed there.
func followed(file string) Source {
	return Source{Peer, "cdkd's provider", "https://github.com/go-to-k/cdkd/blob/8ee42359/src/provisioning/providers/" + file + "-provider.ts", false}
}

// compared is the source for what cdkd has compared with a stack in CloudFormation.
func compared(file string) Source {
	return Source{Peer, "cdkd's comparison with CloudFormation", followed(file).URL, true}
}

// replaces is the source for an API whose update resets whatever the request leaves out.
func replaces(operation, reference string) Source {
	return Source{Documentation, operation + " resets what it is not sent", "https://docs.aws.amazon.com/" + reference + "/API_" + operation + ".html", true}
}

const registry = "https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/resource-type-schemas.html"

var (
	schemaDefault = Source{Documentation, "the default in the handler's schema", registry, true}
	recordings    = Source{Recording, "recordings", "https://github.com/aws/aws-emulator-evaluation-suite", false}

	// removal is the source for a value that is no default: it is how the API expresses that a grant, a rule, a list entry or a
	// reference to another resource is gone.
	removal = Source{Documentation, "it removes a grant, rule, list entry or reference", "", false}
	// unknown marks a setting that keeps its value because no source says what CloudFormation does.
	unknown = Source{Name: None.String()}
)
