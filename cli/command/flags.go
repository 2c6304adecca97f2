package command

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"regexp"
	"strconv"
	"sync"
	"sync/atomic"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/cli/internal/outdir"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/aws/awsemulator"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
)

// GlobalFlags are the flags that every command accepts. They select where the command runs and how much it prints.
type GlobalFlags struct {
	Local       bool
	LocalDir    string
	Direct      bool
	StateBucket string
	StatePrefix string
	Profile     string
	// CDKStorage makes --direct publish assets to the bucket and image repository that `cdk bootstrap` creates, and makes migrate record
	// that for its stacks in every mode.
	CDKStorage bool
	// moveAssets is true if the flag of CDKStorage is explicitly false.
	moveAssets bool
	// RoleARN is the value of the first --role-arn flag.
	RoleARN string
	// MoreRoleARNs are the values of any further --role-arn flags.
	MoreRoleARNs []string
	// callerRole is the role of CDKD_ROLE_ARN.
	callerRole callerRole
	// Account, if set, limits the command to one account.
	Account string
	// StateAccount says which account an old state file belongs to, if the file itself records no account.
	StateAccount string
	SandboxSpeed float64
	// SandboxEventual makes the simulated AWS eventually consistent.
	SandboxEventual bool
	// SandboxMakeUpMissing lets the simulated AWS make up the values that its account lacks.
	SandboxMakeUpMissing bool
	Region               string
	// Plane is the name of the control plane.
	Plane string
	// PlaneRegion is the control plane's region. It defaults to Region.
	PlaneRegion string
	Verbose     bool
	cdk         cdkGlobals
	// deploys is true for a command that begins by running the CDK app. The checks that are made on connecting to AWS or to a control plane
	// can then run in the background while the app synthesizes.
	deploys bool
	// readOnly is true for a command that must write nothing to the state bucket of --direct.
	readOnly bool
	// withoutMode is true for a command that always calls AWS with the user's own credentials.
	withoutMode bool
	// cancels is true for `slipway cancel`, which works with a control plane of any protocol.
	cancels bool
	// login caches the command's credentials. It may be nil.
	login *login
	// assembly is the command's lock on its cloud assembly, which a detached run inherits. It may be nil.
	assembly *outdir.Lease
	// emulatorAddress is the value of --aws-emulator. emulator is set if the command uses one.
	emulatorAddress string
	emulator        *awsemulator.Emulator
	// regionIsOptional is true if the caller has a region of its own for a profile without one.
	regionIsOptional bool
}

// login caches credentials, so that a command signs in to each profile only once.
type login struct {
	// ask prompts the user. It is nil if there is no terminal.
	ask func(question string) (string, error)
	// end stops the command when the user's login session has expired.
	end func(error)
	// instead, if it is set, is called in place of end.
	instead atomic.Pointer[context.CancelCauseFunc]
	// unfinished is the advice to print if the credentials expire while the command is showing a run's progress.
	unfinished diag.Text
	// credentials has the credentials of each profile, by name.
	credentials sync.Map
	// connections has the HTTP client of each profile, so that the watch command reuses connections between deploys.
	connections sync.Map
}

// explicitRegion returns the value of an explicit --region, or "". The default region must not limit a search for stacks, because a stack may
// specify a different region.
func explicitRegion(cmd *cobra.Command, global *GlobalFlags) string {
	if !cmd.Flags().Changed("region") {
		return ""
	}
	return global.Region
}

const planeRegionVariable = "SLIPWAY_PLANE_REGION"

var regionName = regexp.MustCompile(`^[a-z]+(-[a-z]+)+-[0-9]+$`)

// localRegion is the sandbox's default region.
const localRegion = "us-east-1"

const (
	// jsonShape is a cobra annotation. It marks commands that print the same kind of JSON document with --json whether they succeed or fail.
	jsonShape  = "slipway/json"
	jsonResult = "result"
	// flagGroup is the pflag annotation that holds a flag's heading in the help.
	flagGroup = "slipway/group"
)

// These are the headings under which the help groups flags, in display order.
const (
	groupSelection = "Selection"
	groupRun       = "Behavior"
	groupApp       = "CDK app"
	groupOutput    = "Output"
	groupMode      = "Mode and environment"
)

