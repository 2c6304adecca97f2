package cdkapp

import (
	"cmp"
	"context"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/app/synth"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
)

// slowSynthesis is how long synthesis must take before the command suggests ways to speed up the app.
const slowSynthesis = 5 * time.Second

// runApp runs the app's command and measures its duration. The optional callback runs concurrently with the app. If the callback fails,
// the app is stopped. When the app exits, the callback's context is cancelled.
func (app *App) runApp(ctx context.Context, command string, opts synth.Options, meanwhile func(context.Context) error) (*assembly.Assembly, error) {
	ctx, stop := context.WithCancel(ctx)
	background, ctx := errgroup.WithContext(ctx)
	if meanwhile != nil {
		background.Go(func() error { return meanwhile(ctx) })
	}
	output := &dockerDetector{next: cmp.Or(opts.Stderr, io.Discard)}
	opts.Stderr = output
	began := app.Clock.Now()
	asm, err := synth.Run(ctx, opts)
	took := app.Clock.Now().Sub(began)
	stop()
	if err := cmp.Or(background.Wait(), err); err != nil {
		return nil, err
	}
	app.Took(took)
	app.Validated(validationTime(asm.Dir, opts.Env))
	if took >= slowSynthesis && !app.advised && !app.Streams.Quiet {
		for _, advice := range speedAdvice(command, output.found) {
			app.advised = true
			app.Streams.Notice("%s", advice)
		}
	}
	return asm, nil
}

// validationTime returns how long the CDK's validator has taken for the assembly in dir, or 0 if it has not run. The CDK writes the manifest,
// validates, and then writes its report. env is the app's environment.
func validationTime(dir string, env []string) time.Duration {
	enabled := true
	for _, variable := range env {
		if value, ok := strings.CutPrefix(variable, "CDK_VALIDATION="); ok {
			enabled = value != "false"
		}
	}
	manifest, noManifest := os.Stat(filepath.Join(dir, assembly.ManifestFile))
	report, noReport := os.Stat(filepath.Join(dir, "validation-report.json"))
	if !enabled || noManifest != nil || noReport != nil {
		return 0
	}
	return max(report.ModTime().Sub(manifest.ModTime()), 0)
}

var (
	runsTsNode     = lazy.Regexp(`\bts-node(/register|/esm)?(\s|$)`)
	skipsTypeCheck = lazy.Regexp(`\s(-T|--swc|--transpile-?[oO]nly)\b`)
	runsTsc        = lazy.Regexp(`\btsc\b.*&&.*\btsx\b`)
	// dockerBundling matches the names of the CDK's build images, and the message that the CDK prints when it can't bundle locally.
	dockerBundling = lazy.Regexp(`/sam/build-|Switching to Docker bundling`)
)

// speedAdvice returns suggestions for speeding up the synthesis of an app.
func speedAdvice(command string, usedDocker bool) (advice []string) {
	switch {
	case runsTsNode().MatchString(command) && !skipsTypeCheck().MatchString(command):
		advice = append(advice, `ts-node slows down every synthesis. Install tsx, use "npx tsx" in the app's command, and check the types separately.`)
	case runsTsc().MatchString(command):
		advice = append(advice, "tsc checks the types in every synthesis. To save that time, remove it from the app's command and run it separately.")
	}
	if usedDocker {
		advice = append(advice, "The app bundles in Docker, which is slow. Install esbuild in the project for a NodejsFunction, or set bundling.local for other assets.")
	}
	return advice
}

// dockerDetector passes on the app's output, and notices whether the app bundles in Docker.
type dockerDetector struct {
	next  io.Writer
	found bool
}

// Write implements io.Writer.
func (d *dockerDetector) Write(p []byte) (int, error) {
	d.found = d.found || dockerBundling().Match(p)
	return d.next.Write(p)
}
