package diff

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan/graph"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/resource/schemacache"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// Input has the template and the state to compare, and the settings of the comparison.
type Input struct {
	// Record is the stack's state, or nil if the stack is not deployed.
	Record *state.Record
	// Template is the desired template, and Conditions has its evaluated conditions.
	Template   *template.Template
	Conditions map[string]bool
	// Dependencies is the result of template.Dependencies.
	Dependencies map[string][]template.Reference
	// Scope holds the values that the template's expressions may refer to, such as parameters and imports. Ref and Fn::GetAtt values of
	// resources come from the Record field (the stack's state) instead. Only when outputs are evaluated do they come from Scope.Resources,
	// if the caller has set it.
	Scope *intrinsic.Scope
	// Schema returns the schema of a resource type. If it is nil, schema.Lookup is used.
	Schema func(typ string) (*schema.Type, bool)
	// ChangedParameters is the set of NoEcho parameters whose values have changed since the last deploy. The state stores those values as
	// "***", so this package can't detect a change. The caller detects changes by keeping digests of the values.
	ChangedParameters map[string]bool
	// Kept is an optional callback that detects changed secrets. It is called for each property value that derives from a secret (see
	// Scope.Secret). The parameter m has the path of that value within the resource's properties. Kept returns the value as the stack's
	// state stores it, and whether the secret is unchanged. If Kept is set, ChangedParameters is ignored.
	Kept func(logicalID string, m intrinsic.Mark) (recorded any, same bool)
	// SSMValues has, by logical ID, the current values of the strings with dynamic references to plain SSM parameters. A value may be
	// intrinsic.Unknown. The values appear in the changes of a resource that is created, updated or replaced anyway, and cause no change.
	SSMValues map[string]map[string]any
	// StackTags are added to every resource that supports tags. See WithStackTags.
	StackTags map[string]string
	// DeleteFirst allows deleting the old resource first when its replacement has the same custom name. If DeleteFirst is false, such a
	// replacement is an error.
	DeleteFirst bool
	// Recreate has the logical IDs of the resources to replace even if they are unchanged. Each map value says how to create the replacement:
	// "sdk" for the service's own API, or "cc-api" for Cloud Control. The state's provisionedBy field uses the same values.
	Recreate map[string]string
	// ServiceDecides is called if a property changes that the schema marks as conditionally create-only. Only the AWS service knows whether
	// such a change needs a replacement. ServiceDecides reports whether the deploy would try an update first, and let the service decide.
	// It is not called for the changes whose outcome is the same on every route. If it is nil, no update becomes a replacement.
	ServiceDecides func(logicalID string, desired map[string]any) bool
	// ReplaceStateful allows replacing a resource that stores data, if AWS rejects its update during the deploy and demands a replacement
	// (see ServiceDecides).
	ReplaceStateful bool
	// Outside predicts whether a value from outside the template, such as an import or a nested stack's output, will change. It returns
	// ReplaceAlways if it will, ReplaceMaybe if it may, and ReplaceNever otherwise. The reader parameter is the logical ID of the resource
	// that uses the value, if any. If Outside is nil, such values never cause a replacement.
	Outside func(reader, ref string) schema.Replacement
	// NestedOutputs, if set, predicts the outputs of a nested stack, which its parent reads with Fn::GetAtt. It may return nil. soFar is
	// the part of the parent's diff that is already computed, and includes the desired properties of the nested stack's resource.
	NestedOutputs func(logicalID string, soFar Result) map[string]any
	// Again is the set of resources that must be updated even if their properties are unchanged.
	Again map[string]bool
	// Awaited is the set of resources whose wait the deploy takes over although they are not unfinished.
	Awaited map[string]bool
	// Recreated has, by logical ID, the IDs, names and ARNs of resources that an earlier run or the parent stack has recreated since that
	// resource was written.
	Recreated map[string][]string
	// RecreatedIn, if set, returns those of the recreated resources that the outputs of a nested stack refer to. It is called after
	// NestedOutputs.
	RecreatedIn func(logicalID string) []string
	// Unvalidated leaves the validation of property values to AWS. A value that the schemas forbid is only a warning.
	Unvalidated bool
	// Closed is true if the deploy goes to an environment that enforces the schemas even if Unvalidated is true, as the simulated AWS of
	// --local does.
	Closed bool
	// Missed, if set, is called with each error of Check that a newer schema might not cause. It returns the diagnostic to report.
	Missed func(schemacache.Miss, diag.Diagnostic) diag.Diagnostic
}

