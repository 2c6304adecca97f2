package synth

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/internal/util/child"
	"github.com/slipway-cdk/slipway/internal/util/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/assembly"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/synth/internal/npx"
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

// exec runs the app's command or its build command in a shell. The argument "what" describes the command in messages.
func (s *session) exec(ctx context.Context, what, line string) error {
	env, cleanup, err := s.appEnv()
	if err != nil {
		return err
	}
	defer cleanup()
	if settings, err := readSection(s.context.merged()); err == nil && !settings.AlwaysUseNpx {
		var remove func()
		env, remove = npx.Forward(s.workDir, env)
		defer remove()
	}
	command, err := withNode(line)
	if err != nil {
		return err
	}
	out := &child.Output{To: s.opts.Stderr}
	cmd := shell(ctx, command)
	cmd.Dir = s.workDir
	cmd.Env = env
	cmd.Stdout = out
	cmd.Stderr = out
	cmd.WaitDelay = cmp.Or(s.opts.Grace, defaultGrace)
	err = child.RunInForeground(ctx, cmd)
	if ctx.Err() != nil {
		return fmt.Errorf("the %s was stopped: %w", what, ctx.Err())
	}
	switch {
	case err == nil, errors.Is(err, exec.ErrWaitDelay):
		// ErrWaitDelay means that the app succeeded, but a child process is still holding the app's output pipe open.
		return nil
	default:
		if s.opts.Shown {
			return failed(what, line, err, "its output is above")
		}
		return failed(what, line, err, out.Tail())
	}
}

func failed(what, line string, err error, tail string) error {
	d := diag.Diagnostic{
		Severity: diag.Error,
		Code:     "app_failed",
		Summary:  "the " + what + " failed",
		Next:     "Run it on its own to see more: " + line,
	}
	var exit *exec.ExitError
	switch {
	case errors.As(err, &exit):
		d.Summary += ": " + exit.String()
	default:
		d.Summary = "the " + what + " could not be started"
		d.Detail = err.Error()
	}
	if tail != "" {
		d.Detail = tail
	} else if d.Detail == "" {
		d.Detail = "it printed nothing"
	}
	return diag.Diagnostics{d}
}

// appEnv returns the app's environment, and a cleanup function to call after the app has exited.
func (s *session) appEnv() ([]string, func(), error) {
	nothing := func() {}
	context, err := jsonvalue.Encode(s.context.merged(), "")
	if err != nil {
		return nil, nothing, fmt.Errorf("encoding the context: %w", err)
	}
	set := map[string]string{
		"CDK_OUTDIR":                    s.outDir,
		"CDK_CLI_ASM_VERSION":           fmt.Sprintf("%d.0.0", assembly.SchemaVersion),
		"CDK_CLI_VERSION":               cliVersion,
		"CDK_CONTEXT_JSON":              strings.TrimSpace(string(context)),
		"CONTEXT_OVERFLOW_LOCATION_ENV": "",
	}
	if s.region != "" {
		set["CDK_DEFAULT_REGION"] = s.region
	}
	if s.opts.Account != "" {
		set["CDK_DEFAULT_ACCOUNT"] = s.opts.Account
	}
	cleanup := nothing
	if len(context) > maxContextEnv {
		dir, err := os.MkdirTemp("", "slipway-context-")
		if err != nil {
			return nil, nothing, fmt.Errorf("writing the context for the app: %w", err)
		}
		cleanup = func() { os.RemoveAll(dir) }
		file := filepath.Join(dir, "context-overflow.json")
		if err := os.WriteFile(file, context, 0o600); err != nil {
			cleanup()
			return nil, nothing, fmt.Errorf("writing the context for the app: %w", err)
		}
		set["CDK_CONTEXT_JSON"] = ""
		set["CONTEXT_OVERFLOW_LOCATION_ENV"] = file
	}
	// On Windows, Python writes to a pipe in a legacy code page. The user's own setting comes later in the list, and therefore wins.
	env := []string{"PYTHONIOENCODING=utf-8"}
	for _, e := range s.env {
		name, _, _ := strings.Cut(e, "=")
		if _, ours := set[name]; !ours {
			env = append(env, e)
		}
	}
	for k, v := range set {
		if v != "" {
			env = append(env, k+"="+v)
		}
	}
	return env, cleanup, nil
}

// withNode puts "node" in front of a command that starts with a .js file, because "app" in cdk.json may be just "app.js". The file's path
// may be quoted.
func withNode(command string) (string, error) {
	first := firstToken(command)
	if !strings.HasSuffix(strings.Trim(first, `"'`), ".js") {
		return command, nil
	}
	node, err := exec.LookPath("node")
	if err != nil {
		return "", diag.Diagnostics{{
			Severity: diag.Error,
			Code:     "app_failed",
			Summary:  "the app could not be started",
			Detail:   "it is a JavaScript file and node is not on the PATH",
			Next:     "Install Node.js, or give the whole command with --app.",
		}}
	}
	return `"` + node + `" ` + command, nil
}

// firstToken returns the first word of a command, with its quotes.
func firstToken(command string) string {
	command = strings.TrimSpace(command)
	if command == "" {
		return ""
	}
	if q := command[0]; q == '"' || q == '\'' {
		if end := strings.IndexByte(command[1:], q); end >= 0 {
			return command[:end+2]
		}
	}
	word, _, _ := strings.Cut(command, " ")
	return word
}
