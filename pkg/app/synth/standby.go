package synth

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/app/synth/internal/bundlecache"
	"github.com/slipway-cdk/slipway/pkg/app/synth/internal/standby"
)

// Standby shortens the repeated synthesis of a Node.js or Python app. Pass the same Standby to each call of Run, and call Prepare between
// the calls. Prepare starts the app's next process, which loads the CDK's library and stops before any code of the app. Run uses that
// process only if a new one would start in the same way and read the same files. Run also reuses each bundle of esbuild whose inputs
// have not changed.
//
// The zero value is ready for use. It is not safe for concurrent use, and it must be closed.
type Standby struct {
	// last describes the last run of the app. It is nil if no process may be started early.
	last *lastRun
	// next is the process that waits, or nil.
	next *standby.Process
	// nextStart is how that process was started.
	nextStart start
	// unsuitable is true once the app has changed something that the library reads while it loads.
	unsuitable bool
	typeCheck  standby.TypeCheck
	bundles    bundlecache.Cache
}

// lastRun is a run of the app whose process has reported what it loaded.
type lastRun struct {
	opts   Options
	start  start
	report standby.Report
}

// start has everything that decides how the app's process starts. Two processes are interchangeable if their starts are equal.
type start struct {
	launch  launch
	command standby.Command
	// settings has the state of the files that the shell, a package manager and the runtime read before the process can watch over what it reads.
	settings map[string]string
}

// newStart returns how the app's command would start now. It returns false if the command must run as it is.
func newStart(l launch, line string) (start, bool) {
	if !l.shortcuts {
		return start{}, false
	}
	command, ok := standby.Parse(line, l.dir, environ(l.env).get)
	if !ok {
		return start{}, false
	}
	return start{launch: l, command: command, settings: command.Settings()}, true
}

// sameProgram reports whether two starts differ at most in the app's context, which does not affect how its runtime starts.
func (s start) sameProgram(other start) bool {
	other.launch.context = s.launch.context
	return reflect.DeepEqual(s, other)
}

// runner returns the function with which package standby starts the app's process.
func (s start) runner() standby.Runner {
	return func(ctx context.Context, line, tempDir string, env []string, out io.Writer) error {
		l := s.launch
		l.tempDir = tempDir
		l.env = slices.Concat(l.env, env)
		return l.run(ctx, line, out)
	}
}

// Prepare starts the process for the next synthesis in the background, if the app's command allows that. It reports no errors, because the
// next synthesis then starts a process of its own.
func (b *Standby) Prepare() {
	b.endProcess()
	if b.last == nil {
		return
	}
	s, err := newSession(b.last.opts)
	if err != nil {
		return
	}
	s.limitBundling()
	l, err := s.launch()
	if err != nil {
		return
	}
	line, err := withNode(s.app)
	if err != nil {
		return
	}
	// The last run has shown that this command loads the script that stops the process. With other settings, the app might run at once.
	if next, ok := newStart(l, line); ok && next.sameProgram(b.last.start) {
		b.next = standby.Start(next.command, b.last.report, next.runner())
		b.nextStart = next
	}
}

// Close ends the process that waits, and discards the bundles.
func (b *Standby) Close() {
	b.endProcess()
	b.bundles.Close()
}

// endProcess ends the process that waits, if there is one.
func (b *Standby) endProcess() {
	if b.next != nil {
		b.next.Close()
		b.next = nil
	}
}

// run runs the app's command, and uses the process that waits if it can.
func (b *Standby) run(ctx context.Context, opts Options, l launch, line string, out io.Writer) error {
	defer b.endProcess()
	now, ok := newStart(l, line)
	if !ok {
		b.last = nil
		return l.run(ctx, line, out)
	}
	if b.typeCheck.Applies(ctx, now.command, now.runner()) {
		return standby.BesideBuild(ctx, now.command, now.runner(), out, func(out io.Writer) error { return b.runApp(ctx, opts, now, out) })
	}
	if now.command.Build != "" {
		if err := l.run(ctx, now.command.Build, out); err != nil {
			return err
		}
		// The build steps may have written the app's entry point or its settings.
		rest := now.command.App
		if now, ok = newStart(l, line); !ok {
			b.last = nil
			return l.run(ctx, rest, out)
		}
	}
	return b.runApp(ctx, opts, now, out)
}

// runAlone runs a command without a Standby. If the command begins with a type check that writes nothing, the rest runs beside that check.
func (l launch) runAlone(ctx context.Context, line string, out io.Writer) error {
	command, known := standby.Parse(line, l.dir, environ(l.env).get)
	run := start{launch: l}.runner()
	if !l.shortcuts || !known || !new(standby.TypeCheck).Applies(ctx, command, run) {
		return l.run(ctx, line, out)
	}

	manifest := filepath.Join(environ(l.env).get("CDK_OUTDIR"), assembly.ManifestFile)
	before := fingerprint(manifest)
	err := standby.BesideBuild(ctx, command, run, out, func(out io.Writer) error { return l.run(ctx, command.App, out) })
	if err != nil && rewritten(manifest, before) {
		// A later command with --app must not deploy an app that has failed its check.
		os.Remove(manifest)
	}
	return err
}

// runApp runs the last step of the app's command, and remembers what the next process should load.
func (b *Standby) runApp(ctx context.Context, opts Options, now start, out io.Writer) error {
	if b.unsuitable {
		return now.launch.run(ctx, now.command.App, out)
	}
	report, err := b.runProcess(ctx, now, out)
	switch {
	case len(report.Library) > 0 && !b.unsuitable:
		b.last = &lastRun{opts: opts, start: now, report: report}
	case err == nil || b.unsuitable:
		b.last = nil
	}
	// Otherwise the app has failed before it loaded the library, so the earlier run remains the best guess.
	return err
}

// runProcess resumes the process that waits, and starts a new one if that gives no result.
func (b *Standby) runProcess(ctx context.Context, now start, out io.Writer) (standby.Report, error) {
	if b.next != nil && reflect.DeepEqual(now, b.nextStart) {
		report, resumed, err := b.next.Resume(ctx, out)
		if ctx.Err() != nil || (resumed && !report.LoadedTooEarly && !report.Abandoned) {
			return report, err
		}
		b.unsuitable = report.LoadedTooEarly
	}
	b.endProcess()
	return standby.Run(ctx, now.command, now.runner(), out)
}
