package command

import (
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/pkg/engine/option"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// addOptionFlags adds the flags with which a command sets the options of its request, as option.Table declares them. name is the command
// as a user types it after "slipway".
func addOptionFlags(cmd *cobra.Command, name string, given *option.Given) {
	for _, o := range option.Table {
		for _, f := range o.FlagsOf(name) {
			if !f.Global {
				addOptionFlag(cmd, f, o.Variable(f, given))
			}
		}
	}
}

// addGlobalOptionFlags adds the flags of option.Table that are kept with the global flags.
func addGlobalOptionFlags(root *cobra.Command, global *GlobalFlags) {
	variables := map[string]any{"state-account": &global.StateAccount}
	for _, o := range option.Table {
		for _, f := range o.Flags {
			if !f.Global {
				continue
			}
			for _, name := range f.Commands {
				addOptionFlag(commandAt(root, name), f, variables[f.Name])
			}
		}
	}
}

// addOptionFlag adds one flag, whose type is that of the variable that it sets.
func addOptionFlag(cmd *cobra.Command, f option.Flag, variable any) {
	heading := groupRun
	if f.Selects {
		heading = groupSelection
	}
	grouped(cmd.Flags(), heading, func(fs *pflag.FlagSet) {
		switch into := variable.(type) {
		case *bool:
			fs.BoolVarP(into, f.Name, f.Shorthand, f.Default == true, f.Usage)
		case *int:
			value, _ := f.Default.(int)
			fs.IntVarP(into, f.Name, f.Shorthand, value, f.Usage)
		case *string:
			fs.StringVarP(into, f.Name, f.Shorthand, "", f.Usage)
		case *[]string:
			fs.StringArrayVarP(into, f.Name, f.Shorthand, nil, f.Usage)
		case *provider.Timeouts:
			fs.StringArrayVarP((*[]string)(into), f.Name, f.Shorthand, nil, f.Usage)
		case *provider.TypePatterns:
			fs.StringSliceVarP((*[]string)(into), f.Name, f.Shorthand, nil, f.Usage)
		case *time.Duration:
			fs.VarP(duration{value: into}, f.Name, f.Shorthand, f.Usage)
		default:
			panic(fmt.Sprintf("--%s can't set a variable of type %T", f.Name, variable))
		}
	})
}

// waitMode returns how long creates and updates wait for their resources to stabilize.
func waitMode(given option.Given) (provider.WaitMode, error) {
	switch {
	case given.NoWait && given.FullWait:
		return "", usage("--no-wait and --full-wait exclude each other", "")
	case given.NoWait:
		return provider.WaitNone, nil
	case given.FullWait:
		return provider.WaitFull, nil
	}
	return provider.WaitDefault, nil
}

// parseTags reads the values of --tags. It returns nil if there are none.
func parseTags(values []string) (tags map[string]string, err error) {
	for _, given := range values {
		key, value, ok := strings.Cut(given, "=")
		if !ok || key == "" {
			return nil, usage(fmt.Sprintf("--tags takes KEY=VALUE, not %q", given), "")
		}
		if tags == nil {
			tags = map[string]string{}
		}
		tags[key] = value
	}
	return tags, nil
}

// prepareConcurrency validates --concurrency. Without the flag, the mode decides how many operations run at once.
func prepareConcurrency(fs *pflag.FlagSet, given *option.Given) error {
	if !fs.Changed("concurrency") {
		given.Concurrency = 0
	} else if given.Concurrency < 1 {
		return usage("--concurrency must be at least 1", "")
	}
	return nil
}

// prepareStackLimit validates --stack-concurrency. Without the flag, the number of stacks that run at once depends on their sizes.
func prepareStackLimit(fs *pflag.FlagSet, given *option.Given) error {
	if given.Stacks < 1 {
		return usage("--stack-concurrency must be at least 1", "")
	}
	if !fs.Changed("stack-concurrency") {
		given.Stacks = 0
		given.MoreSmallStacks = true
	}
	return nil
}
