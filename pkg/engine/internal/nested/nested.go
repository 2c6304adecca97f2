// Package nested is the provider for nested stacks.
//
// To its parent, a nested stack is one resource: it has dependencies, can fail and is rolled back like any other. The provider carries out
// each create, update and delete as a child run over the nested stack's resources. The child run has its own state, lock, run log and
// events. Its ID is derived from the step's idempotency token, so a retried step finds the same run. The provider only prepares the child
// run and reads its result. Package scheduler has it started and waits for it.
//
// provider.go has the provider, request.go builds the request of a child run, and source.go fetches templates from S3. nested.go has the
// names and property conversions that the planner uses too.
package nested

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// OutputPrefix is the prefix of the attributes through which a parent reads the outputs of a nested stack.
const OutputPrefix = "Outputs."

// codeStackFailed is the error code of a failed nested stack. The child run's result is final, so a retry does not change it.
const codeStackFailed = "StackFailed"

// RunsHeldCleanup reports whether an operation runs the cleanup that the update of a nested stack has held back.
func RunsHeldCleanup(op plan.Operation) bool {
	return resourcetype.IsStack(op.Type) && op.Speculative && op.Action == plan.ActionDelete && op.Role().CleansUp()
}

// RunOf returns the ID of the child run for the step of the parent run that has the given idempotency token.
func RunOf(parent, salt, token string) string {
	return runstore.ChildRunID(parent+salt, token, addrs.StackRef{})
}

// PhysicalID returns the physical ID that a nested stack has in its parent's state (docs/maintainers/state-format.md#nested-stacks).
func PhysicalID(parent addrs.StackRef, logicalID string) string {
	return fmt.Sprintf("arn:cdkd-local:%s:%s:nested-stack/%s/%s", partition.Region(parent.Region), parent.Account, parent.Name, logicalID)
}

// nameOf returns the name of the nested stack with the given physical ID. It returns false if the ID has another format.
func nameOf(physicalID string) (string, bool) {
	_, path, ours := strings.Cut(physicalID, ":nested-stack/")
	parent, logicalID, complete := strings.Cut(path, "/")
	return state.NestedStackName(parent, logicalID), ours && complete
}

// RefOf returns the reference to the nested stack that has the given logical ID in parent.
func RefOf(parent addrs.StackRef, logicalID string) addrs.StackRef {
	parent.Name = state.NestedStackName(parent.Name, logicalID)
	return parent
}

// StateOf returns the address of that nested stack's state.
func StateOf(parent addrs.StateAddress, logicalID string) addrs.StateAddress {
	return parent.Named(state.NestedStackName(parent.Name, logicalID))
}

// MustRun reports whether a nested stack has to run even if the properties of its resource are unchanged.
func MustRun(req request.Request, parent addrs.StackRef, logicalID string) bool {
	return slices.Contains(req.Again, runstore.StackID(RefOf(parent, logicalID)))
}

// Text converts the value of a parameter to the string that the nested stack receives. It joins a list with commas. ok is false if the
// value is neither a scalar nor a list of scalars.
func Text(v any) (text string, ok bool) {
	list, isList := v.([]any)
	if !isList {
		return jsonvalue.ScalarText(v)
	}
	parts := make([]string, len(list))
	for i, item := range list {
		if parts[i], ok = jsonvalue.ScalarText(item); !ok {
			return "", false
		}
	}
	return strings.Join(parts, ","), true
}

// Tags converts the Tags property of a nested stack, which includes the tags of its ancestors, to the tags that its resources get. It
// leaves out redacted values.
func Tags(v any) map[string]string {
	list, _ := v.([]any)
	tags := map[string]string{}
	for _, item := range list {
		tag, _ := item.(map[string]any)
		key, ok := tag["Key"].(string)
		value, isScalar := jsonvalue.ScalarText(tag["Value"])
		if ok && isScalar && !strings.Contains(value, secret.Mask) {
			tags[key] = value
		}
	}
	return tags
}

// Topics returns the NotificationARNs of a nested stack: those in its properties, or else those that it inherits from its parent. known is
// false if one of them is not resolved yet.
func Topics(properties map[string]any, inherited []string) (arns []string, known bool) {
	value, own := properties["NotificationARNs"]
	if !own {
		return inherited, true
	}
	text, known := Text(value)
	return strings.FieldsFunc(text, func(r rune) bool { return r == ',' }), known
}

// WithProvider adds the provider of nested stacks to the providers of other resources. It returns nil if others is nil.
func WithProvider(others workingstate.Providers, own provider.Provider) workingstate.Providers {
	if others == nil {
		return nil
	}
	return withNested{others, own}
}

type withNested struct {
	workingstate.Providers
	own provider.Provider
}

// For implements workingstate.Providers.
func (a withNested) For(typeName string, recorded provider.Route, properties []string) (provider.Provider, provider.Route, error) {
	if resourcetype.IsStack(typeName) && recorded != provider.RouteCloudControl {
		return a.own, provider.RouteSDK, nil
	}
	return a.Providers.For(typeName, recorded, properties)
}

// handle is stored with a step that is in progress. It identifies the child run.
type handle struct {
	Run string `json:"run"`
}

func handleOf(run string) (*provider.Handle, error) {
	data, err := json.Marshal(handle{Run: run})
	return &provider.Handle{Version: 1, Provider: "nested", Data: data}, err
}
