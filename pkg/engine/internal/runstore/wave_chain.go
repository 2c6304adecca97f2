package runstore

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/providers/pace"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// Link is an operation that a provisioner may begin as soon as its previous one has succeeded, without waiting for the next wave.
type Link struct {
	Op string `json:"op"`
	// Input is the OperationInput without the properties. Properties are those of the template, and are absent for a delete.
	Input      json.RawMessage `json:"input"`
	Properties map[string]any  `json:"properties,omitempty"`
}

// LinkScope has the values that the properties of a wave's links refer to, apart from the results of their chains. None is secret.
type LinkScope struct {
	Parameters   map[string]any                `json:"parameters,omitempty"`
	Conditions   map[string]bool               `json:"conditions,omitempty"`
	Mappings     map[string]any                `json:"mappings,omitempty"`
	Pseudo       intrinsic.Pseudo              `json:"pseudo"`
	Imports      map[string]any                `json:"imports,omitempty"`
	StackOutputs map[string]any                `json:"stackOutputs,omitempty"`
	Zones        map[string][]string           `json:"zones,omitempty"`
	Types        schema.Registered             `json:"types,omitempty"`
	StackTags    map[string]string             `json:"stackTags,omitempty"`
	Resources    map[string]intrinsic.Resource `json:"resources,omitempty"`
}

// ErrBrokenChain means that a link can't follow from the results before it. The planner then decides about the operation.
var ErrBrokenChain = errors.New("the operation needs the planner")

// HeadOf returns the operation of the wave whose chain has the given one, and the link's index. The index is -1 if it is not a link.
func (w Wave) HeadOf(opID string) (head string, index int) {
	for head, chain := range w.Chains {
		for i, link := range chain {
			if link.Op == opID {
				return head, i
			}
		}
	}
	return opID, -1
}

// LinkInput returns the input of the link that follows some operations. done has the entries of a chain's head and of its first links. The
// input depends on nothing else, so every process that has to continue the operation gets the same one.
func (w Wave) LinkInput(done []runlog.Op) (in OperationInput, err error) {
	link := w.Chains[done[0].OpID][len(done)-1]
	if err := Unmarshal(link.Input, &in); err != nil {
		return in, fmt.Errorf("reading the input of %s: %w", link.Op, err)
	}
	scope := &intrinsic.Scope{
		Template: &template.Template{Mappings: w.Scope.Mappings}, Parameters: w.Scope.Parameters, Conditions: w.Scope.Conditions, Pseudo: w.Scope.Pseudo,
		Imports: w.Scope.Imports, StackOutputs: w.Scope.StackOutputs, Zones: w.Scope.Zones, Schema: w.Scope.Types.Lookup,
		Resources: map[string]intrinsic.Resource{},
	}
	maps.Copy(scope.Resources, w.Scope.Resources)
	for _, op := range done {
		if op.Status != runlog.OpSucceeded || len(op.Masked) > 0 || strings.Contains(op.After.String(), secret.Mask) {
			return in, fmt.Errorf("%s: %w", link.Op, ErrBrokenChain)
		}
		if GrantsAccess(op.Type) && op.FinishedAt.After(in.AccessWritten) {
			in.AccessWritten = op.FinishedAt
		}
		if op.After.IsZero() {
			continue
		}
		if err := CheckEntry(op.After); err != nil {
			return in, fmt.Errorf("reading the result of %s: %w", op.OpID, err)
		}
		scope.Resources[op.LogicalID] = diff.Readable(Resource(op.After))
		in.WrittenNames = append(in.WrittenNames, physical.Last(op.PhysicalID))
	}
	if at := done[len(done)-1].FinishedAt; at.After(in.Written) {
		in.Written = at
	}
	if in.Operation.Action == plan.ActionDelete {
		return in, nil
	}
	if in.Properties, err = intrinsic.NewResolver(scope).ResolveProperties(link.Properties, "Properties"); err != nil {
		return in, fmt.Errorf("%s: %w", link.Op, ErrBrokenChain) // the planner reports the problem
	}
	if in.Properties == nil {
		in.Properties = map[string]any{}
	}
	if t, known := w.Scope.Types.Lookup(in.Operation.Type); known {
		in.Properties = diff.WithStackTags(t, in.Properties, w.Scope.StackTags)
	}
	return in, nil
}

// GrantsAccess reports whether resources of a type decide what a role or a service may do.
func GrantsAccess(typeName string) bool {
	return resourcetype.IsAccessService(pace.Service(typeName)) || resourcetype.IsResourcePolicy(typeName)
}

// Writes returns the latest writes that the operation relies on.
func (in OperationInput) Writes() provider.Writes {
	return provider.Writes{Resource: in.Written, Access: in.AccessWritten}
}
