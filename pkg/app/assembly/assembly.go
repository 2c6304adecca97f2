// Package assembly reads a CDK cloud assembly: its manifest, and its stacks in dependency order with their templates, assets and
// annotations. Package synth runs the app that writes the assembly, and package asset publishes the assets.
package assembly

import (
	"cmp"
	"sync"

	"github.com/slipway-cdk/slipway/pkg/lib/construct"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// MissingContext is a context value that the app requested, and that the manifest lists as missing.
type MissingContext struct {
	Key      string         `json:"key"`
	Provider string         `json:"provider"`
	Props    map[string]any `json:"props"`
}

// Assembly is a cloud assembly, including its nested assemblies.
type Assembly struct {
	// Dir is the directory that contains manifest.json. See ReadFS for an assembly that is not on the disk.
	Dir     string
	Version string
	Stacks  []*Stack // Each stack comes after the stacks that it depends on. Independent stacks keep their order from the manifest.
	Missing []MissingContext
	// Warnings concern the assembly as a whole, such as a manifest that is newer than SchemaVersion.
	Warnings diag.Diagnostics `json:",omitempty"`

	files     files
	documents []string
	// declared has what Stacks had before Confine, or is nil.
	declared []*Stack
	// templates has a function for each path that ReadTemplate was called with.
	templates *sync.Map
}

// Stack is one deployable stack.
type Stack struct {
	// ID is the artifact ID, which is unique within the assembly.
	ID string
	// DisplayName is the construct path as the CDK shows it, such as "Prod/Web".
	DisplayName string
	// Name is the physical stack name, such as "Prod-Web".
	Name string
	// Account and Region are empty when the stack is environment-agnostic.
	Account string
	Region  string
	// TemplatePath is the absolute path of the stack's template file.
	TemplatePath string
	// Template is the content of the template file, as JSON in UTF-8.
	Template              []byte
	Parameters            map[string]string
	Tags                  map[string]string
	TerminationProtection bool
	NotificationARNs      []string
	// DependsOn lists the names of the stacks that this stack depends on, according to the manifest. If stacks in different environments share
	// a name, use the Dependencies method to distinguish them.
	DependsOn []string
	Assets    []Asset
	Messages  []Message
	// NestedTemplates maps the logical ID of each AWS::CloudFormation::Stack resource to the absolute path of its template. It includes only
	// templates that are in the assembly. A template is found through the resource's "aws:asset:path" metadata, or through a TemplateURL that
	// points to a file asset.
	NestedTemplates map[string]string
	// Constructs maps resources to the constructs that created them. It is nil if the stack's metadata lacks this information.
	Constructs *construct.Tree `json:",omitempty"`

	// AccountAssigned is true if the manifest specifies no account and Assembly.AssignAccount has set Account.
	AccountAssigned bool `json:",omitempty"`

	// deps are the stacks that the names in DependsOn refer to.
	deps []*Stack
	// files maps the S3 key of each of the stack's file assets, including templates, to the asset's local source.
	files map[string]fileSource
	// stage is the construct path of the innermost CDK Stage construct that contains the stack.
	stage string
	// unbundled holds the IDs of the stack's assets for which the CDK app skipped bundling. ReadPartial leaves them out of the stack's
	// assets.
	unbundled []string
	// unsupported has an error for each thing in a newer manifest that a deploy of the stack needs, and that this package does not know.
	// Assembly.Confine adds why the stack is not complete.
	unsupported diag.Diagnostics
}

// Dependencies returns the stacks that s depends on directly, according to the manifest.
func (s *Stack) Dependencies() []*Stack { return append([]*Stack(nil), s.deps...) }

// Env is the environment as the manifest writes it: "aws://unknown-account/eu-west-1".
func (s *Stack) Env() string {
	return "aws://" + cmp.Or(s.Account, "unknown-account") + "/" + cmp.Or(s.Region, "unknown-region")
}

// AssetKind distinguishes files from container images.
type AssetKind string

// The kinds of asset.
const (
	AssetFile  AssetKind = "file"
	AssetImage AssetKind = "image"
)

// Asset is one entry of an asset manifest. Stack templates (sources that end in .template.json or .template.yaml) are not treated as
// assets, because the engine reads them directly.
type Asset struct {
	// ID is the asset's hash in the manifest.
	ID          string    `json:"ID"`
	Kind        AssetKind `json:"Kind"`
	DisplayName string    `json:"DisplayName"`
	// Path is the absolute path of the asset's source: a file, or a directory to zip. For an image, it is the build directory or the tarball.
	// If a command generates the file, Path is where the generated file is put before the assembly is uploaded to a control plane.
	Path string `json:"Path"`
	// Packaging is "file" or "zip".
	Packaging    string        `json:"Packaging"`
	Executable   []string      `json:"Executable"`
	Destinations []Destination `json:"Destinations"`
	// RejectExternalLinks is true if the archive of a directory must not have a file that a symbolic link reaches outside the directory.
	RejectExternalLinks bool `json:"RejectExternalLinks,omitempty"`
	// Image holds an image asset's build settings from the manifest. The settings may contain secrets, so they are not serialized to JSON. A
	// map loses the order of settings such as build arguments. ReadImageBuild returns them in order.
	Image map[string]any `json:"-"`
	// Manifest is the absolute path of the asset manifest. It is set only for images and for files that a command generates.
	Manifest string `json:"Manifest,omitempty"`
}

// Destination is a location to which an asset is published. Its placeholders (${AWS::AccountId}, ${AWS::Region}, ${AWS::Partition}) are
// not resolved yet.
type Destination struct {
	ID            string `json:"ID"`
	Bucket        string `json:"Bucket"`
	Key           string `json:"Key"`
	Repository    string `json:"Repository"`
	Tag           string `json:"Tag"`
	Region        string `json:"Region"`
	AssumeRoleARN string `json:"AssumeRoleARN"`
}

// MessageLevel is the severity of an annotation.
type MessageLevel string

// The levels of annotation.
const (
	LevelInfo    MessageLevel = "info"
	LevelWarning MessageLevel = "warning"
	LevelError   MessageLevel = "error"
)

// Message is an annotation that a construct has left in the manifest, or a finding in the validation report.
type Message struct {
	Level MessageLevel
	// Path is the construct path.
	Path string
	Text string
}
