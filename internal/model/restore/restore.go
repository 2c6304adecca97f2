// Package restore describes what a deploy has left in a stack, so that a later deploy can return to it.
//
// A rollout takes a [Snapshot] after each deploy. A revert is an ordinary deploy of the earlier template whose request has a [Spec]. The
// planner then uses the earlier resources and values, and warns of each one that it can't restore. The package does no I/O.
package restore

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/slipway-cdk/slipway/internal/model/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// SummaryDiffers is the summary of the warning that a revert's result will differ from its version. The detail names the difference.
const SummaryDiffers = "the revert does not restore everything"

// HasChanged ends the detail of the error that a run returns if a value from outside the stack differs from the
// approved plan.
const HasChanged = " has another value than in the plan"

// Snapshot is what a successful deploy has left in one stack or nested stack. It has no secrets.
type Snapshot struct {
	// IDs has the [ID] of each resource, by logical ID.
	IDs map[string]string `json:"ids"`
	// Outside has the values that the deploy has read from outside the stack.
	Outside Outside `json:"outside,omitempty"`
	// References has the values of the dynamic references to plain SSM parameters, by logical ID.
	References map[string][]state.Resolved `json:"references,omitempty"`
}

// Take returns the snapshot of a state. gen may be nil.
func Take(rec *state.Record, gen *state.Generation) Snapshot {
	s := Snapshot{IDs: map[string]string{}, Outside: OutsideOf(gen), References: map[string][]state.Resolved{}}
	for id, r := range rec.Resources {
		s.IDs[id] = ID(r)
		if resolved := r.Resolved(); len(resolved) > 0 {
			s.References[id] = resolved
		}
	}
	return s
}

// ID identifies a resource in its account and region, whichever logical ID it has. It is "" for nil.
func ID(r *state.Resource) string {
	if r == nil {
		return ""
	}
	if scope := resourcetype.Of(r.ResourceType).IDScope; scope != "" {
		return fmt.Sprint(r.ResourceType, " ", r.Properties[scope], "/", r.PhysicalID)
	}
	return r.ResourceType + " " + r.PhysicalID
}

// Outside has the values that a template has read from outside its stack. A key is a phrase for messages, such as "the
// export Name". The value of [SSMKey] is the parameter's text. All others are digests, and secrets use a keyed digest.
type Outside map[string]string

// SSMKey returns the key in Outside of an SSM parameter that is not secret.
func SSMKey(name string) string { return ssmPrefix + name }

const ssmPrefix = "the SSM parameter "

// IsSSMKey reports whether a key is a result of SSMKey.
func IsSSMKey(key string) bool { return strings.HasPrefix(key, ssmPrefix) }

// OutsideKey is the key of an Outside in state.Generation.Extra.
const OutsideKey = "outside"

// OutsideOf returns the values that a sidecar has stored. It returns nil if gen is nil, or if an earlier release has written it.
func OutsideOf(gen *state.Generation) Outside {
	var values Outside
	if gen == nil || json.Unmarshal(gen.Extra[OutsideKey], &values) != nil {
		return nil
	}
	return values
}

// Spec is the information about earlier versions that a rollout passes to the deploy of a stack.
type Spec struct {
	// Revert is true if the deploy returns to an earlier version.
	Revert bool `json:"revert,omitempty"`
	// Stacks has the stack and its nested stacks, by name.
	Stacks map[string]Stack `json:"stacks,omitempty"`
}

// Stack is the part of a Spec for one stack or nested stack.
type Stack struct {
	// Version is what a revert returns to. It is nil if release 0.3.0 has recorded the version.
	Version *Snapshot `json:"version,omitempty"`
	// Retained has the last state entries of resources that have left the stack and may still exist, by logical ID. A
	// revert reuses all of them. Any other deploy reuses one only where it would otherwise create or replace a
	// resource.
	Retained map[string]*state.Resource `json:"retained,omitempty"`
	// Arrivals and Departures are the resources that a refactor will move before the deploy. Only a plan has them.
	Arrivals   []Arrival `json:"arrivals,omitempty"`
	Departures []string  `json:"departures,omitempty"`
}

// Arrival is a resource that a refactor will move to a logical ID in this stack.
type Arrival struct {
	LogicalID string `json:"logicalId"`
	// FromStack and FromID say where it is now.
	FromStack string          `json:"fromStack"`
	FromID    string          `json:"fromId"`
	Resource  *state.Resource `json:"resource"`
}

// Reverts reports whether the deploy is a revert. s may be nil.
func (s *Spec) Reverts() bool { return s != nil && s.Revert }

// Of returns the part for one stack. s may be nil.
func (s *Spec) Of(stack string) Stack {
	if s == nil {
		return Stack{}
	}
	return s.Stacks[stack]
}

// Retain adds a resource to Stack.Retained.
func (s *Spec) Retain(stack, logicalID string, r *state.Resource) {
	part := s.Stacks[stack]
	if part.Retained == nil {
		part.Retained = map[string]*state.Resource{}
	}
	part.Retained[logicalID] = r
	s.Stacks[stack] = part
}

// Arrive adds to Stack.Arrivals.
func (s *Spec) Arrive(stack string, a Arrival) {
	part := s.Stacks[stack]
	part.Arrivals = append(part.Arrivals, a)
	s.Stacks[stack] = part
}

// Depart adds to Stack.Departures.
func (s *Spec) Depart(stack, logicalID string) {
	part := s.Stacks[stack]
	part.Departures = append(part.Departures, logicalID)
	s.Stacks[stack] = part
}

// Below returns the spec for a nested stack and its descendants. s may be nil.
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