func (g *GlobalFlags) register(fs *pflag.FlagSet, getenv func(string) string) {
	on := func(name string) bool { v := getenv(name); return v != "" && v != "0" && v != "false" }
	grouped(fs, groupMode, func(fs *pflag.FlagSet) {
		fs.BoolVar(&g.Local, "local", on("SLIPWAY_LOCAL"), "deploy to a simulated AWS on this machine (env SLIPWAY_LOCAL=1)")
		fs.StringVar(&g.LocalDir, "local-dir", cmp.Or(getenv("SLIPWAY_LOCAL_DIR"), ".slipway"), "`directory` of the simulated AWS and its state (env SLIPWAY_LOCAL_DIR)")
		fs.Float64Var(&g.SandboxSpeed, "sandbox-speed", 0, "run the simulated AWS at `N` times real time; 0 is instant")
		fs.BoolVar(&g.SandboxEventual, "sandbox-eventual", false, "simulate eventual consistency")
		fs.BoolVar(&g.SandboxMakeUpMissing, "sandbox-make-up-missing", false, "with --local: make up missing SSM parameters, secrets and exports")
		fs.StringVar(&g.Plane, "plane", cmp.Or(getenv("SLIPWAY_PLANE"), defaultPlane), "`name` of the control plane in your account (env SLIPWAY_PLANE)")
		fs.BoolVar(&g.Direct, "direct", on("SLIPWAY_DIRECT"), "deploy to AWS from this machine, with your own credentials (env SLIPWAY_DIRECT=1)")
		fs.StringVar(&g.emulatorAddress, emulatorFlag, cmp.Or(getenv(emulatorVariable), getenv("CDKD_AWS_EMULATOR")),
			"deploy to AWS Emulator on this machine, at `URL` (env "+emulatorVariable+"=1)")
		fs.Lookup(emulatorFlag).NoOptDefVal = awsemulator.DefaultURL
		fs.StringVar(&g.StateBucket, "state-bucket", "", "with --direct: the state `bucket` (env SLIPWAY_STATE_BUCKET; default cdkd-state-ACCOUNT)")
		fs.StringVar(&g.StatePrefix, "state-prefix", "", "with --direct: key `prefix` of the state files (default \"cdkd\")")
		fs.StringVar(&g.Profile, "profile", "", "AWS `profile` whose credentials are used (env AWS_PROFILE)")
		fs.BoolVar(&g.CDKStorage, "use-cdk-bootstrap-assets", false, "keep assets in the storage of cdk bootstrap, with migrate or --direct; deploy with =false to move them")
		fs.VarP(roleFlag{g}, "role-arn", "r", "with --direct: `ARN` of the role that creates the resources, one for each account; may be repeated")
		fs.StringVar(&g.Account, "account", "", "`ID` of the account to work in, and the default for stacks without one (env "+locate.AccountVariable+")")
		fs.StringVar(&g.PlaneRegion, "plane-region", "", "`region` of the control plane, if it differs from --region (env "+planeRegionVariable+")")
		fs.StringVar(&g.Region, "region", "", "default `region` for stacks without one (env AWS_REGION, AWS_DEFAULT_REGION)")
	})
	grouped(fs, groupOutput, func(fs *pflag.FlagSet) {
		fs.BoolVarP(&g.Verbose, "verbose", "v", false, "show full values, unchanged stacks, generated outputs, start events and IDs")
		fs.BoolP("quiet", "q", false, "hide progress; print only prompts, warnings, errors and results")
	})
}

// choose selects the mode if both --local and --direct are enabled. A flag overrides an environment variable. Two flags, or two
// environment variables, are an error.
func (g *GlobalFlags) choose(fs *pflag.FlagSet) error {
	if !g.Local || !g.Direct {
		return nil
	}
	local := fs.Changed("local")
	direct := fs.Changed("direct")
	if local == direct {
		return usage("--local and --direct exclude each other", "")
	}
	g.Local = local
	g.Direct = direct
	return nil
}

// check fills in defaults from the environment and validates the flags.
func (g *GlobalFlags) check(getenv func(string) string) error {
	if g.SandboxSpeed < 0 {
		return usage("--sandbox-speed can't be negative", "0 is instant, 1 is real time, and 60 simulates a minute in a second.")
	}
	if err := cmp.Or(g.checkRoles(), g.checkAccounts(getenv)); err != nil {
		return err
	}
	g.PlaneRegion = partition.Region(cmp.Or(g.PlaneRegion, getenv(planeRegionVariable)))
	if g.PlaneRegion != "" && !regionName.MatchString(g.PlaneRegion) {
		return usage(fmt.Sprintf("%q is not a valid region for the control plane", g.PlaneRegion), "Set --plane-region or "+planeRegionVariable+" to a region such as eu-west-1.")
	}
	g.Region = partition.Region(cmp.Or(g.Region, getenv("AWS_REGION"), getenv("AWS_DEFAULT_REGION")))
	if g.Region == "" && g.Local {
		g.Region = localRegion
	}
	return nil
}

