package tasks

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/core/drift"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// The commands that detect, accept and revert drift.
const (
	Drift       runlog.Command = "drift"
	DriftAccept runlog.Command = "drift-accept"
	DriftRevert runlog.Command = "drift-revert"
)

// DriftInput is the input of Drift, DriftAccept and DriftRevert.
type DriftInput struct {
	// SkipAbsent skips a stack if it has no state or if there are no credentials for its account.
	SkipAbsent bool `json:"skipAbsent,omitempty"`
	// Approved limits an accept or a revert to the drift that the user has approved. Each item is a hash, such as Finding.Fingerprint
	// returns. An empty list approves everything.
	Approved []string `json:"approved,omitempty"`
}

// DriftReport says how resources differ from their baselines.
type DriftReport struct {
	// Stacks lists the stacks that were checked, including nested stacks.
	Stacks []DriftStack `json:"stacks"`
}

// DriftStack is one stack of a report.
type DriftStack struct {
	Stack   string `json:"stack"`
	Account string `json:"account,omitempty"`
	Region  string `json:"region"`
	// InSync counts the resources without drift.
	InSync int `json:"inSync"`
	// Resources lists the resources that are not counted in InSync.
	Resources []Finding `json:"resources"`
	// NotCompared lists the resources that were read but have properties that were not compared.
	NotCompared []NotCompared `json:"notCompared,omitempty"`
}

// NotCompared lists the properties of one resource that were not compared.
type NotCompared struct {
	LogicalID  string      `json:"logicalId"`
	Type       string      `json:"type"`
	Properties []drift.Gap `json:"properties"`
	// Recorded is true if --accept has added these properties to the baseline. Only properties with Recordable set are added.
	Recorded bool `json:"recorded,omitempty"`
}

// Recordable reports whether --accept would add any of the properties to the baseline.
func (n NotCompared) Recordable() bool {
	return slices.ContainsFunc(n.Properties, func(g drift.Gap) bool { return g.Recordable })
}

// Fingerprint returns a hash of the values that `drift --accept` would start to track. It leaves out the properties that are not
// Recordable, because their Reason can contain a request ID, which would change the hash on every check.
func (n NotCompared) Fingerprint() string {
	n.Properties = slices.DeleteFunc(slices.Clone(n.Properties), func(g drift.Gap) bool { return !g.Recordable })
	return fingerprint(n)
}

// The values of Finding.Status.
const (
	Modified  = "modified"
	Deleted   = "deleted"
	Unchecked = "unchecked"
	Accepted  = "accepted"
	Reverted  = "reverted"
)

// Finding is a resource that has drifted, or that could not be checked.
type Finding struct {
	LogicalID  string `json:"logicalId"`
	Type       string `json:"type"`
	PhysicalID string `json:"physicalId"`
	// Status is "modified", "deleted", "unchecked", "accepted" or "reverted".
	Status string `json:"status"`
	// Differences lists the values that differ. Secrets are redacted.
	Differences []drift.Difference `json:"differences,omitempty"`
	// Reason says why the resource was not checked.
	Reason string `json:"reason,omitempty"`
}

// Fingerprint identifies a finding. It changes if the same resource drifts further.
func (f Finding) Fingerprint() string { return fingerprint(f) }

func fingerprint(v any) string {
	body, _ := json.Marshal(v) // This can't fail, because the value was decoded from JSON.
	return fmt.Sprintf("%x", sha256.Sum256(body))
}

// Count returns the number of findings that have one of the statuses.
func (s DriftStack) Count(statuses ...string) (n int) {
	for _, f := range s.Resources {
		if slices.Contains(statuses, f.Status) {
			n++
		}
	}
	return n
}

// ForgetCommand returns the command that removes deleted resources from the stack's state, so that the next deploy recreates them. The
// command includes the account and the region, because stacks elsewhere can have the same name.
func (s DriftStack) ForgetCommand(logicalIDs ...string) string {
	command := "slipway state rm " + s.Stack + " " + strings.Join(logicalIDs, " ") + " --region " + s.Region
	if s.Account != "" {
		command += " --account " + s.Account
	}
	return command
}

// Summary returns the stack's counts as one line.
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

// Revertible returns the fingerprints of the findings that a revert or an accept can resolve.
func (r DriftReport) Revertible() (fingerprints []string) {
	for _, stack := range r.Stacks {
		for _, f := range stack.Resources {
			if f.Status == Modified {
				fingerprints = append(fingerprints, f.Fingerprint())
			}
		}
	}
	return fingerprints
}
