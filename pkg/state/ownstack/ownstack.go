// Package ownstack has the rules for deploying a single resource in its own CloudFormation stack. Slipway does that only as a last resort.
// The provider is in pkg/providers/lastresort.
//
// Such a resource still has an ordinary entry in Slipway's state, with its physical ID and the provider that can read it. One extension
// in the entry (see Mark) identifies the CloudFormation stack. A tool that ignores that field still finds the right resource.
package ownstack

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
)

const (
	// Prefix is the name prefix of all single-resource stacks.
	Prefix = "slipway-resource-"
	// MaxTemplate is the size in bytes of the largest template that CloudFormation accepts in a request.
	MaxTemplate = 51_200
)

// Actions returns the IAM actions that Slipway needs to deploy a resource in a CloudFormation stack of its own.
func Actions() []string {
	return []string{
		"cloudformation:CreateChangeSet", "cloudformation:DescribeChangeSet", "cloudformation:ExecuteChangeSet", "cloudformation:DescribeStacks",
		"cloudformation:DescribeStackEvents", "cloudformation:GetTemplate", "cloudformation:SetStackPolicy", "cloudformation:DeleteStack",
	}
}

// Mark is the part of a resource's state entry that identifies the resource's own CloudFormation stack.
type Mark state.OwnStack

// Of returns the Mark in a state entry, or nil if the entry has none. r may be nil.
func Of(r *state.Resource) *Mark {
	if r == nil || !r.Extensions.OwnStack.Exists() {
		return nil
	}

	// A damaged field gives an empty Mark. Unlike nil, that keeps the resource assigned to the provider that deploys it through
	// CloudFormation. That provider then treats the CloudFormation stack as missing.
	return new(Mark(r.Extensions.OwnStack.Get()))
}

// Stale reports whether the entry's properties have changed without an update of the CloudFormation stack, for example in a deploy by an
// earlier release.
func (m *Mark) Stale(r *state.Resource) bool { return m.Digest != digest(r) }

// Set adds a Mark to a state entry, to record that the given CloudFormation stack has deployed the entry's current properties.
func Set(r *state.Resource, stackID, ref string) {
	r.Extensions.OwnStack.Set(state.OwnStack{StackID: stackID, Ref: ref, Digest: digest(r)})
}

func digest(r *state.Resource) string {
	text, _ := format.Marshal(r.Properties) // The properties were decoded from JSON, so Marshal can't fail.
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:8])
}

// Eligible reports whether resources of a type can be deployed in their own CloudFormation stack. These types can't, and each of them has
// another provider:
//   - types that Slipway implements itself, such as custom resources
//   - types that receive cfn-signal calls
//   - types that are a setting of another resource, such as a queue's policy
//   - types with a secret attribute, which a stack output would expose
func Eligible(typeName string) bool {
	facts := resourcetype.Of(typeName)
	if resourcetype.IsBuiltIn(typeName) || facts.Policies.ReceivesSignals {
		return false
	}
	return len(facts.Slots) == 0 && facts.SecretAttribute == ""
}

// ImportIdentifier returns the identifier needed to import a resource into CloudFormation, or nil if the resource can't be imported. Only
// types with registry handlers can be imported. t may be nil.
func ImportIdentifier(t *schema.Type, r *state.Resource) map[string]string {
	if t == nil || !t.Provisionable || len(t.PrimaryIdentifier) == 0 {
		return nil
	}
	parts, _ := physical.Identifier(t, r)
	return parts
}

// Outputs filters attributes down to the kinds that a stack output can hold: scalars and lists of strings. t may be nil.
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

// LacksAttributes reports whether the CloudFormation stack that holds only this resource has no output yet for one of the wanted
// attributes. That stack then needs an update.
func LacksAttributes(t *schema.Type, r *state.Resource, wanted []string) bool {
	return Of(r) != nil && slices.ContainsFunc(Outputs(t, wanted), func(name string) bool { return jsonvalue.Attribute(r.Attributes, name) == nil })
}
