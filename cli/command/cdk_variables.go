package command

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/internal/cdkcli"
	"github.com/slipway-cdk/slipway/cli/internal/suggest"
	"github.com/slipway-cdk/slipway/pkg/app/synth"
)

// This file gives a command the options of the CDK CLI that are not on its command line. A flag wins over a variable in ownVariables,
// which wins over a CDK_ variable, which wins over cdk.json.

// ownVariables has the environment variables with which Slipway itself sets an option.
var ownVariables = map[string][]string{
	"proxy":          {"HTTPS_PROXY", "https_proxy"},
	"ca-bundle-path": {"AWS_CA_BUNDLE"},
	"color":          {"NO_COLOR"},
}

// inheritedOptions are the options that a command gets from CDK_ variables and from cdk.json.
type inheritedOptions struct {
	inv     *invocation
	cmd     *cobra.Command
	options []cdkcli.Option
	// settings has the options by their keys in cdk.json. The File of one that comes from a variable is the variable's name.
	settings *synth.Settings
	// used and ignored are the variables to report.
	used, ignored []string
}

func isVariable(s synth.Setting) bool { return strings.HasPrefix(s.File, "CDK_") }

// sourceOf names a setting in a message, without its value.
func sourceOf(key string, s synth.Setting) string {
	if isVariable(s) {
		return s.File
	}
	return fmt.Sprintf("%q in %s", key, s.File)
}

// inherit adds the CDK_ variables to the settings of cdk.json.
func inherit(inv *invocation, cmd *cobra.Command, settings *synth.Settings) (*inheritedOptions, error) {
	in := &inheritedOptions{inv: inv, cmd: cmd, options: cdkcli.Options(commandName(cmd)), settings: settings}
	if _, hasTags := cdkcli.Find(in.options, "tags"); suggest.TakesApp(cmd) && !hasTags {
		tags, _ := cdkcli.Find(cdkcli.Options("deploy"), "tags")
		in.options = append(in.options, tags) // A command that compares the app with its stacks needs the tags of a deploy.
	}
	for _, o := range in.options {
		if slices.Contains(inv.global.cdk.line.Given, o.Name()) {
			delete(settings.Flags, o.Key())
			continue
		}
		for _, name := range o.Variables() {
			if err := in.readVariable(o, name); err != nil {
				return nil, err
			}
		}
	}
	return in, nil
}

func (in *inheritedOptions) readVariable(o cdkcli.Option, name string) error {
	value := in.inv.Getenv(name)
	if value == "" || o.Variable == cdkcli.ReadElsewhere {
		return nil
	}
	if !o.TakesValue && value == "0" {
		value = "false" // The CDK CLI takes every value except "true" for false, even "1". Only "0" is surely meant so.
	}
	flags, err := o.Translate(name, value)
	switch {
	case err != nil && o.Variable == cdkcli.Guard:
		return err
	case o.Variable == cdkcli.NeverFollowed:
		if value != "false" && (err != nil || in.cmd.Flag(o.Name()) != nil || slices.ContainsFunc(flags, in.isOwn)) {
			in.ignored = append(in.ignored, name)
		}
	case err != nil, o.Name() == "require-approval" && !in.asksNoLess(value):
		in.ignored = append(in.ignored, name)
	default:
		in.settings.Flags[o.Key()] = synth.Setting{Values: []string{value}, File: name}
	}
	return nil
}

// asksNoLess reports whether a level from CDK_REQUIRE_APPROVAL asks every question that would be asked without it. If neither that level
// nor the one in cdk.json includes the other, it drops the latter, so that the command asks about any change.
func (in *inheritedOptions) asksNoLess(level string) bool {
	inFile, ok := in.settings.Flags["requireApproval"]
	if level == approveAnyChange || (ok && (inFile.Values[0] == approveNever || inFile.Values[0] == level)) {
		return true
	}
	if level != approveNever {
		delete(in.settings.Flags, "requireApproval")
	}
	return false
}

func (in *inheritedOptions) isOwn(f cdkcli.Flag) bool { return in.cmd.Flag(f.Name) != nil }

// apply sets the flags for the inherited options, and reports the variables. It does not mark the flags as changed, because that stands
// for the command line.
func (in *inheritedOptions) apply() error {
	// A command without --app may still run the app, to look up a construct path.
	forAddresses := pflag.NewFlagSet("", pflag.ContinueOnError)
	if in.cmd.Flag("app") == nil {
		addAppFlags(forAddresses, &in.inv.addressFlags)
	}
	for _, o := range in.options {
		s, ok := in.settings.Flags[o.Key()]
		if !ok || o.Name() == "profile" || o.Name() == "region" { // applyProfileAndRegion has these two.
			continue
		}
		if skipped, err := in.skips(o, s); err != nil {
			return err
		} else if skipped {
			continue
		}
		for _, value := range s.Values {
			if err := in.set(o, s, value, forAddresses); err != nil {
				return err
			}
		}
	}
	in.inv.readOutputFlags()
	if len(in.used) > 0 {
		in.inv.Streams.Notice("Using %s.", strings.Join(slices.Compact(in.used), ", "))
	}
	if len(in.ignored) > 0 {
		in.inv.Streams.Notice("Slipway ignores %s. Pass the flag instead.", strings.Join(in.ignored, ", "))
	}
	return nil
}

// skips reports whether something else of the command overrides a setting, or leaves no use for it.
func (in *inheritedOptions) skips(o cdkcli.Option, s synth.Setting) (bool, error) {
	source := sourceOf(o.Key(), s)
	for _, name := range ownVariables[o.Name()] {
		if own := in.inv.Getenv(name); own != "" {
			if own != s.Values[0] {
				in.inv.Streams.Notice("Using %s instead of %s.", name, source)
			}
			return true, nil
		}
	}
	switch o.Name() {
	case "outputs-file":
		if detached, _ := in.cmd.Flags().GetBool("detach"); detached {
			in.settings.Ignored = append(in.settings.Ignored, source+" with --detach")
			return true, nil
		}
	case "role-arn":
		appContext, err := projectContext()
		accounts, _ := synth.Accounts(appContext) // Opening the mode reports an invalid entry.
		if !in.inv.global.Direct || len(accounts) > 0 {
			in.settings.Ignored = append(in.settings.Ignored, source)
			return true, err
		}
	case "require-approval":
		if in.cmd.Flag(o.Name()) != nil {
			in.inv.settings.requireApproval = describeSetting(o.Key(), s)
			return false, checkLevel(source, s.Values[0])
		}
	}
	return false, nil
}

func (in *inheritedOptions) set(o cdkcli.Option, s synth.Setting, value string, forAddresses *pflag.FlagSet) error {
	source := sourceOf(o.Key(), s)
	flags, err := o.Translate(source, value)
	if err != nil && o.Variable != cdkcli.Guard {
		in.settings.Ignored = append(in.settings.Ignored, source)
		return nil
	}
	for _, f := range flags {
		flag := cmp.Or(in.cmd.Flag(f.Name), forAddresses.Lookup(f.Name))
		if flag == nil || flag.Changed {
			continue
		}
		if err := flag.Value.Set(f.Value); err != nil {
			return refusal("invalid_setting", source+" is not a valid value for --"+f.Name, "Correct or remove it.")
		}
		if isVariable(s) && in.isOwn(f) && o.Name() != "require-approval" { // The level of approval is printed with the plan.
			in.used = append(in.used, source)
		}
	}
	return err
}
