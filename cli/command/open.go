package command

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/pkg/accounts/statebucket"
	"github.com/slipway-cdk/slipway/pkg/app/synth"
	"github.com/slipway-cdk/slipway/pkg/lib/cachedir"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/mode/local"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
)

// imageBuilder is the environment variable that selects the command for building container images, as in the CDK CLI.
const imageBuilder = "CDK_DOCKER"

// OpenPlane opens the Plane for the mode that the flags select.
func OpenPlane(ctx context.Context, g GlobalFlags) (p plane.Plane, err error) {
	switch {
	case g.Local:
		p, err = local.Open(ctx, local.Options{
			Dir: g.LocalDir, Region: g.Region, Speed: g.SandboxSpeed, Eventual: g.SandboxEventual, ImageBuilder: os.Getenv(imageBuilder),
			MakeUpMissing: g.SandboxMakeUpMissing,
			Carrier: detachedRunner(g.assembly, g.LocalDir, "--local", "--local-dir="+g.LocalDir, fmt.Sprint("--sandbox-speed=", g.SandboxSpeed),
				fmt.Sprint("--sandbox-eventual=", g.SandboxEventual), fmt.Sprint("--sandbox-make-up-missing=", g.SandboxMakeUpMissing), "--region="+g.Region),
		})
	case g.Direct:
		p, err = openDirect(ctx, g)
	default:
		p, err = openRemote(ctx, g)
	}
	if err != nil {
		return nil, err
	}
	return p, nil
}

// StateBucketChoice reads the state bucket's name from the flags, the environment or the app's cdk.json.
func StateBucketChoice(g GlobalFlags) (statebucket.Choice, error) {
	appContext, err := projectContext()
	if err != nil {
		return statebucket.Choice{}, err
	}
	choice := statebucket.Choose(g.StateBucket, os.Getenv, appContext)
	choice.Prefix = g.StatePrefix
	return choice, nil
}

// projectContext returns the context from cdk.json in the working directory.
func projectContext() (map[string]any, error) {
	home, _ := os.UserHomeDir() // Without a home directory, ~/.cdk.json is skipped.
	return synth.ProjectContext("", home)
}

// processDir returns the directory in which the user's Slipway processes register themselves. Detached processes also write their logs
// there.
func processDir() string { return cachedir.Path() }

// checkStatePrefix refuses to create state where the bucket's lifecycle rules delete it. Other commands only warn, so that state which is
// already there can be moved.
func checkStatePrefix(inv *invocation, cmd *cobra.Command) error {
	for _, expiring := range append(layout.StateBucket.ExpiringPrefixes(), layout.LogPrefix) {
		if !inv.global.Direct || !strings.HasPrefix(inv.global.StatePrefix+"/", expiring) {
			continue
		}
		d := diag.Diagnostic{
			Severity: diag.Error, Code: "state_prefix_expires", Summary: "--state-prefix is below " + expiring + ", where objects expire",
			Next: "Choose another prefix, and copy any objects of this one there with `aws s3 sync`.",
		}
		if slices.Contains([]string{"deploy", "watch", "rollout run", "import", "migrate", "state push"}, commandName(cmd)) {
			return diag.Diagnostics{d}
		}
		d.Severity = diag.Warning
		inv.Streams.Diagnostics(diag.Diagnostics{d})
		break
	}
	return nil
}

// filesDir returns the directory in which a command keeps files for later commands.
func (g *GlobalFlags) filesDir() string {
	if g.Local {
		return g.LocalDir
	}
	return processDir()
}
