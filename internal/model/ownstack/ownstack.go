// Package ownstack has the rules for a resource that is deployed in a CloudFormation stack of its own, which is the last resort among the
// routes. internal/feature/accounts/lastresort is its provider.
//
// Such a resource has an ordinary entry in the state, with the physical ID and the route of the provider that can read it. A mark in the
// entry names its stack. A tool that does not know the mark therefore still addresses the right resource.
package ownstack

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/internal/model/physical"
	"github.com/slipway-cdk/slipway/internal/model/resourcetype"
	"github.com/slipway-cdk/slipway/internal/util/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/format"
	"github.com/slipway-cdk/slipway/pkg/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
)

const (
	// Prefix begins the name of every such stack.
	Prefix = "slipway-resource-"
	// MaxTemplate is the size in bytes of the largest template that CloudFormation accepts in a request.
	MaxTemplate = 51_200

	markKey = "slipwayOwnStack"
)

// Actions returns the IAM actions that the provider needs on the stacks.
func Actions() []string {
	return []string{
		"cloudformation:CreateChangeSet", "cloudformation:DescribeChangeSet", "cloudformation:ExecuteChangeSet", "cloudformation:DescribeStacks",
		"cloudformation:DescribeStackEvents", "cloudformation:GetTemplate", "cloudformation:SetStackPolicy", "cloudformation:DeleteStack",
	}
}

// Mark is the part of a resource's entry that names its stack.
type Mark struct {
	// StackID is empty in the sandbox, which has no stacks.
	StackID string `json:"stackId"`
	// Ref is the value of Ref for the resource in that stack.
	Ref string `json:"ref"`
	// Digest identifies the entry's properties at the last change of the stack.
	Digest string `json:"digest"`
}

// Of returns the mark of an entry, or nil if it has none. r may be nil.
func Of(r *state.Resource) *Mark {
	if r == nil || r.Extra[markKey] == nil {
		return nil
	}
	var mark Mark
	if json.Unmarshal(r.Extra[markKey], &mark) != nil {
		return &Mark{} // The resource keeps its route, and its stack counts as missing.
	}
	return &mark
}

// Stale reports whether the entry's properties have changed without the stack, for example through an earlier release.
func (m *Mark) Stale(r *state.Resource) bool { return m.Digest != digest(r) }

// Set records that a stack has deployed the entry's properties.
func Set(r *state.Resource, stackID, ref string) {
	mark, _ := json.Marshal(Mark{StackID: stackID, Ref: ref, Digest: digest(r)}) // Strings can always be encoded.
	extra := map[string]json.RawMessage{}
	maps.Copy(extra, r.Extra)
	extra[markKey] = mark
	r.Extra = extra
}

func digest(r *state.Resource) string {
	text, _ := format.Marshal(r.Properties) // The properties were decoded from JSON.
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:8])
}

// Eligible reports whether resources of a type can be deployed in a stack of their own. They can't if they need the engine to invoke a
// handler, receive signals or take over a slot, or if they have a secret attribute, which a stack output would expose. All such types have
// a provider.
func Eligible(typeName string) bool {
	facts := resourcetype.Of(typeName)
	if resourcetype.IsBuiltIn(typeName) || facts.Policies.ReceivesSignals {
		return false
	}
	return len(facts.Slots) == 0 && facts.SecretAttribute == ""
}

// ImportIdentifier returns the identifier under which CloudFormation imports a resource, or nil if it can't be imported. CloudFormation
// imports the types that have handlers. t may be nil.
func ImportIdentifier(t *schema.Type, r *state.Resource) map[string]string {
	if t == nil || !t.Provisionable || len(t.PrimaryIdentifier) == 0 {
		return nil
	}
	parts, _ := physical.Identifier(t, r)
	return parts
}

// Outputs returns those of the attributes that an output can hold, which are scalars and lists of strings. t may be nil.
func Outputs(t *schema.Type, attributes []string) []string {
	return slices.DeleteFunc(slices.Clone(attributes), func(name string) bool {
		if t == nil || t.Attributes[name] == nil {
			return true
		}
		switch shape := t.Attributes[name]; shape.Kind {
		case schema.KindString, schema.KindInteger, schema.KindNumber, schema.KindBoolean:
			return false
		case schema.KindList:
			return shape.Elem == nil || shape.Elem.Kind != schema.KindString
		}
		return true
	})
}

// LacksAttributes reports whether a resource's stack needs an update, because it has no output yet for one of the wanted attributes.
func LacksAttributes(t *schema.Type, r *state.Resource, wanted []string) bool {
	return Of(r) != nil && slices.ContainsFunc(Outputs(t, wanted), func(name string) bool { return jsonvalue.Attribute(r.Attributes, name) == nil })
}
