// Package driftrecord has the drift that is known of each outermost stack and its nested stacks. Every view of past drift reads it.
//
// Only a successful read of a resource replaces its finding. A write marks the finding, because a provider sends only what the template
// has changed. A delete drops it, and a move carries it. The record has the names of properties, and never their values.
package driftrecord

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/state"
)

// Record is the known drift of a stack.
type Record struct {
	// Run and Time are those of the last check that has read a resource. They are zero if a move has brought all findings.
	Run  string    `json:"run,omitempty"`
	Time time.Time `json:"time,omitzero"`
	// Unread has the resources that this check could not read.
	Unread   []Address `json:"unread,omitempty"`
	Findings []Finding `json:"findings,omitempty"`
}

// Address is a logical ID in a stack or a nested stack.
type Address struct {
	Stack     string `json:"stack"`
	LogicalID string `json:"logicalId"`
}

// Finding is a resource that differed from its baseline when it was last read.
type Finding struct {
	Address

	ConstructPath string `json:"constructPath,omitempty"`
	Type          string `json:"type"`
	PhysicalID    string `json:"physicalId,omitempty"`
	// Deleted is true if the resource did not exist. Otherwise Properties has the top-level properties that differed.
	Deleted    bool     `json:"deleted,omitempty"`
	Properties []string `json:"properties,omitempty"`
	// Run and Time are those of the check.
	Run  string    `json:"run"`
	Time time.Time `json:"time"`
	// Written is true if a run has written the resource since, so that it may or may not still differ.
	Written bool `json:"written,omitempty"`
}

func (f Finding) describes(r *state.Resource) bool {
	return r != nil && r.ResourceType == f.Type && r.PhysicalID == f.PhysicalID
}

// hasLeft reports whether the entries of a stack show that the finding's resource is gone, or the nested stack that had it.
func (f Finding) hasLeft(stack string, entries map[string]*state.Resource) bool {
	if f.Stack == stack {
		return !f.describes(entries[f.LogicalID])
	}

	below, isBelow := strings.CutPrefix(f.Stack, stack+"~")
	child, _, _ := strings.Cut(below, "~")
	return isBelow && entries[child] == nil
}

// Within returns the part of a record, which may be nil, that concerns a stack and the stacks that are nested in it.
func (r *Record) Within(stack string) *Record {
	if r == nil {
		return nil
	}

	outside := func(a Address) bool { return !strings.HasPrefix(a.Stack+"~", stack+"~") }
	part := *r
	part.Unread = slices.DeleteFunc(slices.Clone(r.Unread), outside)
	part.Findings = slices.DeleteFunc(slices.Clone(r.Findings), func(f Finding) bool { return outside(f.Address) })
	return &part
}

// Status is the word for a record as a whole.
type Status string

// The statuses, in the order in which Summary tests them.
const (
	Drifted Status = "drifted"
	// MayStillDiffer means that runs have written every resource that had drifted.
	MayStillDiffer Status = "may still differ"
	// Incomplete means that no drift is known, but the last check could not read some resources.
	Incomplete Status = "incomplete"
	InSync     Status = "in sync"
)

// Summary is what a list shows of a record.
type Summary struct {
	Status Status `json:"status"`
	// Count is the number of resources that have drifted or may still differ.
	Count int `json:"count,omitempty"`
	// Run and Time are those of the last check.
	Run  string    `json:"run"`
	Time time.Time `json:"time"`
}

// String returns a text such as "in sync" or "2 drifted".
func (s Summary) String() string {
	if s.Count == 0 {
		return string(s.Status)
	}
	return fmt.Sprint(s.Count, " ", s.Status)
}

// Summary returns nil if nothing is known. r may be nil.
func (r *Record) Summary() *Summary {
	if r == nil || (r.Run == "" && len(r.Findings) == 0) {
		return nil
	}

	s := &Summary{Status: InSync, Count: len(r.Findings), Run: r.Run, Time: r.Time}
	if r.Run == "" {
		s.Run = r.Findings[0].Run
		s.Time = r.Findings[0].Time
	}

	switch {
	case slices.ContainsFunc(r.Findings, func(f Finding) bool { return !f.Written }):
		s.Status = Drifted
	case len(r.Findings) > 0:
		s.Status = MayStillDiffer
	case len(r.Unread) > 0:
		s.Status = Incomplete
	}
	return s
}