// selectionFlags select stacks from the app.
type selectionFlags struct {
	All         bool
	Exclusively bool
	// otherAccounts is true if --account does not exclude the stacks of other accounts from the selection. The scrub command sets it.
	otherAccounts bool
	// stages limits what --all and '*' may select.
	stages assembly.StageRule
	// oneStack is true for a command that takes one stack, and therefore no Stage.
	oneStack bool
	// patterns, if set, returns the patterns that select the stacks, for a command that has to see the app first.
	patterns func(*assembly.Assembly) ([]string, error)
}

func (s *selectionFlags) register(fs *pflag.FlagSet, others string) {
	grouped(fs, groupSelection, func(fs *pflag.FlagSet) {
		fs.BoolVar(&s.All, "all", false, "all stacks of the app")
		fs.BoolVarP(&s.Exclusively, "exclusively", "e", false, "only the named stacks, without "+others)
	})
}

// jsonFlag adds --json to a command.
func jsonFlag(cmd *cobra.Command, into *bool, text string) {
	grouped(cmd.Flags(), groupOutput, func(fs *pflag.FlagSet) {
		fs.BoolVar(into, "json", false, text)
	})
}

func wantsJSON(cmd *cobra.Command) bool {
	f := cmd.Flags().Lookup("json")
	return f != nil && f.Value.String() == "true"
}

// asksForJSON reports whether a command line has --json. It finds the flag even behind an invalid one, at which the parser has stopped.
func asksForJSON(cmd *cobra.Command, args []string) (asks bool) {
	if cmd.Flags().Lookup("json") == nil {
		return false
	}

	// This parser skips unknown flags and sets no value, so it gets through the whole line.
	lenient := pflag.NewFlagSet("", pflag.ContinueOnError)
	lenient.SetOutput(io.Discard)
	lenient.ParseErrorsAllowlist.UnknownFlags = true
	lenient.AddFlagSet(cmd.Flags())
	_ = lenient.ParseAll(args, func(f *pflag.Flag, value string) error { // The command has already reported the line's error.
		if f.Name == "json" {
			asks, _ = strconv.ParseBool(value)
		}
		return nil
	})
	return asks
}

// grouped defines flags by calling the given function. The help lists those flags under the given heading.
func grouped(fs *pflag.FlagSet, heading string, add func(*pflag.FlagSet)) {
	sub := pflag.NewFlagSet("", pflag.ContinueOnError)
	add(sub)
	sub.VisitAll(func(f *pflag.Flag) {
		if f.Annotations == nil {
			f.Annotations = map[string][]string{}
		}
		f.Annotations[flagGroup] = []string{heading}
		fs.AddFlag(f)
	})
}

// usage returns the error for an invalid command line.
func usage(summary string, next ...any) error { return refusal("invalid_usage", summary, next...) }

// refusal returns the error of a command that can't do what was asked. next has the parts of diag.Say.
func refusal(code, summary string, next ...any) error {
	return diag.Diagnostics{{Severity: diag.Error, Code: code, Summary: summary}}.WithNext(next...)
}

// noArguments returns an error if the command has positional arguments.
func noArguments(cmd *cobra.Command, args []string) error {
	if len(args) > 0 {
		return usage(fmt.Sprintf("%s takes no arguments, but got %q", cmd.CommandPath(), args[0]), "`"+cmd.CommandPath()+" --help` shows its flags.")
	}
	return nil
}

// oneArgument requires exactly one argument. The given string, such as "a RUN", describes that argument in the error message.
func oneArgument(what string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		switch {
		case len(args) == 0:
			return usage(cmd.CommandPath()+" needs "+what, "`"+cmd.CommandPath()+" --help` shows an example.")
		case len(args) > 1:
			return usage(fmt.Sprintf("%s takes one argument, but got %d", cmd.CommandPath(), len(args)), "`"+cmd.CommandPath()+" --help` shows an example.")
		}
		return nil
	}
}
