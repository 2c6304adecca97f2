package cdkapp

import (
	"context"
	"os"

	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
)

// Flags select the CDK app and control its synthesis. The zero value skips no part of the synthesis.
type Flags struct {
	App          string
	Context      []string
	Output       string
	Strict       bool
	IgnoreErrors bool

	Validation, NoValidation bool
	// FlagSet is the pflag.FlagSet that contains --validation and --no-validation. It is nil if the command does not have those flags.
	FlagSet *pflag.FlagSet
	// Preview is the value of --preview, for a command that does not deploy the preview.
	Preview stackgroup.Spec

	// LeavesAssembly is true if a later command is meant to find the cloud assembly in its usual directory.
	LeavesAssembly bool
	// noFindings turns off the CDK's built-in validator, unless the user turns it on with a flag or CDK_VALIDATION.
	noFindings bool
	// Needed selects the stacks that must be complete, and Patterns are the user's names for them; see synth.Options.
	Needed   func(*assembly.Assembly) ([]*assembly.Stack, error)
	Patterns []string
	// BundlesAll is true if the app bundles the assets of stacks that are not needed too.
	BundlesAll bool
	// Meanwhile is an optional function that runs concurrently with the app.
	Meanwhile func(context.Context) error
}

// InPreview adds the group's name to the app's context if the group is a preview.
func (a *Flags) InPreview(group stackgroup.Spec) {
	if group.Preview {
		a.Context = append(a.Context, stackgroup.ContextKey+"="+group.Name)
	}
}

// environment returns the app's environment variables. CDK_VALIDATION comes from a flag, or else from the user's environment, or else from
// the command's default.
func (a Flags) environment() []string {
	switch {
	case a.Validation:
		return append(os.Environ(), "CDK_VALIDATION=true")
	case a.NoValidation, a.FlagSet != nil && a.FlagSet.Changed("validation"), a.noFindings && os.Getenv("CDK_VALIDATION") == "":
		return append(os.Environ(), "CDK_VALIDATION=false")
	}
	return os.Environ()
}

// WithoutFindings returns a copy of the flags that turns off the CDK's built-in validator by default. With --strict the validator stays on,
// because that flag needs the validator's warnings.
func (a Flags) WithoutFindings() Flags {
	a.noFindings = !a.Strict
	return a
}

// noStacks selects no stacks for bundling. A command that needs no assets uses it as synth.Options.Needed.
func noStacks(*assembly.Assembly) ([]*assembly.Stack, error) { return nil, nil }

// ForDestroy returns the flags with which destroy runs the app.
func (a Flags) ForDestroy() Flags {
	a.Needed = noStacks
	return a.WithoutFindings()
}

// ForList returns the flags with which list runs the app.
func (a Flags) ForList() Flags {
	a.BundlesAll = true
	return a.ForDestroy()
}
