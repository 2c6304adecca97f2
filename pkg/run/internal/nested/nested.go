// Package nested provisions nested stacks. To the stack around it a nested stack is one resource, which depends on others, fails, and
// is undone as they are; its provider answers every step with a run of its own, over the nested stack's resources, with a record, a
// lock, a journal and events of its own. The run's id follows from the step's token, so that a repeated step finds it. Who has the
// execution started and follows it is package stackrun's.
package nested

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/util/scalar"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/secret"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Type is the resource type of nested stacks.
const Type = runstore.NestedStack

// OutputPrefix begins the attribute that an output of a nested stack is to the stack around it.
const OutputPrefix = "Outputs."

// Failed is the code of a nested stack's failure. It is told by its run, and no other moment changes it.
const Failed = "StackFailed"

// Finishes reports whether an operation has what an update of a nested stack has held back done.
func Finishes(op plan.Operation) bool {
	return op.Type == Type && op.Speculative && op.Action == plan.ActionDelete && plan.RoleOf(op.ID) == (plan.Role{Old: true})
}

// RunOf is the run that a step of an operation of another run is, by the step's token.
func RunOf(parent, salt, token string) string {
	return runstore.ChildRunID(parent+salt, token, runlog.StackRef{})
}

// PhysicalID is what the record of the stack around it calls a nested stack (docs/state-format.md#nested-stacks).
func PhysicalID(parent runlog.StackRef, logicalID string) string {
	return fmt.Sprintf("arn:cdkd-local:%s:%s:nested-stack/%s/%s", state.Region(parent.Region), parent.Account, parent.Name, logicalID)
}

// nameOf is the name of the nested stack that has a physical id.
func nameOf(physicalID string) (string, bool) {
	_, path, ours := strings.Cut(physicalID, ":nested-stack/")
	parent, logicalID, whole := strings.Cut(path, "/")
	return state.NestedStackName(parent, logicalID), ours && whole
}

// RefOf names the nested stack that a resource of a stack is.
func RefOf(parent runlog.StackRef, logicalID string) runlog.StackRef {
	parent.Name = state.NestedStackName(parent.Name, logicalID)
	return parent
}

// StateOf returns the address of that nested stack's state.
func StateOf(parent runlog.StateAddress, logicalID string) runlog.StateAddress {
	return parent.Named(state.NestedStackName(parent.Name, logicalID))
}

// RunsAgain reports whether a nested stack has to run even where the properties of its resource stay.
func RunsAgain(req request.Request, parent runlog.StackRef, logicalID string) bool {
	return slices.Contains(req.Again, runstore.StackID(RefOf(parent, logicalID)))
}

// Text is the value of a parameter as the nested stack takes it: a list is joined with commas. ok is false for what no parameter
// can be.
func Text(v any) (text string, ok bool) {
	list, isList := v.([]any)
	if !isList {
		return scalar.Text(v)
	}
	parts := make([]string, len(list))
	for i, item := range list {
		if parts[i], ok = scalar.Text(item); !ok {
			return "", false
		}
	}
	return strings.Join(parts, ","), true
}

// Tags are the tags of a nested stack, which its resources get: those of the stacks around it are among them.
func Tags(v any) map[string]string {
	list, _ := v.([]any)
	tags := map[string]string{}
	for _, item := range list {
		tag, _ := item.(map[string]any)
		key, ok := tag["Key"].(string)
		value, isScalar := scalar.Text(tag["Value"])
		if ok && isScalar && !strings.Contains(value, secret.Mask) {
			tags[key] = value
		}
	}
	return tags
}

// Topics are the NotificationARNs of a nested stack: those among its properties, else those of the stack around it. known is false where
// one is no text yet.
func Topics(properties map[string]any, around []string) (arns []string, known bool) {
	stated, own := properties["NotificationARNs"]
	if !own {
		return around, true
	}
	text, known := Text(stated)
	return strings.FieldsFunc(text, func(r rune) bool { return r == ',' }), known
}

// Among adds the provider of nested stacks to those of other resources.
func Among(others workingstate.Providers, own provider.Provider) workingstate.Providers {
	if others == nil {
		return nil
	}
	return among{others, own}
}

type among struct {
	workingstate.Providers
	own provider.Provider
}

// For implements live.Providers.
func (a among) For(typeName string, recorded provider.Route, properties []string) (provider.Provider, provider.Route, error) {
	if typeName == Type && recorded != provider.RouteCloudControl {
		return a.own, provider.RouteSDK, nil
	}
	return a.Providers.For(typeName, recorded, properties)
}

// handle is the nested stack's run, as a step that has begun is recorded.
type handle struct {
	Run string `json:"run"`
}

func handleOf(run string) (*provider.Handle, error) {
	data, err := json.Marshal(handle{Run: run})
	return &provider.Handle{Version: 1, Provider: "nested", Data: data}, err
}
