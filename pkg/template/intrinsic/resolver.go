// Package intrinsic resolves CloudFormation's intrinsic functions and pseudo parameters. It does no I/O: the caller first fetches the
// values that come from AWS or other stacks (see Needs) and passes them in a Scope. A value that depends on a resource that does not
// exist yet resolves to Unknown.
package intrinsic

import (
	"cmp"
	"errors"
	"fmt"
	"sync"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/budget"
)

// Unknown is a value that is known only after a deploy: a Ref or Fn::GetAtt of a resource that will be created or replaced. A function
// with an unknown argument is also unknown.
type Unknown struct {
	// Refs is the sorted list of references that the value depends on, such as "Bucket" or "Role.Arn". A pending import is "export:Name", and
	// a pending stack output is "output:Stack|Region|Name".
	Refs []string
	// Draft is the text of a string with a placeholder for each unknown part. It is never deployed. Package diff sets it, and never for a
	// value that derives from a secret.
	Draft string `json:"-"`
}

// NoValue is the result of Resolve if the whole value is AWS::NoValue. It never appears inside a map or a list, because the key or item is
// dropped instead.
type NoValue struct{}

// Resource holds the data of one resource that Ref and Fn::GetAtt can read.
type Resource struct {
	Type       string         `json:"Type"`
	PhysicalID string         `json:"PhysicalID"`
	Properties map[string]any `json:"Properties"`
	Attributes map[string]any `json:"Attributes"`
	// Observed has the properties last read from AWS. They include values that AWS chose, such as a generated name.
	Observed map[string]any `json:"Observed"`
	// Pending is true if the resource does not exist yet or will be replaced. Ref and Fn::GetAtt then resolve to Unknown.
	Pending bool `json:"Pending"`
	// KnownRef is the Ref of a pending resource, if the template determines it.
	KnownRef string `json:"KnownRef"`
	// RecordedRef is the Ref of an existing resource, if the state has one that does not follow from PhysicalID.
	RecordedRef string `json:"RecordedRef,omitempty"`
}

// Pseudo holds the pseudo parameters of one stack.
type Pseudo struct {
	AccountID        string   `json:"AccountID"`
	Region           string   `json:"Region"`
	Partition        string   `json:"Partition"`
	URLSuffix        string   `json:"URLSuffix"`
	StackName        string   `json:"StackName"`
	StackID          string   `json:"StackID"`
	NotificationARNs []string `json:"NotificationARNs"`
	// Simulated is true if the stack is in the sandbox. A function that fails on a value which the sandbox has made up then yields another
	// made-up value.
	Simulated bool `json:"Simulated,omitempty"`
}

// Scope is everything that an expression may refer to.
type Scope struct {
	Template   *template.Template
	Parameters map[string]any
	// Conditions holds the evaluated conditions.
	Conditions map[string]bool
	Pseudo     Pseudo
	// Resources holds every resource of the stack, by logical ID. A resource that is only in the template is treated as Pending.
	Resources map[string]Resource
	// Stated makes Fn::GetAtt predict the attributes of resources that don't exist yet. For example, a queue's QueueName attribute then
	// resolves to the QueueName property in the template. AWS may normalize such a value, so use this option only for validation, never for
	// values that are compared or sent.
	Stated bool
	// Imports holds the value of every export that the template imports, by export name. Importing any other name is an error, unless the name
	// is in PendingImports.
	Imports        map[string]any
	PendingImports map[string]bool
	// StackOutputs holds the values that Fn::GetStackOutput reads, by StackOutput.Key: "stack|region|output".
	StackOutputs        map[string]any
	PendingStackOutputs map[string]bool
	// Zones lists the availability zones of each region, sorted.
	Zones map[string][]string
	// Secret reports whether the named value is secret. A name such as "Password" or "Key.SecretAccessKey" identifies a parameter or an
	// attribute (see NameOf). A name such as "export:Token" identifies a value of another stack (see Foreign). ResolveMarked calls this
	// function. If it is nil, nothing is secret.
	Secret func(name string) bool
	// Schema returns a type's schema, which says what Ref returns and which attributes are parts of the identifier. The default is
	// schema.Lookup.
	Schema func(typ string) (*schema.Type, bool)
}

// Resolver resolves values in one scope. It may be used concurrently as long as nobody changes the scope.
//
// No value may be larger than limits.Value, and all calls of one resolver together may not do more work than
// limits.Evaluation. Create a resolver for each pass over a template.
type Resolver struct {
	scope *Scope
	work  *budget.Work
	// predictions caches the Fn::GetAtt values that were predicted for resources that don't exist yet (see Scope.Stated). The key is
	// "LogicalID.Attribute".
	predictions *sync.Map
}

// NewResolver returns a resolver for the scope. The resolver never modifies the scope.
func NewResolver(scope *Scope) *Resolver {
	return &Resolver{scope: scope, work: new(budget.Work), predictions: new(sync.Map)}
}

// Resolve evaluates every intrinsic function in a value. A part that depends on something that does not exist yet becomes Unknown, and
// the other parts are still resolved. AWS::NoValue becomes NoValue. path is the value's position, such as "Properties.Role", and
// prefixes the path of every diagnostic.
//
// The error is a diag.Diagnostics that lists all problems found, and never quotes values. An exceeded limit ends the evaluation, and is
// the last problem in the list. Dynamic references ({{resolve:…}}) are treated as plain text. The input is not modified, but the result
// may share parts of the input that contain no functions.
func (r *Resolver) Resolve(v any, path string) (any, error) { return r.resolve(v, path, nil) }

// ResolveMarked is like Resolve, but also returns a Mark for each part of the result that derives from the scope's secrets.
func (r *Resolver) ResolveMarked(v any, path string) (any, []Mark, error) {
	m := r.marking()
	out, err := r.resolve(v, path, m)
	if err != nil || m == nil {
		return out, nil, err
	}
	return out, m.marks, nil
}

func (r *Resolver) resolve(v any, path string, m *marking) (any, error) {
	e := r.evaluation(inProperties)
	e.marking = m
	out := e.resolveAndCharge(v, path)
	if err := e.diags.Err(); err != nil {
		return nil, err
	}
	return out, nil
}

// ResolveProperties evaluates the intrinsic functions in a resource's properties. If props is nil, the result is nil.
func (r *Resolver) ResolveProperties(props map[string]any, path string) (map[string]any, error) {
	out, _, err := r.ResolvePropertiesMarked(props, path)
	return out, err
}

// ResolvePropertiesMarked is like ResolveProperties, but also returns a Mark for each part of the result that derives from the scope's
// secrets.
func (r *Resolver) ResolvePropertiesMarked(props map[string]any, path string) (map[string]any, []Mark, error) {
	if props == nil {
		return nil, nil, nil
	}
	v, marks, err := r.ResolveMarked(props, path)
	if err != nil {
		return nil, nil, err
	}
	m, ok := v.(map[string]any)
	if !ok {
		return nil, nil, diag.Diagnostics{{Severity: diag.Error, Code: "invalid_template", Summary: "the properties as a whole are not an object", Path: path}}
	}
	return m, marks, nil
}

// InResource returns err with the logical ID added to every diagnostic that has no logical ID.
func InResource(err error, logicalID string) error {
	var ds diag.Diagnostics
	if !errors.As(err, &ds) {
		return fmt.Errorf("resolving %s: %w", logicalID, err)
	}
	out := make(diag.Diagnostics, len(ds))
	for i, d := range ds {
		d.LogicalID = cmp.Or(d.LogicalID, logicalID)
		out[i] = d
	}
	return out
}
