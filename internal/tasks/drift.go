package tasks

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/internal/drift"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// The commands about drift.
const (
	Drift       runlog.Command = "drift"
	DriftAccept runlog.Command = "drift-accept"
	DriftRevert runlog.Command = "drift-revert"
)

// DriftInput is that of all three.
type DriftInput struct {
	// SkipAbsent passes over stacks that have no record.
	SkipAbsent bool `json:"skipAbsent,omitempty"`
	// Approved, when there are any, are the fingerprints of the only findings that may be accepted or reverted.
	Approved []string `json:"approved,omitempty"`
}

// DriftReport says how resources differ from their baselines.
type DriftReport struct {
	// Stacks are those that were looked at, nested ones too.
	Stacks []DriftStack `json:"stacks"`
}

// DriftStack is one stack of a report.
type DriftStack struct {
	Stack  string `json:"stack"`
	Region string `json:"region"`
	// InSync counts the resources without drift.
	InSync int `json:"inSync"`
	// Resources are all others.
	Resources []Finding `json:"resources"`
}

// What is found of a resource, and what is done about it.
const (
	Modified  = "modified"
	Deleted   = "deleted"
	Unchecked = "unchecked"
	Accepted  = "accepted"
	Reverted  = "reverted"
)

// Finding is a resource that has drifted, or of which that is not known.
type Finding struct {
	LogicalID  string `json:"logicalId"`
	Type       string `json:"type"`
	PhysicalID string `json:"physicalId"`
	// Status is modified, deleted, unchecked, accepted or reverted.
	Status string `json:"status"`
	// Differences have no secret in them.
	Differences []drift.Difference `json:"differences,omitempty"`
	// Reason is why it is unchecked.
	Reason string `json:"reason,omitempty"`
}

// Fingerprint tells a finding from any other, also from a later one of the same resource.
func (f Finding) Fingerprint() string {
	body, _ := json.Marshal(f) // it has come from JSON
	return fmt.Sprintf("%x", sha256.Sum256(body))
}

// Count counts the findings with some statuses.
func (s DriftStack) Count(statuses ...string) (n int) {
	for _, f := range s.Resources {
		if slices.Contains(statuses, f.Status) {
			n++
		}
	}
	return n
}

// Summary is the stack in a line.
func (s DriftStack) Summary() string {
	line := fmt.Sprintf("%d in sync", s.InSync)
	for _, status := range []string{Modified, Deleted, Accepted, Reverted, Unchecked} {
		if n := s.Count(status); n > 0 {
			line += fmt.Sprintf(", %d %s", n, status)
		}
	}
	return line
}

// Drifted counts the resources that still differ from their baselines.
func (r DriftReport) Drifted() (n int) {
	for _, s := range r.Stacks {
		n += s.Count(Modified, Deleted)
	}
	return n
}
