package asset

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/lib/activity"
	"github.com/slipway-cdk/slipway/pkg/lib/child"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
)

// Made reports whether an asset is a file that a command generates.
func Made(a assembly.Asset) bool { return a.Kind != assembly.AssetImage && len(a.Executable) > 0 }

// Check returns an error (diag.Diagnostics) if an asset can't be published by a control plane, Slipway's deploy service in AWS. That is the
// case if a command must generate the asset, because the service runs no commands. Check does not read any files.
func Check(a assembly.Asset) error {
	if !Made(a) {
		return nil
	}
	return diag.Diagnostics{{
		Severity: diag.Error, Code: "asset_unusable", Summary: "the asset " + label(a) + " cannot be published",
		Detail: "it is built by a command, and a control plane does not run commands",
	}}.WithNext("Put it into the assembly with ", diag.Slipway("synth").Flags("--images"), ", or use ", diag.Slipway("deploy"), ".")
}

// Make generates an asset's file by running the asset's command. Like the CDK CLI, it runs the command in the directory of the asset
// manifest. It returns the file path that the command prints. An error is either diag.Diagnostics or the context's error.
func Make(ctx context.Context, a assembly.Asset) (path string, err error) {
	var printed strings.Builder
	dir := filepath.Dir(a.Manifest)
	output := activity.Output(ctx, label(a), nil)
	defer output.Close()
	last, err := child.Command{Line: a.Executable, Dir: dir, Stdout: &printed, Output: output, Silence: child.SilentFor}.Run(ctx)
	if ctx.Err() != nil {
		return "", ctx.Err()
	}
	if path = strings.TrimSpace(printed.String()); !filepath.IsAbs(path) {
		path = filepath.Join(dir, path)
	}
	if err == nil {
		if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() {
			return path, nil
		}
		err = errors.New("it has not printed the path of a file")
	}
	return "", diag.Diagnostics{{
		Severity: diag.Error, Code: codes.AssetBuildFailed, Summary: "the asset " + label(a) + " could not be built",
		Detail: strings.TrimSpace(fmt.Sprintf("its command %s: %v\n%s", a.Executable[0], err, last)), // show only the program's name, because its arguments may contain secrets
		Next:   "Run the command by hand in " + dir + ".",
	}}
}

// Include runs the command that generates an asset, and copies the resulting file atomically to a.Path, inside the assembly.
func Include(ctx context.Context, a assembly.Asset) error {
	body, size, done, err := (&Publisher{}).open(ctx, a)
	if err != nil {
		return err
	}
	defer done()
	return writeAtomically(ctx, a.Path, body, size)
}
