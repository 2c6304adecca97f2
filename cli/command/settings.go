package command

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/cli/internal/suggest"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/app/synth"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/input"
	"github.com/slipway-cdk/slipway/pkg/lib/limits"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
)

// appliedSettings records which cdk.json settings are in effect. Each string field holds a description of one setting, for use in messages.
// The field is empty if that setting is not in effect.
type appliedSettings struct {
	profile, region, requireApproval string
	// hasMode is true if the settings name a mode, even if a flag overrides it.
	hasMode bool
	// tags holds the stack tags from cdk.json. Some commands compare the app with the deployed stacks but have no --tags flag. Those
	// commands take the tags from here.
	tags map[string]string
	// allowChange holds "allowChange" from cdk.json. A flag replaces any other setting, but the stateful= values of --allow-change add to
	// this one, so it is kept apart from the flags' defaults.
	allowChange synth.Setting
}

func (a appliedSettings) profileAndRegion() string {
	return strings.Join(slices.DeleteFunc([]string{a.profile, a.region}, func(s string) bool { return s == "" }), " and ")
}

func describeSetting(key string, s synth.Setting) string {
	if isVariable(s) {
		return s.File + "=" + s.Values[0]
	}
	return fmt.Sprintf("%q: %q in %s", key, s.Values[0], s.File)
}

// applySettings applies the CDK_ variables and the settings of cdk.json that nothing overrides, and warns of those that Slipway ignores.
func applySettings(inv *invocation, cmd *cobra.Command) error {
	command, _, _ := strings.Cut(commandName(cmd), " ")
	if slices.Contains([]string{"slipway", "help", "version", "schema", "completion", "show"}, command) || cmd.Hidden {
		return nil
	}
	home, _ := os.UserHomeDir() // Without a home directory, there is no ~/.cdk.json.
	settings, err := synth.ReadSettings("", home)
	hasApp := suggest.TakesApp(cmd)
	if err != nil {
		if !hasApp && (inv.global.Local || command == "doctor" || command == "sandbox") {
			// Ignore the invalid settings. These commands change nothing in AWS, and the user may need them while the project is broken.
			return nil
		}
		return err
	}
	inv.settings.allowChange = settings.Flags["allowChange"]
	delete(settings.Flags, "allowChange")
	inherited, err := inherit(inv, cmd, &settings)
	if err != nil {
		return err
	}
	if err := applyMode(inv, cmd, settings); err != nil {
		return err
	}
	if err := applyProfileAndRegion(inv, cmd, settings); err != nil {
		return err
	}
	if hasApp {
		warnOfDuplicateKeys(inv.Streams, home)
	}
	if err := inherited.apply(); err != nil {
		return err
	}
	if hasApp && cmd.Flag("tags") == nil {
		if inv.settings.tags, err = parseTags(settings.Flags["tags"].Values); err != nil {
			return err
		}
	}
	if hasApp && len(settings.Ignored) > 0 {
		inv.Streams.Notice("Slipway ignores %s.", strings.Join(settings.Ignored, ", "))
	}
	return nil
}

// deploySettings returns the options that cdk.json sets for every deploy of the app. A rollout and an inbox get them with the assembly.
func deploySettings(inv *invocation) (o request.Options, err error) {
	o.Tags = inv.settings.tags
	if o.StackNameTag, err = stackNameTag(); err != nil {
		return o, err
	}
	if o.AllowChange, err = inv.settings.allowedChanges(); err != nil {
		return o, err
	}
	err = chooseRoutes(&o)
	return o, err
}

// applyMode takes the mode from cdk.json, unless a flag or an environment variable selects a mode or a control plane.
func applyMode(inv *invocation, cmd *cobra.Command, settings synth.Settings) error {
	s, ok := settings.Flags["mode"]
	if !ok {
		return nil
	}
	inv.modeUnset = false
	inv.settings.hasMode = true
	mode := strings.ToLower(s.Values[0])
	if !slices.Contains([]string{"local", "direct", "control-plane"}, mode) {
		return refusal("invalid_setting", describeSetting("mode", s)+" is not a valid mode", `Set it to "local", "direct" or "control-plane".`)
	}
	for _, name := range []string{"local", "direct", "plane"} {
		named := cmd.Flags().Changed(name) || inv.Getenv("SLIPWAY_"+strings.ToUpper(name)) != ""
		// A flag or variable that only turns off some other mode does not override cdk.json. For example, if cdk.json sets the mode to
		// "local", SLIPWAY_DIRECT=0 must not send the deploy to AWS.
		turnsOffAnother := name != mode && (name == "local" && !inv.global.Local || name == "direct" && !inv.global.Direct)
		if named && !turnsOffAnother {
			return nil
		}
	}
	inv.global.Local = mode == "local"
	inv.global.Direct = mode == "direct"
	if !inv.Streams.Quiet {
		inv.Streams.Notice("Using %s.", describeSetting("mode", s))
	}
	return nil
}

// warnOfDuplicateKeys warns about duplicate keys in the CDK's configuration files. The last value wins, as in the CDK CLI.
func warnOfDuplicateKeys(streams *views.Streams, home string) {
	for _, path := range []string{"cdk.json", "cdk.context.json", filepath.Join(home, ".cdk.json")} {
		body, _ := input.File(path, limits.Settings) // The code that loads the settings reports any read error.
		if err := input.DuplicateKey(body); err != nil {
			streams.Diagnostics(diag.Diagnostics{{
				Severity: diag.Warning, Code: "duplicate_key", Summary: path + " has a duplicate key", Detail: err.Error(), Next: "Merge the two values into one.",
			}})
		}
	}
}

