package command

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/pkg/aws/awsemulator"
)

const (
	emulatorFlag     = "aws-emulator"
	emulatorVariable = "SLIPWAY_AWS_EMULATOR"
)

// chooseEmulator applies --aws-emulator, which is --direct with another endpoint. A flag overrides a variable.
func chooseEmulator(inv *invocation, cmd *cobra.Command, args []string) error {
	g := inv.global
	flags := cmd.Flags()
	address := g.emulatorAddress
	switch strings.ToLower(address) {
	case "", "0", "false":
		return nil
	case "1", "true":
		address = awsemulator.DefaultURL
	}

	if (flags.Changed("local") && g.Local) || flags.Changed("plane") {
		if flags.Changed(emulatorFlag) {
			return usage("--aws-emulator can't be combined with --local or --plane", "")
		}
		return nil
	}
	if slices.ContainsFunc(args, func(arg string) bool { return strings.HasPrefix(arg, "https://") }) && flags.Changed(emulatorFlag) {
		return usage("the URL of the emulator needs an equals sign", "Write --aws-emulator=URL.")
	}

	home, _ := os.UserHomeDir() // Without a home directory, the emulator's files are not found.
	emulator, err := awsemulator.At(address, home)
	if err != nil {
		return usage(fmt.Sprintf("%q is not a valid URL for --aws-emulator: %v", address, err), "")
	}

	g.emulator = &emulator
	g.Local = false
	inv.modeUnset = false
	return flags.Set("direct", "true")
}

// confineToEmulator drops the credentials, profiles and roles that flags, variables and settings have named.
func confineToEmulator(inv *invocation) error {
	g := inv.global
	if g.emulator == nil {
		return nil
	}

	ignored, err := g.emulator.Confine()
	if g.Profile != "" {
		ignored = append(ignored, "the profile "+g.Profile)
	}
	if len(g.roleARNs()) > 0 {
		ignored = append(ignored, "--role-arn")
	}
	if len(ignored) > 0 && !inv.Streams.Quiet && !inv.emulatorPrepared {
		inv.Streams.Notice("Using the emulator's keys, and ignoring %s.", strings.Join(ignored, ", "))
	}

	g.Profile = ""
	g.RoleARN = ""
	g.MoreRoleARNs = nil
	inv.settings.profile = ""
	return cmp.Or(err, os.Setenv(emulatorVariable, g.emulator.URL())) // A process that takes over a run inherits it.
}