// Result is the result of Compute.
type Result struct {
	// Changes lists the changes to the template's resources in template order. The deletions follow in sorted order.
	Changes []Change
	// Unchanged is the number of resources to deploy that need no change.
	Unchanged int
	// Desired holds the properties of every resource to deploy. Values that are not known yet are intrinsic.Unknown. The map includes secrets
	// in plain text, so it must not be displayed.
	Desired map[string]map[string]any
	// SSMValues has the values that the changes send. They are those of Input.SSMValues, or the recorded ones where an update can't apply those.
	SSMValues map[string]map[string]any
	// Secrets says, for each logical ID, which of the property values in Desired derive from secrets.
	Secrets map[string][]intrinsic.Mark
	// Dependencies lists the resources that each resource depends on, as the state will store them: DependsOn first, then references,
	// without duplicates.
	Dependencies map[string][]string
	// Scope holds the values that expressions will see after the changes. New and replaced resources are marked Pending, because their values
	// are not known yet. Pass it to Outputs to predict the stack's outputs.
	Scope *intrinsic.Scope

	differ *differ
}

// SecretPaths returns the paths of a resource's property values that derive from secrets.
func (r Result) SecretPaths(id string) []jsonvalue.Path {
	paths := make([]jsonvalue.Path, len(r.Secrets[id]))
	for i, m := range r.Secrets[id] {
		paths[i] = m.Path
	}
	return paths
}

func (in *Input) lookup(typ string) *schema.Type {
	find := in.Schema
	if find == nil {
		find = schema.Lookup
	}
	t, _ := find(typ)
	return t
}

// live returns the resources to deploy, in template order. It omits the CDK's metadata and resources whose condition is false.
func (in *Input) live() []*template.Resource {
	var list []*template.Resource
	for _, id := range in.Template.Order {
		if r := in.Template.Resources[id]; r != nil && !resourcetype.IsMetadata(r.Type) && in.Template.Live(id, in.Conditions) {
			list = append(list, r)
		}
	}
	return list
}

func (in *Input) recorded(id string) *state.Resource {
	if in.Record == nil {
		return nil
	}
	return in.Record.Resources[id]
}

// Graph returns the dependency graph of the resources to deploy, in template order. Each edge is labeled with the properties that cause
// the dependency, such as "Function.Properties.Role".
func Graph(in Input) *graph.Graph {
	live := in.live()
	g := graph.New(len(live))
	for _, r := range live {
		g.AddNode(r.LogicalID)
	}
	for _, r := range live {
		for _, ref := range in.Dependencies[r.LogicalID] {
			if g.Has(ref.Target) {
				g.AddEdge(ref.Target, r.LogicalID, r.LogicalID+"."+propertyPathOf(ref.Path))
			}
		}
	}
	return g
}

// propertyPathOf truncates a reference's path at the first intrinsic function: "Properties.Role.Fn::GetAtt" becomes "Properties.Role".
func propertyPathOf(path string) string {
	segments := strings.Split(path, ".")
	for i, s := range segments {
		if s == "Ref" || strings.HasPrefix(s, "Fn::") {
			return strings.Join(segments[:i], ".")
		}
	}
	return path
}

// recordedDependencies returns a resource's dependencies as the state stores them (docs/maintainers/state-format.md#state-file).
func (in *Input) recordedDependencies(id string) []string {
	var deps []string
	seen := map[string]bool{id: true}
	add := func(explicit bool) {
		for _, ref := range in.Dependencies[id] {
			r := in.Template.Resources[ref.Target]
			if seen[ref.Target] || r == nil || resourcetype.IsMetadata(r.Type) || (ref.Kind == template.RefDependsOn) != explicit {
				continue
			}
			seen[ref.Target] = true
			deps = append(deps, ref.Target)
		}
	}
	add(true)
	add(false)
	return deps
}

// sameSet reports whether two lists have the same items in any order.
func sameSet(a, b []string) bool {
	if len(a) != len(b) {
		return false
	}
	a = slices.Clone(a)
	b = slices.Clone(b)
	slices.Sort(a)
	slices.Sort(b)
	return slices.Equal(a, b)
}

// DeletionPolicy returns the effective deletion policy of a deployed resource. The default is Snapshot for RDS clusters, and for RDS
// instances that are not in a cluster
// (https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/aws-attribute-deletionpolicy.html).
func DeletionPolicy(r *state.Resource) string {
	if r.DeletionPolicy != "" {
		return r.DeletionPolicy
	}
	facts := resourcetype.Of(r.ResourceType)
	inCluster := facts.ClusterProperty != "" && r.Properties[facts.ClusterProperty] != nil
	if facts.SnapshotByDefault && !inCluster {
		return "Snapshot"
	}
	return ""
}

// Retained reports whether a resource with this DeletionPolicy stays in AWS when it leaves the stack. RetainExceptOnCreate differs from
// Retain only when the resource's creation is rolled back
// (https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/aws-attribute-deletionpolicy.html).
func Retained(policy string) bool { return policy == "Retain" || policy == "RetainExceptOnCreate" }
