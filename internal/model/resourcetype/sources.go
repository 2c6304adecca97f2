package resourcetype

import (
	"cmp"
	"slices"
)

// SourceKind is how close a source is to what CloudFormation does.
type SourceKind int

// The kinds, from the weakest to the strongest.
const (
	// NoSource is the kind of a decision that has no source.
	NoSource SourceKind = iota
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
func (k SourceKind) String() string {
	return [...]string{"no source", "documentation only", "a peer's measurement", "a recording", "AWS's handler"}[k]
}

// Source is a document that somebody can open to check a fact. docs/resource-types.md is generated from the sources.
type Source struct {
	Kind SourceKind
	// Name says what the source is, or what it says.
	Name string
	URL  string
	// OfCloudFormation is true if the source shows what CloudFormation does, and not only what the service's API allows.
	OfCloudFormation bool
}

// Sources returns the sources beyond documentation that the SDK provider of a type was compared with, the strongest first.
func (f Facts) Sources() []Source {
	sources := slices.Clone(f.ComparedWith)
	for _, r := range f.Removals {
		if r.Source.Kind > Documentation && !slices.ContainsFunc(sources, func(s Source) bool { return s.URL == r.Source.URL }) {
			sources = append(sources, r.Source)
		}
	}
	slices.SortStableFunc(sources, func(a, b Source) int { return cmp.Compare(b.Kind, a.Kind) })
	return sources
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

	// recordings are checks that were verified on real accounts. The tests of pkg/provider/services name them.
	recordings = Source{Recording, "recordings", "https://github.com/aws/aws-emulator-evaluation-suite", false}

	// removal is the source for a value that is no default: it is how the API expresses that a grant, a rule, a list entry or a
	// reference to another resource is gone.
	removal = Source{Documentation, "it removes a grant, rule, list entry or reference", "", false}
	// unknown marks a setting that keeps its value because no source says what CloudFormation does. That is always so for the types
	// that Cloud Control lacks, because their handlers in CloudFormation are not public.
	unknown = Source{Name: NoSource.String()}
)