func applyProfileAndRegion(inv *invocation, cmd *cobra.Command, settings synth.Settings) error {
	if s, ok := settings.Flags["profile"]; ok && !inv.global.Local && !cmd.Flags().Changed("profile") {
		switch other := cmp.Or(inv.Getenv("AWS_PROFILE"), inv.Getenv("AWS_DEFAULT_PROFILE")); {
		case other == "":
			inv.global.Profile, inv.settings.profile = s.Values[0], describeSetting("profile", s)
		case other != s.Values[0]:
			inv.Streams.Notice("Using the profile %q of the environment instead of %s.", other, describeSetting("profile", s))
		}
	}
	if s, ok := settings.Flags["region"]; ok && !cmd.Flags().Changed("region") {
		region := partition.Region(s.Values[0])
		switch other := partition.Region(cmp.Or(inv.Getenv("AWS_REGION"), inv.Getenv("AWS_DEFAULT_REGION"))); {
		case other == "" && !regionName.MatchString(region):
			return refusal("invalid_setting", describeSetting("region", s)+" is not a valid region", "Set it to a region such as eu-west-1.")
		case other == "":
			inv.global.Region, inv.settings.region = region, describeSetting("region", s)
		case other != region:
			inv.Streams.Notice("Using the region %s of the environment instead of %s.", other, describeSetting("region", s))
		}
	}
	if place := inv.settings.profileAndRegion(); place != "" && !inv.Streams.Quiet {
		inv.Streams.Notice("Using %s.", place)
	}
	return nil
}

// checkNotMoved returns an error if the "profile" or "region" setting in cdk.json points to a different account or region than the one in
// which a stack is already deployed. Earlier releases ignored both settings, so they may have deployed the stack elsewhere. Without this
// check, a deploy would create a second copy, and a destroy would miss the stack.
func (b *backend) checkNotMoved(ctx context.Context, asm *assembly.Assembly, stacks []*assembly.Stack) error {
	if b.settings.profileAndRegion() == "" {
		return nil
	}
	deployed, err := b.selector.DeployedWithNames(ctx, stacks)
	if err != nil {
		return err
	}
	fresh := slices.DeleteFunc(slices.Clone(stacks), func(s *assembly.Stack) bool { return locate.IsAmong(deployed, locate.TargetOf(s, b.selector.Home)) })
	if len(fresh) == 0 {
		return nil
	}
	before := b.selector.Home
	g := *b.global
	if g.Local {
		before.Region = localRegion
	} else {
		if b.settings.profile != "" {
			g.Profile = ""
		}
		if b.settings.region != "" {
			g.Region = ""
		}
		// Earlier releases ignored the "profile" and "region" settings in cdk.json. Connect without them, to find where such a release
		// would have deployed. If there are no credentials, no state bucket or no control plane there, it can't have deployed the stacks.
		former, unusable := b.Open(ctx, g)
		if unusable != nil {
			return ctx.Err()
		}
		defer former.Close() //nolint:errcheck // this plane is used only for reading, so a close error loses nothing
		if before, err = homeOf(ctx, former, &g); err == nil {
			there := *b.selector
			there.Plane = former
			deployed, err = there.DeployedWithNames(ctx, fresh)
		}
		if err != nil {
			b.Streams.Diagnostics(diag.Diagnostics{{
				Severity: diag.Warning, Code: "stack_not_searched", Summary: "it is not known whether the stacks were deployed without " + b.settings.profileAndRegion(),
				Detail: err.Error(),
			}})
			return ctx.Err()
		}
	}
	var moved diag.Diagnostics
	for _, s := range fresh {
		// Check stacks with an explicit env too. The app may take that env from CDK_DEFAULT_ACCOUNT and CDK_DEFAULT_REGION, which the
		// settings change.
		now := locate.TargetOf(s, b.selector.Home)
		for _, was := range deployed {
			sameStack := was.Name == now.Name &&
				(was.Account == now.Account || was.Account == before.Account && now.Account == b.selector.Home.Account) &&
				(was.Region == now.Region || was.Region == before.Region && now.Region == b.selector.Home.Region)
			ofAnother := slices.ContainsFunc(asm.Stacks, func(other *assembly.Stack) bool { return other != s && locate.TargetOf(other, b.selector.Home) == was })
			if sameStack && !ofAnother {
				moved = append(moved, b.settings.movedStack(was, now))
			}
		}
	}
	return moved.Err()
}

func (a appliedSettings) movedStack(was, now addrs.StackRef) diag.Diagnostic {
	d := diag.Diagnostic{
		Severity: diag.Error, Code: "stack_would_move", Summary: a.profileAndRegion() + " would move stack " + now.Name,
		Detail: "the stack is deployed in " + locate.DescribePlace(was) + ", and the setting sends it to " + locate.DescribePlace(now) + ", where it has no state",
		Next:   "Correct or remove the setting to keep the stack where it is. To work in the new place, pass the same values as --profile or --region.",
	}
	if was == now {
		d.Detail = "the state of the stack in " + locate.DescribePlace(was) + " is in the bucket or control plane that is used without the setting, " +
			"and not in the one that the setting leads to"
	}
	return d
}
