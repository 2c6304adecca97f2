//go:build !localonly

package command

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/internal/suggest"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/mode/direct"
	"github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
	"github.com/slipway-cdk/slipway/pkg/setup/doctor/finding"
	"github.com/slipway-cdk/slipway/pkg/setup/installer"
	"github.com/slipway-cdk/slipway/pkg/setup/installer/intent"
	"github.com/slipway-cdk/slipway/pkg/setup/onboarding"
	"github.com/slipway-cdk/slipway/pkg/setup/teams"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

type setupFlags struct {
	Yes, DryRun bool
	Assembly    string
}

func newSetup(inv *invocation) *cobra.Command {
	f := &setupFlags{}
	cmd := &cobra.Command{
		Use:   "setup FILE",
		Short: "Set up a control plane, its accounts and its teams from one file",
		Long: `Setup installs or upgrades a control plane, creates the roles of its callers, onboards the accounts of the apps, and
stores the rules of the admission policy. It shows one plan, asks once, and ends with the checks of doctor.
Run it again after each change of the file, and to finish an interrupted set-up.

The file names an administrator's profile for each account. "slipway schema teams-file" describes all its keys.

Setup owns the rules whose names begin with "setup: ", and puts them last. It keeps the rest of the policy.`,
		Example: `  slipway setup teams.yaml --dry-run
  slipway setup teams.yaml`,
		Args: oneArgument("a FILE"),
		RunE: func(cmd *cobra.Command, args []string) error { return runSetup(cmd.Context(), inv, f, args[0]) },
	}
	grouped(cmd.Flags(), groupRun, func(fs *pflag.FlagSet) {
		fs.StringVar(&f.Assembly, "assembly", "", "`directory` of the control plane's assembly (default: the package's, or built from this release's source)")
		fs.BoolVarP(&f.Yes, "yes", "y", false, "don't ask")
		fs.BoolVar(&f.DryRun, "dry-run", false, "show the changes and stop")
	})
	jsonFlag(cmd, new(bool), "print one JSON document")
	return cmd
}

// setup is one run of `slipway setup`. setup_plan.go plans it, and setup_apply.go carries the plan out.
type setup struct {
	inv   *invocation
	flags *setupFlags
	path  string
	file  *teams.File

	// control is the account of the control plane, and configs has the credentials of the others by their names.
	control installer.Target
	configs map[string]aws.Config

	// These are the plan. stored has no objects if there is no state bucket.
	shown         views.SetupDocument
	installed     descriptor.Installed
	stored        *storedPolicy
	onboardings   []*onboarding.Plan
	roles         map[teams.ExecutionRole]admission.Role
	removed       []*assembly.Stack
	needsProvider bool
}

func runSetup(ctx context.Context, inv *invocation, f *setupFlags, path string) error {
	body, err := readText(ctx, path)
	if err != nil {
		return err
	}
	s := &setup{inv: inv, flags: f, path: path}
	if s.file, err = teams.Parse(body); err != nil {
		return s.mistakes(err)
	}

	if err := s.signIn(ctx); err != nil {
		return err
	}
	if err := s.plan(ctx); err != nil {
		return err
	}

	to := inv.Streams.Out
	if inv.json {
		to = inv.Streams.Err
	}
	inv.Streams.SetupPlan(to, s.shown, s.control.Account)
	inv.Streams.Diagnostics(s.shown.Warnings)

	switch {
	case !s.shown.Changes():
		inv.Streams.Notice("There is nothing to change.")
	case !f.DryRun:
		if !f.Yes {
			if err := confirm(ctx, inv.Streams, "Apply these changes?"); err != nil {
				return err
			}
		}
		if err := s.apply(ctx); err != nil {
			return err
		}
		s.shown.Applied = true
	}
	return s.finish(ctx)
}

// finish runs the checks of doctor, unless this is a dry run, and prints the result.
func (s *setup) finish(ctx context.Context) (err error) {
	if !s.flags.DryRun {
		if s.shown.Checks, err = examine(ctx, s.inv, s.control.Config); err != nil {
			return err
		}
	}

	problems := slices.DeleteFunc(slices.Clone(s.shown.Checks), func(c finding.Check) bool { return c.Verdict == finding.OK })
	switch {
	case s.inv.json:
		err = views.WriteJSON(s.inv.Streams.Out, s.shown)
	case len(problems) > 0:
		s.inv.Streams.Checks(problems)
	}

	if slices.ContainsFunc(problems, func(c finding.Check) bool { return c.Verdict == finding.Failed }) {
		return cmp.Or[error](err, exitError{ExitFailed})
	}
	if !s.flags.DryRun {
		s.inv.Streams.Notice("The set-up is complete. To try a deploy in each account, run %s.", diag.Slipway("doctor").Flags("--self-test"))
	}
	return err
}

// mistakes returns an error for each mistake in the file.
func (s *setup) mistakes(err error) error {
	all := []error{err}
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		all = joined.Unwrap()
	}

	list := collections.Map(all, func(mistake error) diag.Diagnostic {
		return diag.Diagnostic{Severity: diag.Error, Code: "invalid_teams_file", Summary: s.path + " has a mistake", Detail: mistake.Error()}
	})
	list[len(list)-1].Next = "Nothing was changed. Correct the file, and repeat the command."
	return diag.Diagnostics(list)
}

