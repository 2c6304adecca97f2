package command

import (
	"context"
	"os"

	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/pkg/assembly"
)

// synthesisFlags control which parts of the synthesis the app may skip. The zero value skips nothing.
type synthesisFlags struct {
	Validation, NoValidation bool
	// flags is the pflag.FlagSet that contains --validation and --no-validation. It is nil if the command does not have those flags.
	flags *pflag.FlagSet
	// noFindings turns off the CDK's built-in validator, unless the user turns it on with a flag or CDK_VALIDATION.
	noFindings bool
	// needed selects the stacks whose assets must be bundled; see synth.Options.Needed.
	needed func(*assembly.Assembly) ([]*assembly.Stack, error)
	// meanwhile is an optional function that runs concurrently with the app.
	meanwhile func(context.Context) error
}

func (s *synthesisFlags) register(fs *pflag.FlagSet) {
	s.flags = fs
	grouped(fs, groupApp, func(fs *pflag.FlagSet) {
		fs.BoolVar(&s.NoValidation, "no-validation", false, "skip the CDK's built-in template validator")
	})
	hidden(fs, func(fs *pflag.FlagSet) {
		fs.BoolVar(&s.Validation, "validation", false, "the opposite of --no-validation")
	})
}

// environment returns the app's environment variables. CDK_VALIDATION comes from a flag, or else from the user's environment, or else from
// the command's default.
func (s synthesisFlags) environment() []string {
	switch {
	case s.Validation:
		return append(os.Environ(), "CDK_VALIDATION=true")
	case s.NoValidation, s.flags != nil && s.flags.Changed("validation"), s.noFindings && os.Getenv("CDK_VALIDATION") == "":
		return append(os.Environ(), "CDK_VALIDATION=false")
	}
	return os.Environ()
}

// withoutFindings returns a copy of the flags that turns off the CDK's built-in validator by default. With --strict the validator stays on,
// because that flag needs the validator's warnings.
func (a appFlags) withoutFindings() appFlags {
	a.noFindings = !a.Strict
	return a
}

// noStacks selects no stacks for bundling. A command that needs no assets uses it as synth.Options.Needed.
func noStacks(*assembly.Assembly) ([]*assembly.Stack, error) { return nil, nil }

// mayLeavePartial reports whether the command may skip the bundling of assets, which leaves a cloud assembly that can't be deployed. That
// is allowed for the watch command and at an interactive prompt, unless --output is given. It is unsafe in a script, whose next command may
// try to deploy the assembly.
func (env *environment) mayLeavePartial(a appFlags) bool {
	return a.Output == "" && (env.ownOutput != nil || env.atPrompt && env.streams.InTerminal)
}

// forDestroy returns the flags with which destroy runs the app.
func (env *environment) forDestroy(a appFlags) appFlags {
	if env.mayLeavePartial(a) {
		a.needed = noStacks
	}
	return a.withoutFindings()
}

// forSelection returns flags that make the app bundle only the assets of the selected stacks. It does so for the watch command and for
// --exclusively. If the command uses a control plane, all assets are still bundled, because the control plane reads the whole cloud
// assembly.
func (env *environment) forSelection(plane Plane, patterns []string, a appFlags, selection selectionFlags) appFlags {
	narrow := len(patterns) > 0 && (selection.Exclusively || env.ownOutput != nil)
	if narrow && env.mayLeavePartial(a) && plane.Capabilities().Reports == nil && env.scope.account == "" {
		a.needed = func(asm *assembly.Assembly) ([]*assembly.Stack, error) {
			stacks, _, err := assembly.Select(asm, patterns, env.withDefaultEnvironment(assembly.SelectOptions{All: selection.All}))
			return stacks, err
		}
	}
	return a
}

// forDeploy returns the synthesis flags for the deploy and watch commands, which may skip parts of the synthesis. Nothing is skipped if
// looksAhead is true. The plan and rehearse commands pass true, because a later deploy uses their cloud assembly.
func (env *environment) forDeploy(plane Plane, patterns []string, a appFlags, selection selectionFlags, looksAhead bool) appFlags {
	if looksAhead {
		return a
	}
	a.meanwhile = plane.Capabilities().WarmUp
	if env.ownOutput != nil {
		a = a.withoutFindings()
	}
	return env.forSelection(plane, patterns, a, selection)
}
