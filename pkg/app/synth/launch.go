package synth

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/app/synth/internal/bundlecache"
	"github.com/slipway-cdk/slipway/pkg/app/synth/internal/npx"
	"github.com/slipway-cdk/slipway/pkg/app/synth/internal/validator"
	"github.com/slipway-cdk/slipway/pkg/lib/child"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
)

const (
	// maxContextEnv is the maximum size of a context that is passed in an environment variable. A larger context is passed in a file. Linux
	// allows 128 KiB per variable, and Windows allows 32 KiB for the whole environment.
	maxContextEnv = 32 * 1024
	// defaultGrace is the default of Options.Grace.
	defaultGrace = 3 * time.Second
	// cliVersion is the CDK CLI version that is reported to the app. Apps use it to reject an old CLI.
	cliVersion = "2.1148.2"
)

// runsPython matches the command of a Python app.
var runsPython = lazy.Regexp(`\bpython|\.py\b`)

// launch has everything that the app's commands start with.
type launch struct {
	dir string
	// env has the environment variables, except those that pass the context.
	env []string
	// context is the app's context as JSON.
	context string
	// shortcuts is false if the project sets alwaysUseNpx.
	shortcuts bool
	grace     time.Duration
	// tempDir is the parent of the command's temporary files. If it is empty, the system's default is used.
	tempDir string
	// bundles has the bundles of earlier syntheses. It is nil without a Standby.
	bundles *bundlecache.Cache
}

// launch returns what a command starts with, given the context that is known so far.
func (s *session) launch() (launch, error) {
	merged := s.context.merged()
	encoded, err := jsonvalue.Encode(merged, "")
	if err != nil {
		return launch{}, fmt.Errorf("encoding the context: %w", err)
	}
	settings, err := readSection(merged)
	l := launch{
		dir: s.workDir, env: s.appEnv(), context: string(encoded),
		shortcuts: err == nil && !settings.AlwaysUseNpx, grace: cmp.Or(s.opts.Grace, defaultGrace),
	}
	if s.opts.Standby != nil {
		l.bundles = &s.opts.Standby.bundles
	}
	return l, nil
}

// appEnv returns the app's environment without its context.
func (s *session) appEnv() []string {
	set := map[string]string{
		"CDK_OUTDIR":                    s.outDir,
		"CDK_CLI_ASM_VERSION":           fmt.Sprintf("%d.0.0", assembly.SchemaVersion),
		"CDK_CLI_VERSION":               cliVersion,
		"CDK_CONTEXT_JSON":              "",
		"CONTEXT_OVERFLOW_LOCATION_ENV": "",
	}
	if s.region != "" {
		set["CDK_DEFAULT_REGION"] = s.region
	}
	if s.opts.Account != "" {
		set["CDK_DEFAULT_ACCOUNT"] = s.opts.Account
	}
	// On Windows, Python writes to a pipe in a legacy code page. The user's own setting comes later in the list, and therefore wins.
	env := []string{"PYTHONIOENCODING=utf-8"}
	if runsPython().MatchString(s.app) {
		// The CDK then records the line of Python that creates each construct.
		env = append(env, "JSII_HOST_STACK_TRACES=1")
	}
	for _, e := range s.env {
		name, _, _ := strings.Cut(e, "=")
		if _, ours := set[name]; !ours {
			env = append(env, e)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(set)) {
		if set[name] != "" {
			env = append(env, name+"="+set[name])
		}
	}
	return env
}

// run runs a command in a shell, and writes both of its output streams to out.
func (l launch) run(ctx context.Context, command string, out io.Writer) error {
	variable, cleanup, err := l.passContext()
	if err != nil {
		return fmt.Errorf("writing the context for the app: %w", err)
	}
	defer cleanup()
	env := append(slices.Clip(l.env), variable)
	if l.shortcuts {
		var remove func()
		env, remove = npx.Forward(l.dir, l.tempDir, env, l.bundles)
		defer remove()
		if options, ok := validator.NodeOptions(command, l.dir, environ(env).get); ok {
			env = append(env, "NODE_OPTIONS="+options)
		}
	}
	cmd := child.Shell(ctx, command)
	cmd.Dir = l.dir
	cmd.Env = env
	cmd.Stdout = out
	cmd.Stderr = out
	cmd.WaitDelay = l.grace
	err = child.RunInForeground(ctx, cmd)
	if errors.Is(err, exec.ErrWaitDelay) {
		// The command succeeded, but a child process is still holding its output pipe open.
		return nil
	}
	return err
}

// passContext returns the environment variable that passes the context, and a cleanup function to call after the command has exited.
func (l launch) passContext() (variable string, cleanup func(), err error) {
	if len(l.context) <= maxContextEnv {
		return "CDK_CONTEXT_JSON=" + strings.TrimSpace(l.context), func() {}, nil
	}
	dir, err := os.MkdirTemp(l.tempDir, "slipway-context-")
	if err != nil {
		return "", nil, err
	}
	cleanup = func() { os.RemoveAll(dir) }
	file := filepath.Join(dir, "context-overflow.json")
	if err := os.WriteFile(file, []byte(l.context), 0o600); err != nil {
		cleanup()
		return "", nil, err
	}
	return "CONTEXT_OVERFLOW_LOCATION_ENV=" + file, cleanup, nil
}
