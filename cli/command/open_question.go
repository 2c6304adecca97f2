//go:build !localonly

package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/app/synth"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/mode/direct"
	"github.com/slipway-cdk/slipway/pkg/setup/installer"
)

// These are the answers to the question for a mode. Their names are the values of "mode" in cdk.json.
var (
	localChoice  = views.Answer{Name: "local", Text: "the sandbox, a simulated AWS on this machine"}
	directChoice = views.Answer{Name: "direct", Text: "your AWS account, with your own credentials"}
	planeChoice  = views.Answer{Name: "control-plane", Text: "a new control plane in your AWS account, for a team"}
)

// chooseMode asks where a command runs, and offers the set-up that the answer needs. It returns the flag that selects the mode. notFound is
// the command's error, which chooseMode returns if it does not ask, or if the user gives no answer.
func chooseMode(ctx context.Context, inv *invocation, notFound error) (flag string, err error) {
	cfg, err := awsConfig(ctx, *inv.global)
	if err != nil {
		return "", err
	}
	var account string
	switch {
	case errors.Is(notFound, errPlaneAbsent):
		if account, err = direct.Account(ctx, cfg); err != nil {
			return "", err
		}
		inv.Streams.Notice("No mode is set, and account %s has no control plane in %s.", account, cfg.Region)
	case errors.Is(notFound, errNoCredentials), errors.Is(checkCredentials(ctx, cfg), errNoCredentials):
		inv.Streams.Notice("No mode is set, and no AWS credentials were found.")
	default:
		return "", notFound // Only the region is missing, so the account may have a control plane.
	}
	choice, err := inv.Streams.Choose(ctx, "Where should this command run?", []views.Answer{localChoice, directChoice, planeChoice})
	switch {
	case err != nil:
		return "", err
	case choice == views.Answer{}:
		return "", notFound
	case choice == localChoice:
		// The sandbox is never saved in cdk.json, because a pipeline would then succeed without deploying anything.
		inv.Streams.Notice("Using the sandbox for this command. Pass --local to skip the question.")
		return "--local=true", nil
	case account == "":
		return "", refusal("credentials_unavailable", "this mode needs AWS credentials",
			"Sign in with `aws login` or `aws configure`, or name a profile with --profile. Then repeat the command.")
	case choice == planeChoice:
		return "--plane=" + inv.global.Plane, runSetUp(ctx, inv, account, "--plane="+inv.global.Plane)
	}

	target, err := setUpTarget(inv, cfg, account)
	if err != nil {
		return "", err
	}
	missing, err := installer.FindMissing(ctx, target)
	if missing.StateBucket || missing.Assets {
		err = runSetUp(ctx, inv, account, "--direct", fmt.Sprint("--assets=", missing.Assets))
	}
	if err != nil {
		return "", err
	}
	return "--direct=true", offerToSaveDirect(ctx, inv)
}

// runSetUp runs bootstrap in the command's region, and in the account of its credentials. Bootstrap asks before it creates anything.
func runSetUp(ctx context.Context, inv *invocation, account string, flags ...string) error {
	g := inv.global
	args := slices.Concat([]string{"bootstrap", "--account=" + account}, flags)
	for _, f := range [][2]string{{"profile", g.Profile}, {"region", g.Region}, {"state-bucket", g.StateBucket}, {"state-prefix", g.StatePrefix}} {
		if f[1] != "" {
			args = append(args, "--"+f[0]+"="+f[1])
		}
	}
	inv.Streams.Notice("This mode needs a set-up first.")
	if code := inv.executeAnother(ctx, args); code != ExitDone {
		return exitError{code}
	}
	return nil
}

// offerToSaveDirect asks whether "direct" should be the project's mode. A file that can't be changed causes only a warning.
func offerToSaveDirect(ctx context.Context, inv *invocation) error {
	const skip = "Pass --direct to select this mode without a question."
	if !exists(settingsFile) || wouldHideUserSettings() {
		inv.Streams.Notice(skip)
		return nil
	}
	yes, err := inv.Streams.Ask(ctx, "Save direct as this app's mode in cdk.json?")
	if err != nil {
		return err
	}
	if !yes {
		inv.Streams.Notice(skip)
		return nil
	}
	if err := saveMode(settingsFile, directChoice.Name); err != nil {
		inv.Streams.Diagnostics(diag.Diagnostics{{
			Severity: diag.Warning, Code: "file_not_written", Summary: "the mode could not be saved in cdk.json", Detail: err.Error(),
			Next: `Add "slipway": {"mode": "direct"} to its "context", or pass --direct.`,
		}})
	}
	return nil
}

// wouldHideUserSettings reports whether the context key "slipway" comes from ~/.cdk.json. The same key in cdk.json would replace it as a
// whole, and with it settings such as the state bucket.
func wouldHideUserSettings() bool {
	all, _ := projectContext() // A command with invalid settings has ended before it asks.
	own, _ := synth.ProjectContext("", "")
	return all["slipway"] != nil && own["slipway"] == nil
}

// hasNoControlPlane reports whether AWS confirms that the control plane does not exist.
func hasNoControlPlane(ctx context.Context, g GlobalFlags) bool {
	return errors.Is(findControlPlane(ctx, g), descriptor.ErrNoPlane)
}

// findControlPlane returns nil if the control plane's descriptor can be read.
func findControlPlane(ctx context.Context, g GlobalFlags) error {
	cfg, err := awsConfig(ctx, g)
	if err != nil {
		return err
	}
	cfg.Region = cmp.Or(g.PlaneRegion, cfg.Region)
	_, err = descriptor.Read(ctx, ssm.NewFromConfig(cfg), g.Plane)
	return err
}

// adviseDirect is for a command that needs no mode, but suggests commands that do. If those would find no control plane, it adds --direct
// to them. It reports whether they will run with --direct.
func adviseDirect(ctx context.Context, inv *invocation) bool {
	if inv.modeUnset && hasNoControlPlane(ctx, *inv.global) {
		inv.mode = inv.mode.With("direct")
		return true
	}
	return inv.global.Direct
}
