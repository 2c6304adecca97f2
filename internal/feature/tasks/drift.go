package tasks

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/feature/drift"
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
	// SkipAbsent passes over stacks that have no state, and over those of an account for which there are no credentials.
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
	Stack   string `json:"stack"`
	Account string `json:"account,omitempty"`
	Region  string `json:"region"`
	// InSync counts the resources without drift.
	InSync int `json:"inSync"`
	// Resources are all others.
	Resources []Finding `json:"resources"`
	// NotCompared are the resources that were read, but of which some properties were not compared.
	NotCompared []NotCompared `json:"notCompared,omitempty"`
}

// NotCompared lists the properties of one resource that were not compared.
type NotCompared struct {
	LogicalID  string      `json:"logicalId"`
	Type       string      `json:"type"`
	Properties []drift.Gap `json:"properties"`
	// Recorded is true if --accept has added the recordable properties to the baseline.
	Recorded bool `json:"recorded,omitempty"`
}

// Recordable reports whether --accept would add any of the properties to the baseline.
func (n NotCompared) Recordable() bool {
	return slices.ContainsFunc(n.Properties, func(g drift.Gap) bool { return g.Recordable })
}

// Fingerprint identifies the values that --accept would record. It leaves out the other properties, whose reasons can quote a request ID.
func (n NotCompared) Fingerprint() string {
	n.Properties = slices.DeleteFunc(slices.Clone(n.Properties), func(g drift.Gap) bool { return !g.Recordable })
	return fingerprint(n)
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
func (f Finding) Fingerprint() string { return fingerprint(f) }

func fingerprint(v any) string {
	body, _ := json.Marshal(v) // it has come from JSON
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

// ForgetCommand returns the command that removes deleted resources from the stack's state, so that the next deploy recreates them. It
// names the account and the region, because stacks elsewhere can have the same name.
func (s DriftStack) ForgetCommand(logicalIDs ...string) string {
	command := "slipway state rm " + s.Stack + " " + strings.Join(logicalIDs, " ") + " --region " + s.Region
	if s.Account != "" {
		command += " --account " + s.Account
	}
	return command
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
