package tasks

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan/drift"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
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
	// Approved limits `drift --accept` or `drift --revert` to the drift that the user has approved. Each item is a hash of one resource's
	// drift, as Finding.Fingerprint returns it. An empty list approves everything.
	Approved []string `json:"approved,omitempty"`
	// ShowValues puts the text of variables, parameter values and user data into the caller's report.
	ShowValues bool `json:"showValues,omitempty"`
}

// DriftReport is the result of a drift check. It says how the live properties of resources differ from the expected values.
type DriftReport struct {
	// Stacks lists the stacks that were checked, including nested stacks.
	Stacks []DriftStack `json:"stacks"`
}

// DriftStack is the result of a drift check for one stack.
type DriftStack struct {
	Stack   string `json:"stack"`
	Account string `json:"account,omitempty"`
	Region  string `json:"region"`
	// InSync counts the resources without drift.
	InSync int `json:"inSync"`
	// Resources lists the resources that have drifted or could not be checked. InSync counts the rest.
	Resources []Finding `json:"resources"`
	// NotCompared lists the resources that were read but have properties that were not compared.
	NotCompared []NotCompared `json:"notCompared,omitempty"`
	// IgnoredTags counts the tags that were skipped because of slipway:ignoreTags.
	IgnoredTags int `json:"ignoredTags,omitempty"`
	// Ignored lists those tags by resource.
	Ignored []IgnoredTags `json:"ignored,omitempty"`
	// Masked is true if the text of a variable, a parameter value or user data was replaced with "***".
	Masked bool `json:"masked,omitempty"`
	// ConstructPaths has the construct paths of the resources in these lists, by logical ID, as far as the state has them.
	ConstructPaths map[string]string `json:"constructPaths,omitempty"`
}

// Label returns a resource's name within the stack, as a plan shows it.
func (s DriftStack) Label(logicalID string) string {
	return addrs.InStack(s.Stack, logicalID, s.ConstructPaths[logicalID])
}

// IgnoredTags lists the tags of one resource that a drift check has skipped.
type IgnoredTags struct {
	LogicalID string   `json:"logicalId"`
	Type      string   `json:"type"`
	Keys      []string `json:"keys"`
}

// NotCompared lists the properties of one resource that a drift check could not compare with their expected values.
type NotCompared struct {
	LogicalID  string      `json:"logicalId"`
	Type       string      `json:"type"`
	Properties []drift.Gap `json:"properties"`
	// Recorded is true if `drift --accept` has recorded the live values of these properties as their expected values. It does so only for
	// the properties that are marked Recordable.
	Recorded bool `json:"recorded,omitempty"`
}

// Recordable reports whether `drift --accept` would record the live value of any of these properties as its expected value.
func (n NotCompared) Recordable() bool {
	return slices.ContainsFunc(n.Properties, func(g drift.Gap) bool { return g.Recordable })
}

// Fingerprint returns a hash of the property values that `drift --accept` would start to track. It leaves out the properties that --accept
// can't record. The Reason of such a property can contain an AWS request ID, which would change the hash on every check.
func (n NotCompared) Fingerprint() string {
	n.Properties = slices.DeleteFunc(slices.Clone(n.Properties), func(g drift.Gap) bool { return !g.Recordable })
	n, _ = n.masked(resourcetype.FreeText)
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

// Fingerprint identifies a finding. It changes if the same resource drifts further. It does not depend on masked text, because a request
// stores it, and a weak secret could be guessed from its hash.
func (f Finding) Fingerprint() string {
	f, _ = f.masked(resourcetype.FreeText)
	return fingerprint(f)
}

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

// Summary returns the stack's counts as one line.
func (s DriftStack) Summary() string {
	line := fmt.Sprintf("%d in sync", s.InSync)
	for _, status := range []string{Modified, Deleted, Accepted, Reverted, Unchecked} {
		if n := s.Count(status); n > 0 {
			line += fmt.Sprintf(", %d %s", n, status)
		}
	}
	if s.IgnoredTags > 0 {
		line += ", " + texts.Plural(s.IgnoredTags, "tag") + " ignored"
	}
	return line
}

// Drifted counts the resources whose live properties still differ from the expected values.
func (r DriftReport) Drifted() (n int) {
	for _, s := range r.Stacks {
		n += s.Count(Modified, Deleted)
	}
	return n
}

// Revertible returns a hash (Finding.Fingerprint) for each modified resource. `drift --revert` or `drift --accept` can resolve such drift.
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

// DriftReportID returns the ID under which a control plane gives its caller the report of a plan's --on-drift.
func DriftReportID(runID string) string { return runID + ".drift" }
