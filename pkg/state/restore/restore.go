// Package restore records a stack's resources and values after a deploy, so that a later deploy can restore them.
//
// A rollout (a sequence of deploys to several environments) takes a [Snapshot] after each deploy. To revert a stack, it deploys the earlier
// template again, and passes the snapshot in a [Spec]. The planner then uses the earlier resources and values, and warns about any that it
// can't restore. The package does no I/O.
package restore

import (
	"fmt"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// SummaryDiffers is the summary line of the warning that a revert won't restore the earlier version exactly. The warning's detail describes
// the difference.
const SummaryDiffers = "the revert does not restore everything"

// HasChanged is the end of an error message. A deploy fails with that message if a value from outside the stack, such as an export, has
// changed since the plan was approved.
const HasChanged = " has another value than in the plan"

// Snapshot describes one stack or nested stack after a successful deploy. It contains no secrets.
type Snapshot struct {
	// IDs has the [ID] of each resource, by logical ID.
	IDs map[string]string `json:"ids"`
	// Outside has the values that the deploy has read from outside the stack.
	Outside Outside `json:"outside,omitempty"`
	// References has the values of the dynamic references to plain SSM parameters, by logical ID.
	References map[string][]state.Resolved `json:"references,omitempty"`
	// Revisions has each [Revision] that is not 0, by logical ID.
	Revisions map[string]int `json:"revisions,omitempty"`
}

// Take returns a Snapshot of the stack whose state is rec. gen is Slipway's metadata about that version of the state, and may be nil.
func Take(rec *state.Record, gen *state.Generation) Snapshot {
	s := Snapshot{IDs: map[string]string{}, Outside: OutsideOf(gen), References: map[string][]state.Resolved{}, Revisions: map[string]int{}}
	for id, r := range rec.Resources {
		s.IDs[id] = ID(r)
		if n := Revision(r); n > 0 {
			s.Revisions[id] = n
		}
		if resolved := r.Resolved(); len(resolved) > 0 {
			s.References[id] = resolved
		}
	}
	return s
}

// ID returns a string that identifies a resource within its account and region, regardless of its logical ID. It returns "" if r is nil.
func ID(r *state.Resource) string {
	if r == nil {
		return ""
	}
	if scope := resourcetype.Of(r.ResourceType).IDScope; scope != "" {
		return fmt.Sprint(r.ResourceType, " ", r.Properties[scope], "/", r.PhysicalID)
	}
	return r.ResourceType + " " + r.PhysicalID
}

// Outside holds the values that a template has read from outside its stack, such as exports and SSM parameters. Each key is a phrase that
// can be shown in a message, such as "the export VpcId". A non-secret SSM parameter (see [SSMKey]) is stored as text. Every other value is
// stored as a digest, which is a keyed digest if the value is secret.
type Outside map[string]string

// SSMKey returns the key under which Outside stores a non-secret SSM parameter.
func SSMKey(name string) string { return ssmPrefix + name }

const ssmPrefix = "the SSM parameter "

// IsSSMKey reports whether a key is a result of SSMKey.
func IsSSMKey(key string) bool { return strings.HasPrefix(key, ssmPrefix) }

// OutsideOf returns the values that a deploy read from outside its stack, as recorded in the state's sidecar file. It returns nil if gen
// is nil or was written by an earlier release.
func OutsideOf(gen *state.Generation) Outside {
	if gen == nil {
		return nil
	}
	return gen.Extensions.Outside.Get()
}

// Spec tells the deploy of a stack about the resources and values that earlier deploys used, so that it can restore them. It comes from a
// rollout (a sequence of deploys to several environments).
type Spec struct {
	// Revert is true if the deploy returns to an earlier version.
	Revert bool `json:"revert,omitempty"`
	// Stacks has the stack and its nested stacks, by name.
	Stacks map[string]Stack `json:"stacks,omitempty"`
}

// Stack is the part of a Spec for one stack or nested stack.
type Stack struct {
	// Version describes the earlier deploy that a revert restores. It is nil if Slipway 0.3.0 recorded that deploy.
	Version *Snapshot `json:"version,omitempty"`
	// Retained holds, by logical ID, the last state entries of resources that were removed from the stack but may still exist in AWS. A
	// revert reuses all of these resources. Any other deploy reuses one only where it would otherwise create or replace a resource.
	Retained map[string]*state.Resource `json:"retained,omitempty"`
	// Arrivals is what the plans of release 0.5.0 and earlier have stored instead of their request's Moves.Prepared. It is empty in a
	// request that has been read.
	Arrivals []Arrival `json:"arrivals,omitempty"`
}

// Arrival is a resource that a refactor will move to a logical ID in this stack.
type Arrival struct {
	LogicalID string `json:"logicalId"`
	// FromStack and FromID are the resource's current stack and logical ID.
	FromStack string `json:"fromStack"`
	FromID    string `json:"fromId"`
}

// Reverts reports whether the deploy is a revert. s may be nil.
func (s *Spec) Reverts() bool { return s != nil && s.Revert }

// Of returns the part of the Spec that applies to the given stack. s may be nil.
func (s *Spec) Of(stack string) Stack {
	if s == nil {
		return Stack{}
	}
	return s.Stacks[stack]
}

// Retain records that a resource was removed from the given stack but may still exist in AWS, so that a deploy can reuse it.
func (s *Spec) Retain(stack, logicalID string, r *state.Resource) {
	part := s.Stacks[stack]
	if part.Retained == nil {
		part.Retained = map[string]*state.Resource{}
	}
	part.Retained[logicalID] = r
	s.Stacks[stack] = part
}

// Below returns a copy of s that covers only the given stack and the stacks nested in it. s may be nil.
func (s *Spec) Below(stack string) *Spec {
	if s == nil {
		return nil
	}
	below := &Spec{Revert: s.Revert, Stacks: map[string]Stack{}}
	for name, part := range s.Stacks {
		if name == stack || strings.HasPrefix(name, stack+"~") {
			below.Stacks[name] = part
		}
	}
	return below
}
