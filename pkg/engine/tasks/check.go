package tasks

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// CheckedStack is the result of migrate --check for one CloudFormation stack and its nested stacks.
type CheckedStack struct {
	Stack string `json:"stack,omitempty"`
	// Verdict is "ready", "incomplete", "differs" or "blocked".
	Verdict   string            `json:"verdict"`
	Resources []CheckedResource `json:"resources"`
	Compared  Compared          `json:"compared"`
	Findings  []CheckFinding    `json:"findings"`

	ref addrs.StackRef
}

// NewCheckedStack returns the result for a stack before anything is checked.
func NewCheckedStack(stack addrs.StackRef) CheckedStack {
	return CheckedStack{Stack: stack.Name, Resources: []CheckedResource{}, Findings: []CheckFinding{}, ref: stack}
}

// MigrateCommand returns the command that migrates a checked stack.
func MigrateCommand(s CheckedStack) diag.Command {
	return diag.Slipway("migrate").On(addrs.StackRef{Account: s.ref.Account, Region: s.ref.Region, Name: s.Stack})
}

// Compared counts the Ref values, outputs and properties that `migrate --check` compared with those of the CloudFormation stack.
type Compared struct {
	Refs       int `json:"refs"`
	Outputs    int `json:"outputs"`
	Properties int `json:"properties"`
}

// CheckedResource is a resource of a checked stack.
type CheckedResource struct {
	// Resource is the logical ID. For a resource in a nested stack, it has the form "NESTED/ID".
	Resource string `json:"resource,omitempty"`
	// Name is the construct path within the stack, if the template has one.
	Name string `json:"name,omitempty"`
	Type string `json:"type"`
	// Route says how Slipway would provision the resource: "sdk", "cc-api" (Cloud Control), "handler" (a custom resource), "nested" or "none".
	Route string `json:"route"`
	// Read is true if the check was able to read the resource's live properties from AWS.
	Read bool `json:"read"`
	// NotCompared lists the properties that were not fully compared, because all or part of the value is write-only, secret, unknown or set
	// by something else.
	NotCompared []string `json:"notCompared,omitempty"`
}

// CheckFinding is something that a user should know before a migration.
type CheckFinding struct {
	// Kind is one of "refused", "ref", "attribute", "output", "export", "property", "unchecked", "prepare", "behavior" and "note".
	Kind     string `json:"kind"`
	Resource string `json:"resource,omitempty"`
	Type     string `json:"type,omitempty"`
	// Path is the name of the property, attribute, output or export.
	Path    string `json:"path,omitempty"`
	Summary string `json:"summary,omitempty"`
	Next    string `json:"next,omitempty"`
	// Advised has the commands that Next advises.
	Advised diag.Advised `json:"advised,omitempty"`
	// Slipway is the value that Slipway computes.
	Slipway any `json:"slipway,omitempty"`
	// Actual is the value that CloudFormation or the live resource has.
	Actual any `json:"actual,omitempty"`
}

// These constants are the values of CheckFinding.Kind. They classify what `migrate --check` has found.
const (
	FoundRefusal   = "refused"
	FoundRef       = "ref"
	FoundAttribute = "attribute"
	FoundOutput    = "output"
	FoundExport    = "export"
	FoundProperty  = "property"
	FoundUnchecked = "unchecked"
	FoundStep      = "prepare"
	FoundBehavior  = "behavior"
	FoundNote      = "note"
)

// These constants are the overall results of `migrate --check` for a stack, from the best to the worst.
const (
	VerdictReady      = "ready"
	VerdictIncomplete = "incomplete"
	VerdictDiffers    = "differs"
	VerdictBlocked    = "blocked"
)

// VerdictOf returns the overall result of a pre-migration check, such as "ready" or "blocked". The most severe finding determines it.
func VerdictOf(findings []CheckFinding) string {
	has := func(kinds ...string) bool {
		return slices.ContainsFunc(findings, func(f CheckFinding) bool { return slices.Contains(kinds, f.Kind) })
	}
	switch {
	case has(FoundRefusal, FoundAttribute):
		return VerdictBlocked
	case has(FoundRef, FoundOutput, FoundExport, FoundProperty):
		return VerdictDiffers
	case has(FoundUnchecked):
		return VerdictIncomplete
	}
	return VerdictReady
}

// Shareable returns a copy of the result without the user's names, IDs and values. It copies only counts, Slipway's own constants, and
// names that appear in AWS's public schemas. A field that is later added to CheckedStack is omitted until this function is changed to copy
// it.
func (s CheckedStack) Shareable() CheckedStack {
	out := CheckedStack{Verdict: s.Verdict, Compared: s.Compared, Resources: []CheckedResource{}, Findings: []CheckFinding{}}
	for _, r := range s.Resources {
		shared := CheckedResource{Type: publicType(r.Type), Route: r.Route, Read: r.Read}
		for _, name := range r.NotCompared {
			if publicName(r.Type, name) == name {
				shared.NotCompared = append(shared.NotCompared, name)
			}
		}
		out.Resources = append(out.Resources, shared)
	}
	for _, f := range s.Findings {
		out.Findings = append(out.Findings, CheckFinding{Kind: f.Kind, Type: publicType(f.Type), Path: publicName(f.Type, f.Path)})
	}
	return out
}

func publicType(name string) string {
	if provider.IsCustom(name) {
		return "Custom"
	}
	if _, public := schema.Lookup(name); public || name == "" {
		return name
	}
	return "Private"
}

// publicName returns the first element of a path if it is a property or attribute in the type's schema. The rest of the path is dropped,
// because it may contain user-defined keys.
func publicName(typeName, at string) string {
	name, _, _ := strings.Cut(strings.TrimPrefix(at, "Properties."), ".")
	if t, public := schema.Lookup(typeName); public && (t.Properties[name] != nil || t.IsReadOnly([]string{name})) {
		return name
	}
	return ""
}