// signIn loads the credentials of all accounts. From then on, the command's own are those of the control account.
func (s *setup) signIn(ctx context.Context) error {
	inv := s.inv
	control := s.file.Control
	for _, flag := range [][2]string{{"profile", control.Profile}, {"region", control.Region}} {
		if flag[1] == "" {
			continue
		}
		if err := inv.cmd.Flags().Set(flag[0], flag[1]); err != nil {
			return err
		}
	}
	inv.global.PlaneRegion = ""
	inv.global.Direct = false
	inv.mode = suggest.ModeOf(inv.cmd)

	cfg, err := s.signInTo(ctx, "control", inv.global.Profile, control.Account)
	if err != nil {
		return err
	}
	if s.control, err = setUpTarget(inv, cfg, string(control.Account)); err != nil {
		return err
	}

	// A profile may ask for an MFA code, so they take turns.
	s.configs = map[string]aws.Config{}
	for _, name := range s.file.AccountNames() {
		a := s.file.Accounts[name]
		if s.configs[name], err = s.signInTo(ctx, "accounts."+name, a.Profile, a.Account); err != nil {
			return err
		}
	}
	return nil
}

// signInTo loads a profile, and refuses one of another account. key is the account's place in the file.
func (s *setup) signInTo(ctx context.Context, key, profile string, want teams.AccountID) (aws.Config, error) {
	g := *s.inv.global
	g.Profile = profile
	cfg, err := awsConfig(ctx, g)
	if err != nil {
		return cfg, err
	}

	account, err := direct.Account(ctx, cfg)
	if err != nil {
		return cfg, fmt.Errorf("signing in to account %s: %w", want, err)
	}
	if account != string(want) {
		return cfg, s.mistakes(s.file.Mistake(key+".profile", "the profile %s belongs to account %s, and not to %s", cmp.Or(profile, "default"), account, want))
	}
	return cfg, nil
}

// withDirect calls do with --direct in the control account's state bucket.
func (s *setup) withDirect(ctx context.Context, bucket string, do func(*backend) error) (err error) {
	g := *s.inv.global
	g.Direct = true
	g.StateBucket = bucket

	defer func(mode suggest.Mode) { s.inv.mode = mode }(s.inv.mode)
	s.inv.mode = s.inv.mode.With("direct")
	b, err := s.inv.connectWith(ctx, g)
	if err != nil {
		return err
	}
	defer b.close(&err)

	return do(b)
}

// setupHost is the installer's host. The command has a plan and a question of its own.
type setupHost struct {
	bootstrapHost

	// planning is nil once the plan has been shown.
	planning *setup
}

func (h setupHost) ShowIntent(summary intent.Summary) {
	s := h.planning
	if s == nil {
		return
	}

	if summary.NewBucket {
		s.shown.Create = append(s.shown.Create, "state bucket "+summary.StateBucket)
	}
	for _, storage := range summary.Storage {
		if !storage.MayExist {
			s.shown.Create = append(s.shown.Create, storage.Resource)
		}
	}
	if len(s.installed.Resources) == 0 {
		s.shown.Create = append(s.shown.Create,
			fmt.Sprintf("control plane %s in %s, which costs about %.2f USD a month when idle", s.inv.global.Plane, summary.Region, summary.Monthly))
	}
}

// prepare is the first half of a bootstrap.
func (s *setup) prepare(ctx context.Context, planning bool) (*installer.Installation, error) {
	f := &bootstrapFlags{Assembly: s.flags.Assembly, NoRole: len(s.installed.Resources) == 0}
	f.parameters = s.file.TopicParameters(s.installed.Parameters)
	f.change = changeFlags{Yes: s.flags.Yes || !planning, DryRun: planning}

	host := setupHost{bootstrapHost: bootstrapHost{inv: s.inv, f: f}}
	if planning {
		host.planning = s
	}
	return installer.Prepare(ctx, host, s.control, f.options(*s.inv.global))
}

// callersRun returns the deploy of the callers' stacks, if the control plane is installed.
func (s *setup) callersRun() (_ installer.Run, installed bool, err error) {
	d, installed := s.installed.Descriptor(s.inv.global.Plane)
	policy, _ := s.installed.Outputs["CallerPolicyArn"].(string)
	if !installed || policy == "" {
		return installer.Run{}, false, nil
	}

	r := installer.Run{Command: runlog.CommandDeploy}
	if r.Assembly, r.Parameters, err = s.file.Assembly(teams.Plane{CallerPolicyARN: policy, UploadsBucket: d.UploadsBucket}); err != nil {
		return r, false, err
	}
	r.Stacks = r.Assembly.Stacks
	return r, true, nil
}

func (s *setup) readInstalled(ctx context.Context, states *state.Store) (err error) {
	s.installed, err = descriptor.ReadInstalled(ctx, states, bootstrap.StackName(s.inv.global.Plane), s.file.Control.Region)
	return err
}

// openStoredPolicy reads the admission policy in a state bucket.
func (s *setup) openStoredPolicy(ctx context.Context, bucket string) (err error) {
	defer func(given string) { s.inv.global.StateBucket = given }(s.inv.global.StateBucket)
	s.inv.global.StateBucket = bucket

	s.stored, err = openPolicy(ctx, s.inv)
	return err
}
